// The sale of a part of a position.

import type { Position } from "./api.gen";
import { multiply, sign, subtract, trim } from "./decimal";
import { numberOf } from "./draft";

/** Returns what stays of held after the sale of a share such as "50%" or of coins, or null if that cannot be sold. */
export function keepAfter(held: string, text: string): string | null {
  const number = numberOf(text, true);
  if (number === null || sign(number) <= 0) return null;
  const keep = subtract(held, text.includes("%") ? multiply(held, number) : number);
  return sign(keep) < 0 ? null : trim(keep);
}

/** Says what a part means for an open position, or returns "" if it has none. */
export function partState({ part, short, end_time }: Position): string {
  if (!part || end_time) return "";
  if (part.due) return short ? "covering a part" : "selling a part";
  return short ? "adds nothing more" : "buys nothing more";
}
