// The fields of a grid in one symbol, with what the node makes of them: the levels, their profit, and the first purchase.

import type { ComponentChildren } from "preact";
import * as api from "../api";
import type { Candle, GridPreview, PriceRange } from "../api.gen";
import { afterLoss } from "../budget";
import { type Draft, fittingBudget, numberOf, rejectionOf, settingsOf, withParams } from "../draft";
import { change, fixed, percent, rough, sentence } from "../format";
import { isOn, isPerpetualGrid } from "../ownparams";
import { assets, decimalsOf, priceOf, rangeOfBook } from "../prices";
import { overview } from "../store";
import { Check } from "../ui";
import { reword } from "../wording";
import { useLoaded } from "../workbench/load";
import { type GridChange, GridForecast, useGridForecast } from "./gridforecast";
import { GridRiskFigures, riskPause } from "./gridrisk";
import { Ladder } from "./ladder";
import type { FieldProps, GroupProps } from "./props";
import { amountIn, daysOf, rangeCandles } from "./suggestion";

/** The parameters that GridFields has the fields for. */
export const gridParams = ["lower", "upper", "levels", "buy_above"];

export interface GridProps {
  symbol: string;
  /** Whether the draft has no errors. Its budget can still be empty. */
  valid: boolean;
  /** The settings of a grid that was started earlier. */
  present: Draft | undefined;
  change: GridChange;
  candles: Candle[];
  /** Why the candles are missing, or "". */
  candlesError: string;
  suggested: boolean;
  reset: (() => void) | undefined;
}

const follows = (d: Draft) => !isOn(d.params.lower) && !isOn(d.params.upper);

/** Returns the draft of a running grid with the range that it has chosen or trailed to, as far as the draft keeps that. */
function withPresentRange(d: Draft, present: Draft, range: PriceRange): Draft {
  if (follows(d) && follows(present)) {
    const [middle, width] = [(Number(range.lower) + Number(range.upper)) / 2, fractionIn(d.params.width)];
    const end = (side: number) => (middle * (1 + side * width)).toPrecision(12);
    return withParams(d, d.params.width === present.params.width ? range : { lower: end(-1), upper: end(1) });
  }
  const kept = ["lower", "upper", "levels", "spacing", "trail_up"].every((n) => d.params[n] === present.params[n]);
  return kept && isOn(d.params.trail_up) ? withParams(d, range) : d;
}

const fractionIn = (text = "") => Number(numberOf(text, true));

/** Returns the preview's error for the input of a field, if it is about that one. */
type ErrorAt = (name: string) => Partial<FieldProps>;

/** children returns the rows with the stop price and the budget. */
export function GridFields(
  p: GroupProps & GridProps & { lost: string; children: (errorAt: ErrorAt) => ComponentChildren },
) {
  const { symbol, draft, input, present } = p;
  const quote = assets(symbol)[1];
  const perpetual = isPerpetualGrid(draft.strategy);
  const budget = afterLoss(draft, p.lost).common.budget || fittingBudget(overview.value?.account.limits, quote);
  const range = present && rangeOfBook(symbol, present.book);
  const shown = range ? withPresentRange(draft, present, range) : draft;
  const own = draft.common.budget ? p.change.own : undefined; // a budget that is only assumed may not cover the coins
  const request = { symbol, trading: { ...settingsOf(shown, symbol), budget }, ...(own && { own }) };
  const { data, error, busy } = useLoaded(
    p.valid ? JSON.stringify(request) : null,
    async (signal) => ({ symbol, ...(await api.previewStop(request, signal)) }),
    { pause: 300, again: () => (perpetual ? riskPause : 0) },
  );
  const rejected = rejectionOf(draft, error);
  const errorAt: ErrorAt = (name) => (rejected?.name === name ? { rejected: rejected.why } : {});
  const withErrors = ["levels", "stop_price", "budget", ...(perpetual ? ["take_profit_price"] : [])];
  const fault = rejected && withErrors.includes(rejected.name) ? "" : error;
  const grid = !error && data?.symbol === symbol ? data.grid : undefined;
  const profits =
    grid && [...new Set([grid.least_profit, grid.most_profit].map((f) => change(Number(f))))].join(" to ");
  // The budget of a new grid can still be empty.
  const sent = draft.common.budget ? p.change : { ...p.change, trading: { ...p.change.trading, budget } };
  const { forecast, doubt, ...dryRun } = useGridForecast(symbol, sent, p.valid && own === p.change.own);
  // Only the dry run knows the position that a grid holds.
  const risk = grid && (dryRun.risk?.held ? dryRun.risk : data?.grid_risk);
  const purchase = present ? "Bought at once" : "First purchase";
  const [buysAbove, first] = [isOn(draft.params.buy_above), grid?.buy_above];
  const amount = (n: string | number) => `${rough(Number(n).toFixed(8), quote)} ${quote}`;
  const recent = p.candles.slice(-rangeCandles);
  const last = priceOf(symbol) ?? recent.at(-1)?.close;
  const decimals = decimalsOf(symbol, last ?? "1");
  return (
    <>
      <div class="fields">
        {input("lower", { label: "Lower price", help: "" })}
        {input("upper", { label: "Upper price", help: "" })}
        {input("levels", { label: "Levels", help: "", ...errorAt("levels") })}
      </div>
      <small class="dim">
        {p.suggested
          ? `Suggested: the low and the high of the last ${daysOf(recent)}.`
          : !perpetual && "If both prices are empty, the range follows the market."}{" "}
        {p.reset && (
          <button type="button" class="link" onClick={p.reset}>
            Use the suggestion
          </button>
        )}
      </small>
      {p.candlesError && (
        <small class="warn" role="alert">
          The past prices could not be loaded{!present && ", so no range and no stop price are suggested"}.{" "}
          {sentence(reword(p.candlesError))}
        </small>
      )}
      {p.children(errorAt)}
      {!perpetual && (
        <div class="buy-above">
          <Check checked={buysAbove} set={(on) => p.set(withParams(draft, { buy_above: on ? "1" : "0" }))}>
            Buy now for the levels above
          </Check>
          <small class="dim">
            A rise then earns too, but a fall{" "}
            {first && !present
              ? `to ${fixed(Number(first.fall_to), decimals)} loses ${amount(first.extra_loss)}`
              : "loses"}{" "}
            more.
          </small>
        </div>
      )}
      <section class="levels" aria-label="The grid" aria-busy={busy || dryRun.busy || !p.valid}>
        <Ladder
          symbol={symbol}
          candles={p.candles}
          lines={grid?.lines.map(Number) ?? []}
          orders={forecast?.orders ?? []}
          stop={amountIn(draft.common.stop_price)}
        />
        {(fault || doubt) && <small class="warn">{fault ? sentence(reword(fault)) : doubt}</small>}
        {risk && (
          <>
            <dl class="pairs small">
              <GridRiskFigures
                risk={risk}
                share={profits!}
                fee={percent(grid.fee)}
                exists={Boolean(present)}
                effect={forecast?.effect}
                assumed={draft.common.budget ? undefined : budget}
              />
            </dl>
            <Outside grid={grid} last={Number(last)} />
          </>
        )}
        {grid && !perpetual && (
          <>
            <dl class="pairs small">
              {forecast && (
                <GridForecast
                  symbol={symbol}
                  of={forecast}
                  purchase={draft.common.budget ? purchase : `${purchase}, with a budget of ${budget}`}
                />
              )}
              <dt>Each level buys for</dt>
              <dd>{amount(amountIn(budget) / (grid.lines.length - 1))}</dd>
              <dt>Profit per level after {percent(grid.fee)} fees</dt>
              <dd>{profits}</dd>
            </dl>
            <Cautions grid={grid} draft={draft} last={Number(last)} />
          </>
        )}
      </section>
    </>
  );
}

function Outside({ grid, last }: { grid: GridPreview; last: number }) {
  const side = last < Number(grid.lines[0]) ? "below" : last > Number(grid.lines.at(-1)) && "above";
  return side ? <small class="warn">The price is {side} the range.</small> : null;
}

function Cautions({ grid, draft, last }: { grid: GridPreview; draft: Draft; last: number }) {
  const [lowest, lots] = [Number(grid.lines[0]), grid.lines.length - 1];
  const stop = amountIn(draft.common.stop_price);
  return (
    <>
      <Outside grid={grid} last={last} />
      {stop >= lowest && (
        <small class="warn">The stop price is within the range, so the levels below it never buy.</small>
      )}
      {(stop > 0 || isOn(draft.common.stop_loss)) && (
        <small class="dim">
          {grid.protected_lots < lots &&
            `At most ${grid.protected_lots} of the ${lots} lots have their stop at the exchange. The others are sold only while a node runs. `}
          A purchase that fills while no node runs has no stop until one returns.
        </small>
      )}
    </>
  );
}
