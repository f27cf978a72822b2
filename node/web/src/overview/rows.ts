// The rows of the table of strategies. Together they have the whole profit.

import type { Basket, Book, Position, Profit, Protection, SymbolStatus } from "../api.gen";
import { worstProtectionFirst } from "../api.gen";
import { add, sign } from "../decimal";
import { belongsTo, type Sum, sumOf } from "../profit";
import { budgetOfBook } from "../start/plan";

interface Common {
  key: string;
  /** The name of the strategy or the basket. */
  name: string;
  quote: string;
  sum: Sum;
  /** The worst of its positions; undefined without positions. */
  protection: Protection | undefined;
}

/** A strategy on a symbol. */
export interface StrategyRow extends Common {
  symbol: string;
  /** Undefined if only its profit is known: the symbol is not active, or the strategy was removed. */
  book: Book | undefined;
}

export interface BasketRow extends Common {
  basket: Basket;
  members: StrategyRow[];
  /** Whether only its profit is left. The basket then has no settings. */
  removed: boolean;
}

export type Row = StrategyRow | BasketRow;

/** Returns a row's budget, or "0" if it has none. */
export function budgetOf(r: Row): string {
  if ("basket" in r) return add(r.basket.budget, r.basket.added ?? "0");
  return r.book ? budgetOfBook(r.book) : r.sum.budget;
}

function worst(all: (Protection | undefined)[]): Protection | undefined {
  return all
    .filter((p) => p !== undefined)
    .sort((a, b) => worstProtectionFirst.indexOf(a.state) - worstProtectionFirst.indexOf(b.state))[0];
}

const keyOf = (of: { symbol: string; book: string }) => `${of.symbol} ${of.book}`;

/** Returns the baskets, and then the other strategies: those that are not stopped first, the largest budget first. */
export function rowsOf(active: SymbolStatus[], profits: Profit[], baskets: Basket[], open: Position[]): Row[] {
  const protections = new Map<string, Protection | undefined>();
  // The profits also have this count, but from another moment than the table of positions.
  const holding = new Map<string, number>();
  for (const p of open.filter((p) => sign(p.held) > 0)) {
    holding.set(keyOf(p), (holding.get(keyOf(p)) ?? 0) + 1);
    protections.set(keyOf(p), worst([protections.get(keyOf(p)), p.protection]));
  }
  const profitOf = new Map(profits.map((p) => [keyOf(p), p]));
  const rows = new Map<string, StrategyRow>();
  const addRow = (symbol: string, name: string, book?: Book) => {
    const key = keyOf({ symbol, book: name });
    const p = profitOf.get(key);
    const sum = { ...sumOf(p ? [p] : []), holding: holding.get(key) ?? 0 };
    rows.set(key, { key, symbol, name, book, quote: p?.quote_asset ?? "", sum, protection: protections.get(key) });
  };
  for (const s of active) for (const b of s.books) addRow(s.symbol, b.book, b);
  for (const p of profits) {
    if (!rows.has(keyOf(p)) && (p.cycles > 0 || p.open_positions > 0)) addRow(p.symbol, p.book);
  }

  const fold = (basket: Basket, among: Profit[], removed: boolean): BasketRow => {
    const own = among.filter((p) => belongsTo(basket, p));
    // The present members by rank, and then the former ones.
    const keys = new Set([...basket.members, ...own].map(({ symbol }) => keyOf({ symbol, book: basket.name })));
    for (const { symbol } of basket.members)
      if (!rows.has(keyOf({ symbol, book: basket.name }))) addRow(symbol, basket.name);
    const members = [...keys].flatMap((key) => rows.get(key) ?? []);
    for (const key of keys) rows.delete(key);
    const sum = { ...sumOf(own), budget: basket.budget, holding: members.reduce((n, m) => n + m.sum.holding, 0) };
    const protection = worst(members.map((m) => m.protection));
    const key = removed ? `${basket.name} in ${basket.quote}` : basket.name;
    return { key, name: basket.name, quote: basket.quote, basket, members, sum, protection, removed };
  };
  const basketRows = baskets.map((basket) => fold(basket, profits, false));
  const bookless = (p: Profit) => rows.has(keyOf(p)) && !rows.get(keyOf(p))?.book;
  const left = profits.filter(
    (p) => bookless(p) && sign(p.budget) === 0 && p.open_positions === 0 && p.book !== "manual",
  );
  const removedRows = removedIn(left).map((basket) => fold(basket, left, true));

  const stopped = (r: StrategyRow) => Number((r.book?.status ?? "off") === "off");
  const budget = (r: StrategyRow) => Number(r.book?.budget ?? 0);
  const others = [...rows.values()].sort(
    (a, b) => stopped(a) - stopped(b) || budget(b) - budget(a) || (a.key < b.key ? -1 : 1),
  );
  return [...basketRows, ...others, ...removedRows];
}

/** Returns a basket for each name that has left profits in several symbols. Otherwise a removal would turn one row into many. */
function removedIn(left: Profit[]): Basket[] {
  const all = new Map<string, Basket>();
  for (const { book: name, quote_asset: quote } of left) {
    const known: Partial<Basket> = { name, quote, status: "off", budget: "0", members: [] };
    all.set(`${name} ${quote}`, known as Basket);
  }
  return [...all.values()].filter((b) => left.filter((p) => belongsTo(b, p)).length > 1);
}

/** Returns the strategies whose symbol or name has a text, also those in baskets. BTC/USDT finds BTCUSDT. */
export function search(rows: Row[], text: string): StrategyRow[] {
  const plain = (s: string) => s.toLowerCase().replace(/[/_-]/g, "");
  const words = plain(text).split(/\s+/);
  return rows
    .flatMap((r) => ("basket" in r ? r.members : r))
    .filter((r) => words.every((w) => plain(r.key).includes(w)));
}
