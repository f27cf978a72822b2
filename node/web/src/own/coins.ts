// The coins that the user already owns, and that a strategy or a portfolio begins with.

import type { Balance, Coins, Settings, Strategy } from "../api.gen";
import { add, compare, multiply, sign, subtract, trim } from "../decimal";
import { positiveIn } from "../draft";
import { assetsOf, isPerpetual } from "../format";

/** What the user has entered about the coins. It follows the user from one form to another. */
export interface Handover {
  symbol: string;
  /** The quantity that no position holds and no order locks. Missing for play coins, which the account gets as needed. */
  available?: string;
  quantity: string;
  /** The price paid. Empty for the present price. */
  price: string;
  /** The node takes coins only once with this id, whatever else the user changes. */
  requestID: string;
}

/** What can begin with coins. */
export const uses = ["manual", "dca", "grid", "portfolio"] as const;

export type Use = (typeof uses)[number];

/** What a form begins with. reopen leads to the form for another use. */
export interface Owned {
  handover: Handover;
  use: Use;
  reopen: (handover: Handover, use: Use) => void;
}

/** The strategy that only holds coins. The node does not list it. */
export const holding: Strategy = { name: "manual", summary: "Sells only at the exits that you set", params: [] };

/** Returns the quantity of a balance that no position holds and no order locks. */
export function availableIn(b: Balance): string {
  const unheld = subtract(add(b.free, b.locked), b.books);
  const least = compare(unheld, b.free) < 0 ? unheld : b.free;
  return sign(least) > 0 ? trim(least) : "0";
}

/** Reports whether a symbol trades an asset on spot. */
const isMarketOf = (asset: string, symbol: string): boolean => !isPerpetual(symbol) && assetsOf(symbol)[0] === asset;

/** Returns a symbol for the coins of an asset, if possible in the usual quote asset. That asset itself is cash, and has none. */
export function symbolFor(asset: string, all: Pick<Settings, "symbol">[], quote: string): string | undefined {
  if (asset === quote) return undefined;
  const markets = all.map((s) => s.symbol).filter((symbol) => isMarketOf(asset, symbol));
  return markets.find((symbol) => assetsOf(symbol)[1] === quote) ?? markets[0];
}

/** Reports whether the user may choose a symbol for the coins. */
export const suits = (h: Handover, symbol: string): boolean =>
  h.available ? isMarketOf(assetsOf(h.symbol)[0], symbol) : !isPerpetual(symbol);

/** Returns why fields are not valid. */
export function coinFaults(h: Handover): { quantity?: string; price?: string } {
  const quantity = positiveIn(h.quantity);
  const isTooMuch = quantity && h.available && compare(quantity, h.available) > 0;
  return {
    ...(!quantity && { quantity: "Enter a quantity above 0." }),
    ...(isTooMuch && { quantity: `Enter at most ${h.available}.` }),
    ...(h.price.trim() !== "" && !positiveIn(h.price) && { price: "Enter a price, or leave it empty." }),
  };
}

/** Returns the coins in the form of the API, or null while a field is not valid. */
export function coinsOf(h: Handover): Coins | null {
  if (Object.keys(coinFaults(h)).length > 0) return null;
  const price = positiveIn(h.price);
  return { quantity: positiveIn(h.quantity)!, ...(price && { price }) };
}

/** Returns what coins have cost. last is the present price, if it is known. */
export function costOf(coins: Coins | null, last: string | undefined): string | undefined {
  const price = coins?.price ?? last;
  return coins && price ? multiply(coins.quantity, price) : undefined;
}
