// What a position in a perpetual puts at risk.

import type { Position } from "./api.gen";
import { multiply } from "./decimal";
import { assetsOf, fixed, money, nothing } from "./format";
import { decimalsOf, priceOf } from "./prices";

const amount = (p: Position, value: string | undefined) => (value ? money(value, assetsOf(p.symbol)[1]) : nothing);

/** Reports whether the exchange can take a margin of the position. */
export const hasMargin = (p: Position): boolean => p.margin !== undefined;

export const liquidationOf = (p: Position): string =>
  p.liquidation_price ? fixed(Number(p.liquidation_price), decimalsOf(p.symbol, p.liquidation_price)) : nothing;

export const marginOf = (p: Position): string => amount(p, p.margin);

export function positionValue(p: Position): string {
  const last = priceOf(p.symbol);
  return amount(p, last ? multiply(p.held, last) : p.position_value);
}
