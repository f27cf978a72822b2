import { expect, test } from "vitest";
import type { BacktestChart, ChartCandles, ComparedOrder, History, LiveTrading, Result } from "../src/api.gen";
import { nameFault, scriptName } from "../src/workbench/catalog";
import { caveatsOf } from "../src/workbench/caveats";
import { missingHistory } from "../src/workbench/history";
import { verdictOf, warmupOf } from "../src/workbench/liveplan";
import type { Setup } from "../src/workbench/saved";
import { aligned, decimalsOf } from "../src/workbench/series";

test.each([
  ["My Supertrend", "my-supertrend"],
  ["  My  Cross.star ", "my-cross"],
  ["btc_filter", "btc_filter"],
])("a script named %j is saved as %s", (text, want) => {
  expect(scriptName(text)).toBe(want);
  expect(nameFault(want)).toBe("");
});

test.each([
  [[60000.1, 60000.12], 2],
  [[0.00141342], 8],
  [[4.3e-9, 4.321e-9], 12],
])("prices such as %j have %d decimal places", (close, want) => {
  expect(decimalsOf({ close } as ChartCandles)).toBe(want);
});

test("the caveats of a result are short, and name generated prices", () => {
  const generated = "Generated prices: this tests the script, not the idea.";
  const result = { refused: 0, warnings: [{ kind: "stalled", message: "no order was placed" }] } as Result;
  expect(
    caveatsOf(result, [generated, "The prices are estimated from candles of 15 minutes: they pass from the open."]),
  ).toEqual({
    generated,
    warnings: ["No order was placed."],
    estimated: "Fills are estimated from candles.",
  });
  expect(caveatsOf({ refused: 0 } as Result, ["Settings: the defaults."])).toEqual({
    generated: "",
    warnings: [],
    estimated: "",
  });
});

test("warnings are shown one by one", () => {
  const warnings = ["it started late", "it could not buy"].map((message) => ({ kind: "unknown", message }));
  expect(caveatsOf({ warnings } as Result, []).warnings).toEqual(["It started late.", "It could not buy."]);
});

test("the candles that a comparison lacks are read from the node's error, or from its chart", () => {
  const error = "needs 15-minute candles: hedgehog data download ETHUSDT --timeframe 15m --from 2026-12-20";
  expect(warmupOf(error, null)).toEqual({ minutes: 15, from_us: Date.UTC(2026, 11, 20) * 1000 });
  expect(warmupOf("there is nothing to compare", null)).toBeNull();
  const chart = { candles: { minutes: 5, from_us: 7 }, indicators: [{ name: "ema 5" }] } as BacktestChart;
  expect(warmupOf("", chart)).toEqual({ minutes: 5, from_us: 7 });
  expect(warmupOf("", { ...chart, indicators: [] })).toBeNull();
});

const live = (same: number, more: Partial<LiveTrading> = {}, order: ComparedOrder | null = null): LiveTrading => ({
  trades: [],
  comparison: { from: 0, to: 3_600_000_000, same, live: order, backtest: null },
  ...more,
});

test("equal orders are not called equal results", () => {
  const { title, text } = verdictOf(live(12, { other_fills: 3, later_orders: 40 }));
  expect(title).toMatch(/^The 12\scompared orders are the same$/);
  expect(text).toMatch(
    /quantity, from 1 Jan 1970 00:00 to 1 Jan 1970 01:00\. Of the same orders, 3 filled differently.* 40\slater orders are not compared/,
  );
});

test("a comparison says where the orders begin to differ", () => {
  const order = { side: "BUY" } as ComparedOrder;
  expect(verdictOf(live(0)).title).toBe("No order could be compared yet");
  expect(verdictOf(live(0, {}, order)).title).toBe("Order 1 differs");
  expect(verdictOf(live(7, {}, order)).title).toBe("Order 8 differs");
});

test("compared curves have the same times, and values only in their own period", () => {
  const curve = (seconds: number[], value: number[]) => ({
    budget: 100,
    equity: { time_us: seconds.map((s) => s * 1e6), value, drawdown: [] },
  });
  const [a, none, b] = aligned([curve([0, 1], [100, 150]), null, curve([1, 2], [100, 50])]);
  expect(a).toEqual([{ time: 0, value: 0 }, { time: 1, value: 50 }, { time: 2 }]);
  expect(none).toEqual([]);
  expect(b).toEqual([{ time: 0 }, { time: 1, value: 0 }, { time: 2, value: -50 }]);
});

test("the offered download fixes the backtest", () => {
  const day = 86_400e6;
  const setup = { symbol: "XRPUSDT", from: 0, to: 1000 * day } as Setup;
  const candles = (minutes: number, from: number) => ({ minutes, from_us: from * day, to_us: 1000 * day });
  const offer = (minutes: number, from: number, flawed: boolean, more = {}) => {
    const known = { listed: true, stored: [candles(1, 999.9), candles(15, from), candles(60, 999.9)], ...more };
    const result = { from: from * day, to: 1000 * day, flaws: flawed ? [{ kind: "long_candles" }] : undefined };
    const r = missingHistory(setup, minutes, known as History, result as Result);
    return r && [r.minutes, r.from_us / day];
  };
  expect(offer(15, 910, false)).toBeNull();
  expect(offer(15, 999, false)).toEqual([15, 635]);
  expect(offer(1440, 910, false)).toEqual([1440, 635]);
  expect(offer(15, 999, false, { listed: false })).toBeNull();
  expect(offer(15, 999, false, { download: { state: "done", minutes: 15, from_us: 635 * day } })).toBeNull();
  expect(offer(5, 100, true)).toEqual([5, 100]); // a year would lose to the longer history
  expect(offer(15, 910, true)).toEqual([5, 910]); // the script also reads shorter candles
});
