// Other bots ask for the amounts of the base order and of the first safety order. dca has a budget and their ratio, first_scale.

import { trim } from "../decimal";
import { budget, type Draft, numberOf, textOf } from "../draft";

/** The first purchase and the first safety order in the quote asset, as they are typed. */
export interface Amounts {
  first: string;
  safety: string;
}

/** Returns the number in a text if it is positive, or else NaN. */
export function positive(text = ""): number {
  const n = Number(numberOf(textOf(budget, text)));
  return n > 0 ? n : Number.NaN;
}

/** Returns the sum of all safety orders as a multiple of the first of them. */
function safetyParts(params: Draft["params"]): number {
  const [count, scale] = [positive(params.safety_orders), positive(params.volume_scale)];
  return scale === 1 ? count : (scale ** count - 1) / (scale - 1);
}

/** Returns the decimal places that give an amount its cents, and at least four digits. */
const placesOf = (amount: number) => Math.min(8, Math.max(2, 3 - Math.floor(Math.log10(amount))));

const amountText = (amount: number) => (amount > 0 && amount < 1e21 ? trim(amount.toFixed(placesOf(amount))) : "");

/** Returns the amounts of a draft whose budget has a number of equal shares. They are empty if it does not tell them. */
export function amountsOf(d: Draft, slots: number): Amounts {
  const ratio = positive(d.params.first_scale);
  const safety = positive(d.common.budget) / slots / (ratio + safetyParts(d.params));
  return { first: amountText(ratio * safety), safety: amountText(safety) };
}

/** Returns a draft with the budget and the ratio for some amounts. An invalid amount empties the ratio, so that it cannot be sent. */
export function withAmounts(d: Draft, amounts: Amounts, slots: number): Draft {
  const [first, safety] = [positive(amounts.first), positive(amounts.safety)];
  const ratio = first / safety;
  const sum = slots * (first + safety * safetyParts(d.params));
  const unit = 10 ** -placesOf(sum);
  const roundedUp = amountText(Math.ceil(sum / unit - 1e-6) * unit); // so that no order is smaller than the user has asked for
  return {
    ...d,
    common: { ...d.common, budget: roundedUp || d.common.budget! },
    params: { ...d.params, first_scale: ratio < 1e21 ? trim(ratio.toFixed(6)) : "" },
  };
}
