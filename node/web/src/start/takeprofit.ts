// The take-profit of dca and naive, which a form has as one field. Without trailing, it is their profit_target. With trailing, it is
// trailing_from, and profit_target moves up, since the strategy would otherwise sell before the trail starts.

import { add, compare, trim } from "../decimal";
import { type Draft, type Field, hasProfitTarget, numberOf, trails, wantOf } from "../draft";

/** The distance from the start of the trail to the strategy's own sale, as the node advises it. */
const trailingRoom = "0.1";

/** The distance of a new trail. */
const firstDistance = "0.003";

/** Returns the parameter that is the take-profit of a draft's strategy, if it has one. */
export const targetOf = (d: Draft, params: Field[]) =>
  hasProfitTarget(d) ? params.find((f) => f.name === "profit_target") : undefined;

export const takeProfitOf = (d: Draft): string => (trails(d) ? d.common.trailing_from! : d.params.profit_target!);

export function withTakeProfit(d: Draft, target: Field, text: string): Draft {
  if (!trails(d)) return { ...d, params: { ...d.params, profit_target: text } };
  return {
    ...d,
    common: { ...d.common, trailing_from: text },
    params: { ...d.params, profit_target: latestSale(target, text) },
  };
}

/** Returns the profit_target for a trail that starts at a profit. An invalid text stays, so that the draft cannot be sent. */
function latestSale(target: Field, text: string): string {
  if (wantOf(target, text)) return text;
  const latest = trim(add(numberOf(text, true)!, trailingRoom));
  return compare(latest, target.high!) < 0 ? latest : target.high!;
}

/** Switches trailing on or off, and keeps the take-profit. */
export function withTrailing(d: Draft, target: Field, on: boolean): Draft {
  const profit = takeProfitOf(d);
  const common = { ...d.common, trailing_from: on ? profit : "0", trailing_stop: on ? firstDistance : "0" };
  return withTakeProfit({ ...d, common }, target, profit);
}

/** Returns the budget and the exits for another strategy. A trailing take-profit goes with the parameter that it depends on. */
export const carriedOver = (d: Draft): Draft["common"] =>
  trails(d) ? { ...d.common, trailing_from: "0", trailing_stop: "0" } : d.common;
