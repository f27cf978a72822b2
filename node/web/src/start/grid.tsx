// The levels of a grid while its settings are typed: where they lie, and what each earns.

import * as api from "../api";
import { type Draft, numberOf } from "../draft";
import { change, fixed, nothing, percent, rough } from "../format";
import { holds, resting } from "../orders";
import { assets, decimalsOf, priceOf, statuses } from "../prices";
import { useAnswer } from "../ui";
import { gridOf, middleOf } from "./plan";

/** The fee of a fill if the node reports none. */
const usualFee = "0.001";

/** present has the settings of a grid that was started earlier, and may have chosen its range at another price. */
export function GridLevels({ symbol, draft, present }: { symbol: string; draft: Draft; present: Draft | undefined }) {
  const open = useAnswer(async () => (present ? (await api.positions(symbol, false)).data : []), present?.book);
  const positions = open?.filter((p) => p.book === present?.book) ?? [];
  const closes = useAnswer(() => api.exchangeCandles(symbol, 60, 7 * 24), symbol)?.map((c) => c.close) ?? [];
  const fee = useAnswer(api.account)?.fees?.maker ?? usualFee;
  const last = priceOf(symbol) ?? closes.at(-1);
  const decimals = decimalsOf(symbol, last ?? draft.params.lower);
  const tick = Number(statuses.value.get(symbol)?.tick_size ?? 10 ** -decimals);
  const orders = positions.flatMap((p) =>
    p.orders.filter((o) => o.side === "BUY").map((o) => ({ ...o, level: p.lot })),
  );
  const latest = orders.sort((a, b) => b.time - a.time).find((o) => o.level < Number(present?.params.levels));
  const chosen = present && latest && gridOf(present.params, Number(last), tick, 0)?.follows;
  const middle = chosen ? middleOf(present.params, latest.level, Number(latest.price), tick) : Number(last);
  const grid = gridOf(draft.params, middle, tick, Number(fee));
  if (!grid) {
    return <small class="levels dim">To see the levels, enter a lower and an upper price, or leave both empty.</small>;
  }
  const { prices, least, most } = grid;
  const quote = assets(symbol)[1];
  const spend = Number(numberOf(draft.common.budget ?? "")) / (prices.length - 1);
  const amount = (part: number) => rough((spend * part).toFixed(8), quote);
  const outside = Number(last) <= prices[0]! ? "below" : Number(last) > prices.at(-1)! && "above";
  const unchanged = latest && JSON.stringify(draft.params) === JSON.stringify(present?.params);
  const buys = (level: number) =>
    unchanged
      ? orders.some((o) => o.level === level && resting(o.status))
      : level < prices.length - 1 &&
        Number(prices[level]) < Number(last) &&
        !positions.some((p) => p.lot === level && holds(p));
  return (
    <section class="levels" aria-label="The grid">
      <Ladder prices={prices} buys={buys} history={(last ? [...closes, last] : []).map(Number)} />
      <dl class="pairs small">
        <dt>Range</dt>
        <dd>
          {fixed(prices[0]!, decimals)} to {fixed(prices.at(-1)!, decimals)}
        </dd>
        <dt>Distance</dt>
        <dd>{fixed(grid.step, decimals)}</dd>
        <dt>Each level buys</dt>
        <dd>{spend > 0 ? `for ${amount(1)} ${quote}` : nothing}</dd>
        <dt>
          Gain per level
          <br />
          after {percent(fee)} fees
        </dt>
        <dd>
          {change(least)} to {change(most)}
          <br />
          {spend > 0 && `${amount(least)} to ${amount(most)} ${quote}`}
        </dd>
      </dl>
      {least <= 0 && <small class="warn">The fees take the whole profit: use fewer levels or a wider range.</small>}
      {outside && <small class="warn">The price is {outside} the grid, which buys nothing until it returns.</small>}
      {grid.follows && present && !chosen && <small class="dim">This range is around the current price.</small>}
    </section>
  );
}

/** Draws the levels over the past prices. buys reports whether a level has a buy order. */
function Ladder({ prices, buys, history }: { prices: number[]; buys: (level: number) => boolean; history: number[] }) {
  const [low, high] = [Math.min(...prices, ...history), Math.max(...prices, ...history)];
  const y = (price: number) => 2 + (96 * (high - price)) / (high - low);
  return (
    <figure>
      <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img" aria-label="The grid over the past prices">
        {prices.map((price, level) => (
          <line key={price} class={buys(level) ? "buys" : ""} x2="100" y1={y(price)} y2={y(price)} />
        ))}
        <polyline points={history.map((price, i) => `${(100 * (i + 1)) / history.length},${y(price)}`).join(" ")} />
      </svg>
      <figcaption class="dim">Last 7 days. Solid lines are buy orders.</figcaption>
    </figure>
  );
}
