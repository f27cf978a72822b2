// The rows of the view Symbols.

import type { Profit, Settings, SymbolStatus } from "../api.gen";
import { tradingError } from "../failures";
import { type Sum, sumOf } from "../profit";

export interface Row {
  symbol: string;
  settings: Settings;
  /** Missing if the symbol is not active. */
  status: SymbolStatus | undefined;
  /** The money of its strategies. Missing if none has traded. */
  sum: (Sum & { asset: string }) | undefined;
}

export const filters = ["Active", "Holding", "Problems", "All"] as const;

export type Filter = (typeof filters)[number];

/** Returns a row for each symbol that is known or active, sorted by name. */
export function rowsOf(known: Settings[], active: SymbolStatus[], profits: Profit[]): Row[] {
  const books = new Map<string, Profit[]>();
  for (const p of profits) books.set(p.symbol, [...(books.get(p.symbol) ?? []), p]);
  const rows = new Map<string, Row>();
  const add = (settings: Settings, status?: SymbolStatus) => {
    const own = books.get(settings.symbol);
    rows.set(settings.symbol, {
      symbol: settings.symbol,
      settings,
      status,
      sum: own && { ...sumOf(own), asset: own[0]!.quote_asset },
    });
  };
  for (const s of active) add(s, s);
  for (const s of known) if (!rows.has(s.symbol)) add(s);
  return [...rows.values()].sort((a, b) => (a.symbol < b.symbol ? -1 : 1));
}

/** Returns why a symbol is not traded as planned, if that is so. */
export function problemOf({ status }: Row): string | undefined {
  return status?.halted || tradingError(status);
}

/** Returns when the first of a symbol's running strategies ends its pause, if all of them pause. */
export function pausedUntil({ status }: Row): number | undefined {
  const running = status?.books.filter((b) => b.status === "on" && b.strategy !== "manual") ?? [];
  const ends = running.map((b) => status?.paused_until_us?.[b.book] ?? 0);
  return ends.length > 0 && !ends.includes(0) ? Math.min(...ends) : undefined;
}

/** Returns the rows that pass a filter and a search. The search finds BTCUSDT also as "btc/usdt", and strategies. */
export function select(rows: Row[], filter: Filter, search: string): Row[] {
  const sought = search.trim().toUpperCase();
  const names = (r: Row) => [r.symbol, ...r.settings.books.map((b) => b.book.toUpperCase())];
  const found = (r: Row) => r.symbol.includes(sought.replace(/[/_-]/, "")) || names(r).some((n) => n.includes(sought));
  const passes = (r: Row) => ({ Active: r.status, Holding: r.sum?.holding, Problems: problemOf(r), All: true })[filter];
  return rows.filter((r) => passes(r) && found(r));
}

/** Names what the cluster stores of a symbol. */
export function storedOf({ collecting: c }: Settings): string {
  return [c.trade_events && "trades", c.ohlc && "candles", c.orders && "orders"].filter(Boolean).join(", ");
}
