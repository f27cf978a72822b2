import { describe, expect, test } from "vitest";
import type { Candle, TradeEvent } from "../src/api.gen";
import { addTrade, type Bar, bars, complete, dayOf, finish, startOf, union } from "../src/series";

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
    const made = bars(
      [candle(1, 0, "1", "2", "1", "2")],
      [],
      [trade(59 * second, "9"), trade(61 * second, "3"), trade(70 * second, "2.5")],
      1,
    );
    expect(made).toEqual([
      { time: 0, open: 1, high: 2, low: 1, close: 2, volume: 1 }, // the candle already contains the first trade
      { time: 60, open: 3, high: 3, low: 2.5, close: 2.5, volume: 2 },
    ]);
  });

  test("of five minutes are built from one-minute candles and then from trades", () => {
    const made = bars(
      [candle(5, 0, "1", "1", "1", "1")],
      [
        candle(1, 4 * minute, "7", "7", "7", "7"),
        candle(1, 5 * minute, "2", "4", "1", "3"),
        candle(1, 6 * minute, "3", "5", "3", "4"),
      ],
      [trade(6 * minute + second, "99"), trade(7 * minute + second, "0.5")],
      5,
    );
    expect(made).toEqual([
      { time: 0, open: 1, high: 1, low: 1, close: 1, volume: 1 },
      { time: 300, open: 2, high: 5, low: 0.5, close: 0.5, volume: 3 },
    ]);
  });

  test("are built from trades if no candles are stored", () => {
    expect(bars([], [], [trade(125 * second, "3")], 1)).toEqual([
      { time: 120, open: 3, high: 3, low: 3, close: 3, volume: 1 },
    ]);
  });
});

test("a late trade is added to the newest bar", () => {
  const all: Bar[] = [{ time: 60, open: 2, high: 2, low: 2, close: 2, volume: 1 }];
  addTrade(all, trade(30 * second, "1"), 1);
  expect(all).toEqual([{ time: 60, open: 2, high: 2, low: 1, close: 1, volume: 2 }]);
});

test("a finished candle replaces the bar that was built from trades", () => {
  const all: Bar[] = [0, 60, 120].map((time) => ({ time, open: 1, high: 1, low: 1, close: 1, volume: 1 }));
  expect(finish(all, candle(1, minute, "5", "6", "4", "5"))).toBe(true);
  expect(all[1]).toEqual({ time: 60, open: 5, high: 6, low: 4, close: 5, volume: 1 });
  expect(finish(all, candle(1, 4 * minute, "5", "6", "4", "5"))).toBe(true);
  expect(all.map((b) => b.time)).toEqual([0, 60, 120, 240]);
  expect(finish(all.slice(1), candle(1, 0, "5", "6", "4", "5"))).toBe(false);
});

test("the start of a candle is a multiple of its length since the epoch", () => {
  expect(startOf(1_570_752_061 * second, 1)).toBe(1_570_752_060);
  expect(startOf(1_570_752_061 * second, 1440) % 86_400).toBe(0);
});

const flat = (count: number, price = 1): Bar[] =>
  Array.from({ length: count }, (_, i) => ({
    time: i * 60,
    open: price,
    high: price,
    low: price,
    close: price,
    volume: 1,
  }));

test("bars are complete with a whole day up to now", () => {
  const now = 1440 * 60_000 - 1;
  expect(complete(flat(1440), 1, now)).toBe(true);
  expect(complete(flat(1440), 1, now + 1)).toBe(false);
  expect(complete(flat(1440).slice(1), 1, now)).toBe(false);
  expect(complete(flat(1500).toSpliced(700, 1), 1, now)).toBe(false);
});

test("the exchange's bars fill the gaps of the stored ones", () => {
  const all = union([flat(2, 3)[1]!, flat(4, 3)[3]!], flat(3), 1);
  expect(all.map((b) => [b.time, b.high, b.close])).toEqual([
    [0, 1, 1],
    [60, 3, 1],
    [120, 1, 1],
    [180, 3, 3],
  ]);
});

test("the figures of a day come from its candles", () => {
  expect(dayOf([])).toBeUndefined();
  const day = dayOf([
    { ...candle(15, 0, "10", "12", "9", "11"), volume: "1.5" },
    { ...candle(15, 900, "11", "11", "8.5", "10.5"), volume: "2" },
  ]);
  expect(day).toEqual({ open: "10", change: "0.050000", high: "12", low: "8.5", volume: "3.5" });
});
