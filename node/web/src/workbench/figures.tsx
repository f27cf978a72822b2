// The figures of a backtest, and how the workbench formats numbers.

import { group, round } from "../decimal";
import { count, moment, percent } from "../format";
import { Figure, Gain, Money } from "../ui";
import type { Coverage, Result } from "../api.gen";

const sevenDigits = new Intl.NumberFormat("en-US", { maximumSignificantDigits: 7, useGrouping: false });

/** Formats a price or the value of an indicator with up to seven digits. */
export const digits = (value: number | string | null) => (value === null ? "not defined" : group(sevenDigits.format(Number(value))));

/** Formats a fraction as a percentage with up to two decimal places. */
export const share = (fraction: string) => percent(round(fraction, 4));

/** Formats the part of the period that has trades. It is cut after two places, so that it is never rounded up to 100 %. */
export const covered = (c: Coverage) => percent(c.share.slice(0, "0.9999".length));

export function Figures({ result: r }: { result: Result }) {
  const c = r.coverage;
  return (
    <>
      <dl class="figures compact">
        <Figure name="Profit"><Gain amount={r.profit} asset="" /> <span class="unit">{share(r.profit_share)}</span></Figure>
        <Figure name="Buy and hold">{share(r.buy_and_hold_share)}</Figure>
        <Figure name="Drawdown">{share(r.max_drawdown_share)}</Figure>
        <Figure name="Closed trades">{group(String(r.cycles))} <span class="unit">{r.won} won</span></Figure>
        <Figure name="Fees"><Money amount={r.fees} asset="" /></Figure>
        <Figure name="Sharpe ratio">{r.sharpe ? group(round(r.sharpe, 2)) : "–"}</Figure>
      </dl>
      {r.warning && <p class="notice-line">{r.warning}</p>}
      {r.refused > 0 && <p class="notice-line">{count(r.refused, "order")} could not be placed. The latest: {r.last_refusal}</p>}
      {c?.longest_gap && (
        <p class="notice-line">
          This node has history for {covered(c)} of the period. {c.gaps > 1 ? `The longest of ${count(c.gaps, "gap")}` : "The gap"} is from{" "}
          {moment(c.longest_gap.from)} to {moment(c.longest_gap.to)}.
        </p>
      )}
    </>
  );
}
