// The reasons to doubt the result of a backtest.

import { phrases, type Result } from "../api.gen";
import { change, count, moment, sentence } from "../format";
import { reword } from "../wording";
import { breakEven, covered, part, placesFor } from "./words";

export interface Caveats {
  /** The note that the prices are generated, or "". */
  generated: string;
  /** What went wrong in this backtest. */
  warnings: string[];
  /** The note that the backtest ran on candles, or "". */
  estimated: string;
}

/** Reports whether a note of the node is the one about generated prices. */
export const isGenerated = (note: string) => note.startsWith(phrases.generatedPrices);

/** Reports whether a note of the node is the one about margin and liquidation. */
export const isAssumption = (note: string) => note.startsWith(phrases.perpetuals);

const estimated = "Fills are estimated from candles.";

/** Returns a note of the node, or the short form of the long one about candles. */
export const brief = (note: string) => (note.includes(phrases.estimatedFrom) ? estimated : sentence(note));

/** Returns sentences on how far the profit can be trusted. Results of earlier releases have none. */
export function certaintyOf(r: Result): string {
  const all = [];
  if (r.resampled) {
    const { profit_share: profit, max_drawdown_share: drawdown } = r.resampled;
    const [low, high] = [profit.low, profit.high].map((n) => change(Number(n), placesFor(Number(n))));
    const [least, most] = [drawdown.low, drawdown.high].map((n) => part(Number(n)));
    all.push(`With more or less luck (9 of 10 cases): profit ${low} to ${high}, max drawdown ${least} to ${most}.`);
  }
  if (r.break_even_slippage) all.push(`Break-even slippage: ${breakEven(r.break_even_slippage)}.`);
  else if (r.taker_volume && Number(r.profit) > 0) all.push("Slippage has no effect: only limit orders filled.");
  return all.join(" ");
}

export function caveatsOf(r: Result, notes: string[]): Caveats {
  const c = r.coverage;
  const gap = c?.longest_gap;
  const warnings = [
    ...(r.warnings ?? []).map((w) => w.message),
    r.refused > 0 && `${count(r.refused, "order")} could not be placed. The latest: ${r.last_refusal}`,
    r.margin_stops && `The margin stop replaced a wider stop in ${count(r.margin_stops, "position")}`,
    gap &&
      `This node has history for ${covered(c)} of the period. ${c.gaps > 1 ? `The longest of ${count(c.gaps, "gap")}` : "The gap"} is from ${moment(gap.from)} to ${moment(gap.to)}`,
  ];
  return {
    generated: notes.find(isGenerated) ?? "",
    warnings: warnings.flatMap((w) => (w ? [sentence(reword(w))] : [])),
    estimated: notes.map(brief).find((n) => n === estimated) ?? "",
  };
}
