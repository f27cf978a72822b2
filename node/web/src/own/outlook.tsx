// What a start with the user's coins would do, from the node's dry run.

import type { Proposal } from "../api";
import type { DryRun, Effect } from "../api.gen";
import { multiply, subtract } from "../decimal";
import { linesOf } from "../effects";
import { money, nothing, price, quantity, sentence } from "../format";
import { assets, decimalsOf } from "../prices";
import { GridForecast } from "../start/gridforecast";
import { Halt, WhoseMoney } from "../start/outlook";
import { Gain, Lines, Loading, Notice } from "../ui";
import { reword } from "../wording";
import { useLoaded } from "../workbench/load";
import { coinsOf, costOf, type Handover } from "./coins";

interface Props {
  handover: Handover;
  /** The present price, if it is known. */
  last: string | undefined;
  /** The request, or null while the form is incomplete. values identifies it. */
  start: Proposal<unknown> | null;
  values: unknown;
}

export function HandoverOutlook({ handover: h, last, start, values }: Props) {
  const { data, busy } = useLoaded(start && JSON.stringify(values), () => start!.forecast(), {
    pause: 300,
    again: () => 5000,
  });
  const dryRun = start && data;
  const [refusal] = Object.values(dryRun?.failed ?? {});
  return (
    <>
      <div class="risk">
        <Halt />
        <WhoseMoney />
        <Worth handover={h} last={last} />
      </div>
      <h3>What the start does</h3>
      <div class="stack" role="status" aria-busy={busy}>
        {!start ? (
          <Notice>Complete the form to see it.</Notice>
        ) : !dryRun ? (
          <Loading />
        ) : refusal ? (
          <Notice tone="danger" title="The node would refuse this">
            {sentence(reword(refusal))}
          </Notice>
        ) : (
          <Forecast of={dryRun} symbol={h.symbol} />
        )}
      </div>
    </>
  );
}

function Worth({ handover: h, last }: Pick<Props, "handover" | "last">) {
  const [coins, [base, quote]] = [coinsOf(h), assets(h.symbol)];
  const cost = costOf(coins, last);
  if (!coins || !cost || !last) return null;
  const worth = multiply(coins.quantity, last);
  return (
    <>
      <dl class="pairs">
        <dt>Your coins</dt>
        <dd>
          {quantity(coins.quantity)} {base}
        </dd>
        <dt>Worth now</dt>
        <dd>
          {money(worth, quote)} {quote}
        </dd>
        {coins.price && (
          <>
            <dt>Profit so far</dt>
            <dd>
              <Gain amount={subtract(worth, cost)} asset={quote} unit />
            </dd>
          </>
        )}
      </dl>
      <small class="dim">Handing them over is no trade, and costs no fee. Loss limits count from now.</small>
    </>
  );
}

/** Shows the coins' symbol in figures, and the warnings and a portfolio's other symbols as text. */
function Forecast({ of: dryRun, symbol }: { of: DryRun; symbol: string }) {
  const effect = dryRun.effects.books.find((b) => b.symbol === symbol);
  const books = dryRun.effects.books.filter((b) => b !== effect);
  const lines = linesOf({ ...dryRun, effects: { ...dryRun.effects, books } });
  return (
    <>
      {effect && (
        <>
          <Stop of={effect} />
          <dl class="pairs">
            <dt>Take-profit</dt>
            <dd>{effect.after.target ? price(effect.after.target, decimalsOf(symbol)) : nothing}</dd>
            <GridForecast
              symbol={symbol}
              of={{ positions: [], effect, orders: effect.orders ?? [] }}
              purchase="Bought at once"
            />
          </dl>
        </>
      )}
      {lines.length > 0 && <Lines label="Other effects of the start" lines={lines} />}
    </>
  );
}

function Stop({ of: { symbol, after } }: { of: Effect }) {
  if (!after.stop) {
    return (
      <Notice tone="warn" icon="none" title="No stop">
        Nothing sells the coins if the price falls.
      </Notice>
    );
  }
  return <Notice icon="shield" title={`The stop begins at ${price(after.stop, decimalsOf(symbol))}`} />;
}
