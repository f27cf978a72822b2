import { expect, test } from "vitest";
import { moment } from "../src/format";
import { patternOf, reword } from "../src/wording";

test.each([
  [
    "XRPUSDT/grid: buy orders 1 → 0; sell orders 2 → 12",
    "grid on XRPUSDT: removes 1\u00a0buy order; places 10\u00a0sell orders",
  ],
  ["BTC-EUR, dca: max_age sells first: raise --max-age", "dca on BTC-EUR: max age sells first: raise max age"],
  [
    "change position 0: not possible now: a stop at 9 would close it: want a price below 8",
    "a stop at 9 would close it: choose a price below 8",
  ],
  [
    "To sell ETHUSDT.P/my_own/3, run 'hedgehog position close ETHUSDT.P/my_own/3'.",
    "To sell my_own #3 on ETHUSDT.P, use the position's “Close”.",
  ],
  [
    "want a lower deviation or step_scale, or fewer safety_orders",
    "want a lower deviation or step scale, or fewer safety orders",
  ],
  ["for another order, use 'hedgehog position add'", "for another order, use the position's “Add funds”"],
  [
    "get them with hedgehog data download XRPUSDT --timeframe 4h --from 2026-01-02, with the same --data-dir",
    "get them in the workbench's “Data”: 4h candles of XRPUSDT from 2026-01-02",
  ],
  [
    "to_us 1796169600000000: want a time after from_us 1796256000000000",
    `the end, ${moment(1796169600000000)}: choose a time after the start, ${moment(1796256000000000)}`,
  ],
])("the page rewords %s", (text, want) => expect(reword(text)).toBe(want));

test.each([
  "use 'hedgehog position release XRPUSDT/grid/3'",
  "turn them on with 'hedgehog trade settings XRPUSDT --book grid --exits on'",
  "get them with hedgehog backtest --stop-loss 5%",
  "BTC/USDT needs another --data-dir",
])("the page has no words for %s", (text) => expect(reword(text)).toBe(text));

test("a phrase matches literally, except for its placeholders", () => {
  const pattern = new RegExp(patternOf("%s orders (%d)."));
  expect(pattern.exec("buy orders (12).")?.slice(1)).toEqual(["buy", "12"]);
  expect(pattern.test("buy orders (12)!")).toBe(false);
});

test.each([
  ["invalid settings: --own 0.5 ETH: that is too little", "your 0.5 ETH: that is too little"],
  ["--own: the coins cost 9 USDT: want --budget 9 or more", "your coins cost 9 USDT: choose budget 9 or more"],
  ["its backup lacks a start with --own.", "its backup lacks a start with “Use these coins”."],
  ["the basket has all the deals that --hold 2 allows", "the basket has all the deals that its maximum of 2 allows"],
  ["it is older than --max-delay 5m", "it is older than the maximum delay of 5m"],
])("own coins and signals have no flags in %j", (text, want) => {
  expect(reword(text)).toBe(want);
});
