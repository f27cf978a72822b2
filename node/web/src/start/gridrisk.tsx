// What a grid on a perpetual opens at once, earns per level, and loses at its stop price.

import type { Effect, GridRisk } from "../api.gen";
import { count, fixed, money, nothing, quantity } from "../format";
import { decimalsOf } from "../prices";

/** The pause between two reads of the risk, which follows the price, in milliseconds. */
export const riskPause = 5000;

interface Props {
  risk: GridRisk;
  /** The profit of a level in percent, and the fee. */
  share: string;
  fee: string;
  /** Whether the grid was started earlier. effect then says how its position changes. */
  exists: boolean;
  effect: Effect | undefined;
  /** The budget, if it is only assumed. */
  assumed: string | undefined;
}

/** The entries of a description list. */
export function GridRiskFigures({ risk: r, share, fee, exists, effect, assumed }: Props) {
  const amount = (n: string) => `${money(n, r.quote)} ${r.quote}`;
  const coins = (n: string) => `${quantity(n)} ${r.base}`;
  const profits = [...new Set([r.least_profit, r.most_profit].map((n) => money(n, r.quote)))];
  return (
    <>
      {assumed && (
        <>
          <dt>With a budget of</dt>
          <dd>{amount(assumed)}</dd>
        </>
      )}
      {!exists && (
        <>
          <dt>{r.short ? "First short sale" : "First purchase"}</dt>
          <dd>{r.first.lots > 0 ? `${coins(r.first.quantity)}, margin ${amount(r.first.margin)}` : nothing}</dd>
        </>
      )}
      {exists && effect?.sells && (
        <>
          <dt>Closed at once</dt>
          <dd class="warn">{coins(effect.sells)}</dd>
        </>
      )}
      {exists && effect?.buys && (
        <>
          <dt>Added at once</dt>
          <dd class="warn">{coins(effect.buys)}</dd>
        </>
      )}
      <dt>Largest position</dt>
      <dd>
        {count(r.full.lots, "lot")} of {coins(r.lot)}
      </dd>
      <dt>Profit per level after {fee} fees</dt>
      <dd>
        {profits.join(" to ")} {r.quote} ({share})
      </dd>
      <dt>Loss at the stop{exists && (r.held ? ", with the open position" : ", for a new position")}</dt>
      <dd>{amount(r.loss)}</dd>
      <dt>Liquidation price</dt>
      <dd>{r.liquidation ? fixed(Number(r.liquidation), decimalsOf(r.symbol, r.price)) : "None"}</dd>
    </>
  );
}
