import { describe, expect, test } from "vitest";
import { placeLabels, placeMarks } from "../src/layout";
import { addTrade, bars, complete, finish, levels, marks, startOf, union, type Bar } from "../src/series";
import type { Book, Candle, Order, Position, PositionOrder, TradeEvent } from "../src/api.gen";

const second = 1_000_000;
const minute = 60 * second;

function candle(minutes: number, start: number, open: string, high: string, low: string, close: string): Candle {
  return { symbol: "X", minutes, start_time: start, open, high, low, close, volume: "1", trades: 1 };
}

function trade(time: number, price: string): TradeEvent {
  return { symbol: "X", trade_id: time, price, quantity: "1", trade_time: time, buyer_is_maker: false, source: "live" };
}

describe("bars", () => {
  test("of one minute are the stored candles, and bars from later trades", () => {
    const made = bars([candle(1, 0, "1", "2", "1", "2")], [], [trade(59 * second, "9"), trade(61 * second, "3"), trade(70 * second, "2.5")], 1);
    expect(made).toEqual([
      { time: 0, open: 1, high: 2, low: 1, close: 2 }, // the candle already contains the first trade
      { time: 60, open: 3, high: 3, low: 2.5, close: 2.5 },
    ]);
  });

  test("of five minutes are built from one-minute candles and then from trades", () => {
    const made = bars(
      [candle(5, 0, "1", "1", "1", "1")],
      [candle(1, 4 * minute, "7", "7", "7", "7"), candle(1, 5 * minute, "2", "4", "1", "3"), candle(1, 6 * minute, "3", "5", "3", "4")],
      [trade(6 * minute + second, "99"), trade(7 * minute + second, "0.5")],
      5,
    );
    expect(made).toEqual([
      { time: 0, open: 1, high: 1, low: 1, close: 1 },
      { time: 300, open: 2, high: 5, low: 0.5, close: 0.5 },
    ]);
  });

  test("are built from trades if no candles are stored", () => {
    expect(bars([], [], [trade(125 * second, "3")], 1)).toEqual([{ time: 120, open: 3, high: 3, low: 3, close: 3 }]);
  });
});

test("a late trade is added to the newest bar", () => {
  const all: Bar[] = [{ time: 60, open: 2, high: 2, low: 2, close: 2 }];
  addTrade(all, trade(30 * second, "1"), 1);
  expect(all).toEqual([{ time: 60, open: 2, high: 2, low: 1, close: 1 }]);
});

test("a finished candle replaces the bar that was built from trades", () => {
  const all: Bar[] = [0, 60, 120].map((time) => ({ time, open: 1, high: 1, low: 1, close: 1 }));
  expect(finish(all, candle(1, minute, "5", "6", "4", "5"))).toBe(true);
  expect(all[1]).toEqual({ time: 60, open: 5, high: 6, low: 4, close: 5 });
  expect(finish(all, candle(1, 4 * minute, "5", "6", "4", "5"))).toBe(true);
  expect(all.map((b) => b.time)).toEqual([0, 60, 120, 240]);
  expect(finish(all.slice(1), candle(1, 0, "5", "6", "4", "5"))).toBe(false);
});

test("the start of a candle is a multiple of its length since the epoch", () => {
  expect(startOf(1_570_752_061 * second, 1)).toBe(1_570_752_060);
  expect(startOf(1_570_752_061 * second, 1440) % 86_400).toBe(0);
});

const order = (side: "BUY" | "SELL", executed: string, time: number, more: Partial<Order> = {}): Order => ({
  symbol: "X", order_id: time, client_order_id: "c", order_list_id: -1, side, type: "LIMIT", status: "FILLED", price: "1",
  original_quantity: "1", executed_quantity: executed, quote_quantity: executed, time, update_time: time, ...more,
});

test("open orders at the same price are one level", () => {
  const resting = (price: string, side: "BUY" | "SELL" = "BUY") => order(side, "0", 1, { status: "NEW", price });
  const stop = order("SELL", "0", 1, { type: "STOP_LOSS", status: "NEW", price: "0", stop_price: "0.4" });
  expect(levels([resting("0.43"), resting("0.5", "SELL"), resting("0.430"), order("BUY", "1", 1), stop], [], [])).toEqual([
    { price: 0.5, kind: "target", count: 1 },
    { price: 0.43, kind: "buy", count: 2 },
    { price: 0.4, kind: "stop", count: 1 },
  ]);
});

test("the exits of a position are levels unless they rest at the exchange or are off", () => {
  const of = (book: Partial<Book>, ...orders: Partial<PositionOrder>[]) =>
    levels([], [{ book: "b", held: "2", bought: "2", cost: "200", high: "160", orders } as Position],
      [{ book: "b", status: "on", stop_loss: "0.25", trailing_stop: "0", take_profit: "1", ...book } as Book]).map((l) => `${l.kind} ${l.price}`);
  expect(of({})).toEqual(["target 200", "stop 75"]);
  expect(of({ trailing_stop: "0.5" })).toEqual(["target 200", "stop 80"]);
  expect(of({}, { state: "open", type: "STOP_LOSS", leg: 101 }, { state: "open", type: "LIMIT_MAKER", leg: 102 })).toEqual([]);
  expect(of({ status: "off", exits_off: true })).toEqual([]);
});

const flat = (count: number, price = 1): Bar[] => Array.from({ length: count }, (_, i) => ({ time: i * 60, open: price, high: price, low: price, close: price }));

test("bars are complete with a whole day up to now", () => {
  const now = 1440 * 60_000 - 1;
  expect(complete(flat(1440), 1, now)).toBe(true);
  expect(complete(flat(1440), 1, now + 1)).toBe(false);
  expect(complete(flat(1440).slice(1), 1, now)).toBe(false);
  expect(complete(flat(1500).toSpliced(700, 1), 1, now)).toBe(false);
});

test("the exchange's bars fill the gaps of the stored ones", () => {
  const all = union([flat(2, 3)[1]!, flat(4, 3)[3]!], flat(3), 1);
  expect(all.map((b) => [b.time, b.high, b.close])).toEqual([[0, 1, 1], [60, 3, 1], [120, 1, 1], [180, 3, 3]]);
});

test("marks that would overlap are merged, and lie beyond the bars near them", () => {
  const all = flat(30);
  all[2]!.low = 0.5;
  const found = placeMarks([0, 1, 5, 6, 99].map((i) => ({ time: i * 60, side: i === 1 ? "SELL" : "BUY", count: 2 })), all, 6);
  expect(found.map((m) => [m.side, m.index, m.count, m.price])).toEqual([["BUY", 0, 4, 0.5], ["SELL", 1, 2, 1], ["BUY", 6, 2, 1]]);
});

test.each([1, 3, 20, 300])("the labels of %d levels do not overlap, fit the chart and count all", (count) => {
  const kinds = ["buy", "target", "stop"] as const;
  for (const step of [0, 1, 7, 40]) {
    const labels = placeLabels(Array.from({ length: count }, (_, i) => ({ kind: kinds[i % 3]!, price: -i, count: 1, y: i * step - 20 })), 17, 240);
    expect(labels.reduce((n, l) => n + l.count, 0)).toBe(count);
    labels.forEach((l, i) => expect(l.y).toBeGreaterThanOrEqual(i === 0 ? 8.5 : labels[i - 1]!.y + 17));
    expect(labels.at(-1)!.y).toBeLessThanOrEqual(231.5);
  }
});

test("filled orders are marked by candle and side; unfilled ones are not", () => {
  const found = marks([order("SELL", "1", 61 * second), order("BUY", "1", second), order("BUY", "0.5", 2 * second), order("BUY", "0", second)], 1);
  expect(found).toEqual([
    { time: 0, side: "BUY", count: 2 },
    { time: 60, side: "SELL", count: 1 },
  ]);
});
