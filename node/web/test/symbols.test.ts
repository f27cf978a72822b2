import { expect, test } from "vitest";
import type { Settings, SymbolStatus } from "../src/api.gen";
import { type Filter, rowsOf, select, storedOf } from "../src/symbols/rows";

const symbol = (name: string, more = {}) => ({ symbol: name, books: [], ...more }) as unknown as SymbolStatus;
const rows = rowsOf(
  [symbol("XRPETH"), symbol("BTCUSDT")],
  [symbol("ETHUSDT", { halted: "by the exchange" }), symbol("BTCUSDT", { books: [{ book: "grid-2" }] })],
  [],
);

test.each<[Filter, string, string]>([
  ["All", "", "BTCUSDT ETHUSDT XRPETH"],
  ["Active", "", "BTCUSDT ETHUSDT"],
  ["Problems", "", "ETHUSDT"],
  ["Holding", "", ""],
  ["All", " btc/usdt", "BTCUSDT"],
  ["All", "grid-2", "BTCUSDT"],
  ["Active", "eth", "ETHUSDT"],
])("the filter %s and the search %j find %j", (filter, search, want) => {
  expect(
    select(rows, filter, search)
      .map((r) => r.symbol)
      .join(" "),
  ).toBe(want);
});

test("what is stored of a symbol is named", () => {
  expect(storedOf({ collecting: { trade_events: true, ohlc: true, orders: false } } as Settings)).toBe(
    "trades, candles",
  );
});
