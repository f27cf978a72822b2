import { expect, test } from "vitest";
import type { Book, Candle, Position, Strategy } from "../src/api.gen";
import { changesOf, draftOf, exits, inherited, settingsOf, withCommon, withoutEnds, withParams } from "../src/draft";
import { affordableLevels, fairTest, suggest, withValues } from "../src/start/suggestion";
import { nextEntry, protectedLots, stopText } from "../src/symbol/words";

const params = Object.entries({ lower: "0", upper: "0", levels: "10", buy_above: "0", spacing: "0", trail_up: "0" });
const grid = { name: "grid", params: params.map(([name, value]) => ({ name, default: value })) } as Strategy;

/** Returns 30 days of candles at a price, which begin at a time. */
const month = (low: string, price: string, high: string, start: number) =>
  Array.from({ length: 180 }, (_, i) => ({ low, high, open: price, close: price, start_time: start + i }) as Candle);
const candles = [...month("45", "50", "55", 0), ...month("90", "100", "110", 180)];
candles[180] = { ...candles[180]!, open: "50" };

test("the suggestion has the last 30 days' range, levels 1% apart, and a stop 5% lower", () => {
  const want = { lower: "90", upper: "110", levels: "20", buy_above: "1", stop_price: "85.5" };
  expect(suggest(candles, {}, 100)).toEqual(want);
  expect(suggest(month("0.000012345", "1", "108301.5", 0), {}, 100)).toMatchObject({
    lower: "0.00001234",
    upper: "108400",
    levels: "100",
  });
});

test("the levels and the stop follow a typed range and a small budget, unless they are typed too", () => {
  expect(suggest(candles, { lower: "100" }, 100)).toMatchObject({ levels: "10", stop_price: "95" });
  expect(suggest(candles, {}, affordableLevels("75", "USDT")).levels).toBe("7");
  expect(suggest(candles, {}, affordableLevels("0.01", "BTC")).levels).toBe("20");
  expect(suggest(candles, { levels: "33", stop_price: "0" }, 7)).toMatchObject({ levels: "33", stop_price: "0" });
  expect(suggest([], {}, 100)).toMatchObject({ lower: "0", upper: "0", levels: "10", stop_price: "0" });
});

test("a suggested range is tested with that of the month before, whatever the tested prices are", () => {
  for (const high of ["110", "300"]) {
    const all = [...candles.slice(0, 180), ...month("90", "100", high, 180)];
    const tested = fairTest(withValues(draftOf(grid), suggest(all, {}, 100)), all, true)!;
    expect(tested.draft).toMatchObject({
      params: { lower: "45", upper: "55", levels: "20" },
      common: { stop_price: "42.75" },
    });
    expect(tested.from_us).toBe(180);
  }
});

test("a typed range is tested at the same distance from the price", () => {
  const d = withValues(draftOf(grid), suggest(candles, { lower: "80", upper: "140", stop_price: "60" }, 100));
  expect(fairTest(d, candles, false)?.draft).toMatchObject({
    params: { lower: "40", upper: "70", levels: d.params.levels },
    common: { stop_price: "30", take_profit_price: "0" },
  });
  expect(fairTest(draftOf(grid), candles, false)).toBeNull();
});

test("the new settings are sent only if they are in use", () => {
  const plain = JSON.stringify(settingsOf(draftOf(grid)));
  expect(plain).not.toMatch(/buy_above|spacing|trail_up|_price/);
  const d = withValues(draftOf(grid), suggest(candles, {}, 100));
  expect(settingsOf(d)).toMatchObject({ stop_price: "85.5", params: { buy_above: "1" } });
  expect(settingsOf(withoutEnds(d))).not.toHaveProperty("stop_price");
  const book = { book: "grid", strategy: "grid", params: { buy_above: "1" } } as unknown as Book;
  const unticked = withParams(draftOf(grid, book), { buy_above: "0" });
  expect(changesOf(grid, book, unticked).trading).toEqual({ params: { buy_above: null } });
});

test("the take-profit price is not the take-profit", () => {
  const common = withCommon({ take_profit: "3%" }, "take_profit_price", "120");
  expect(common).toEqual({ take_profit: "3%", take_profit_price: "120" });
  const field = exits.find((f) => f.name === "take_profit")!;
  expect(inherited(field, { take_profit_price: "120" }, { take_profit: "0.02" })).toBe("0.02");
});

test("a grid says how many lots have their stop at the exchange", () => {
  const lots = (...states: string[]) => states.map((state) => ({ protection: { state } }) as Position);
  expect(protectedLots(lots("exchange", "node", "node"))).toMatch(
    /^1 of 3.lots has its stop .* only while a node runs/,
  );
  expect(protectedLots(lots("exchange", "exchange"))).toMatch(
    /^2 of 2.lots have their stop at the exchange. A purchase/,
  );
  expect(protectedLots(lots("node", "unprotected"))).toContain("1 is unprotected now");
  expect(protectedLots(lots("none"))).toBe("No lot has a stop.");
  const book = { stop_loss: "0", trailing_stop: "0", stop_price: "85" } as Book;
  expect(stopText(book, [])).toEqual({ text: "85", tone: "" });
});

test("closing a lot says that buy_above buys it again", () => {
  const book = (buy_above: string) => ({ strategy: "grid", params: { buy_above } }) as unknown as Book;
  expect(nextEntry(book("1"))).toContain("buys this lot again");
  expect(nextEntry(book("0"))).toContain("before its next entry");
});
