// The sums of profits. Every figure of a view is added up from the same rows, so that they all have the same prices.

import { add, multiply, sign, subtract, sum } from "./decimal";
import type { AssetOverview, Basket, Profit, Rates } from "./api.gen";

const amounts = ["realized", "unrealized", "budget", "invested", "buying"] as const;

/** The money of some books, in one asset. */
export interface Sum extends Record<(typeof amounts)[number], string> {
  /** Realized and unrealized. Like the recorded profit over time, it is before feesValue. */
  profit: string;
  /** The value of the commissions in other assets, and those whose price is not known, such as "0.05 BNB". */
  feesValue: string;
  unpricedFees: string[];
  /** The number of positions that hold something. */
  holding: number;
  buyOrders: number;
  /** The symbols without a price, whose positions count at their cost. */
  unpriced: string[];
}

export const belongsTo = (b: Basket, p: Profit): boolean => b.name === p.book && b.quote === p.quote_asset;

/**
 * Adds up books with the same quote asset. The members of the baskets count with their basket's budget, once. A book
 * without a budget counts with what it has invested.
 */
export function sumOf(books: Profit[], baskets: Basket[] = []): Sum {
  const own = books.filter((p) => !baskets.some((b) => belongsTo(b, p)));
  const shared = baskets.filter((b) => books.some((p) => belongsTo(b, p)));
  const [realized, unrealized] = [sum(books.map((p) => p.realized)), sum(books.map((p) => p.unrealized ?? "0"))];
  const feesValue = sum(books.map((p) => p.fees_value ?? "0"));
  const unpricedFees = new Map<string, string>();
  for (const p of books.filter((p) => p.fees_value === undefined)) {
    for (const [asset, paid] of Object.entries(p.fees ?? {})) unpricedFees.set(asset, add(unpricedFees.get(asset) ?? "0", paid));
  }
  return {
    realized, unrealized, feesValue, profit: add(realized, unrealized),
    unpricedFees: [...unpricedFees].map(([asset, paid]) => `${paid} ${asset}`),
    budget: sum([...own.map((p) => (sign(p.budget) > 0 ? p.budget : p.invested)), ...shared.map((b) => b.budget)]),
    invested: sum(books.map((p) => p.invested)),
    buying: sum(books.map((p) => p.buying)),
    holding: books.reduce((n, p) => n + p.holding, 0),
    buyOrders: books.reduce((n, p) => n + p.buy_orders, 0),
    unpriced: [...new Set(books.filter((p) => p.unrealized === null).map((p) => p.symbol))],
  };
}

/** Returns the profit of a book at a newer price, if there is one. */
export function atPrice(p: Profit, price: string | undefined): Profit {
  return price === undefined || sign(p.held) === 0 ? p : { ...p, last_price: price, unrealized: subtract(multiply(p.held, price), p.invested) };
}

/** The money in a quote asset. */
export interface AssetSum extends Sum, Pick<AssetOverview, "asset" | "day"> {
  free: string | undefined;
  /** Commissions in other assets. */
  fees: [asset: string, amount: string][];
}

export function assetSum(a: AssetOverview, profits: Profit[], baskets: Basket[]): AssetSum {
  const s = sumOf(profits.filter((p) => p.quote_asset === a.asset), baskets);
  return {
    ...s, asset: a.asset, free: a.free, fees: Object.entries(a.fees ?? {}).filter(([, amount]) => sign(amount) !== 0),
    day: add(a.day, subtract(add(s.realized, s.unrealized), add(a.realized, a.unrealized))), // at the prices of the rows
  };
}

/** The money in all assets, converted to a currency. Its profit is after fees. */
export interface Total extends Sum {
  day: string;
  free: string | undefined;
  /** The assets without a price in the currency, whose amounts are not in the total. */
  without: string[];
}

export function totalOf(assets: AssetSum[], currency: string, prices: Rates["prices"]): Total {
  const without = new Set<string>();
  const convert = (all: [string, string][]) =>
    sum(all.map(([asset, amount]) => {
      const price = asset === currency ? "1" : prices[asset];
      if (!price && sign(amount) !== 0) without.add(asset);
      return multiply(amount, price ?? "0");
    }));
  const all = (amount: (a: AssetSum) => string) => convert(assets.map((a) => [a.asset, amount(a)]));
  const converted = Object.fromEntries(amounts.map((name) => [name, all((a) => a[name])])) as Record<(typeof amounts)[number], string>;
  const feesValue = convert(assets.flatMap((a) => a.fees));
  return {
    ...converted, feesValue, unpricedFees: [], profit: subtract(add(converted.realized, converted.unrealized), feesValue), day: all((a) => a.day),
    free: assets.every((a) => a.free !== undefined) ? all((a) => a.free!) : undefined,
    holding: assets.reduce((n, a) => n + a.holding, 0),
    buyOrders: assets.reduce((n, a) => n + a.buyOrders, 0),
    unpriced: assets.flatMap((a) => a.unpriced),
    without: [...without].sort(),
  };
}
