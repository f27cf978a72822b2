import { expect, test } from "vitest";
import { perpetualGrids } from "../browser/grid.mjs";
import type { Book, Candle, Profit, Strategy } from "../src/api.gen";
import { type Draft, draftOf, faultsOf, settingsOf, withParams } from "../src/draft";
import { type Entries, formOf, ownEntriesOf } from "../src/form";
import { atPrice, gridProfitOf } from "../src/profit";
import { proposed } from "../src/start/plan";
import { fairTest, suggest, withValues } from "../src/start/suggestion";

const [long, short] = perpetualGrids;
const trend = { name: "trend", summary: "", params: [] };
const symbol = "SOLUSDT.P";

const withCommons = (d: Draft, common: Draft["common"]): Draft => ({ ...d, common: { ...d.common, ...common } });

/** 30 days at 50, and then 30 days from 90 to 110. */
const candles = Array.from({ length: 360 }, (_, i) =>
  i < 180 ? { low: "45", high: "60", open: "50", close: "50" } : { low: "90", high: "110", open: "100", close: "100" },
) as Candle[];

function newForms(entries: Entries = { shared: {}, own: {} }) {
  const save = (next: Entries) => {
    entries = next;
  };
  return (strategy: Strategy) => formOf(entries, { strategy, symbol }, () => draftOf(strategy), save);
}

test("the suggested stop is on the side on which the grid loses, and only its own parameters are sent", () => {
  const sent = (s: Strategy) => settingsOf(withValues(draftOf(s), suggest(candles, {}, 50, s === short)), symbol);
  expect([sent(long).stop_price, sent(short).stop_price]).toEqual(["85.5", "115.5"]);
  expect(sent(short).params).toEqual({ lower: "90", upper: "110", levels: "20" });
});

test("a range and a stop price are required", () => {
  expect(faultsOf(short, draftOf(short))).toEqual([
    "stop price: enter a price above the range",
    'lower "0": enter a price',
    'upper "0": enter a price',
  ]);
  const reversed = withCommons(withParams(draftOf(long), { lower: "110", upper: "90" }), { stop_price: "80" });
  expect(faultsOf(long, reversed)).toHaveLength(2);
  expect(faultsOf(long, withParams(reversed, { upper: "120" }))).toEqual([]);
});

test("the other direction keeps the range and the leverage, but not the prices that end the grid", () => {
  const form = newForms();
  const typed = { leverage: "3", stop_price: "86", take_profit_price: "120" };
  form(long).set(withCommons(withParams(form(long).draft, { lower: "90" }), typed));
  expect(form(short).draft).toMatchObject({
    params: { lower: "90" },
    common: { leverage: "3", stop_price: "0", take_profit_price: "0" },
  });
  expect(form(long).draft.common).toMatchObject(typed);
});

test("the grid inherits no setting that it refuses", () => {
  const form = newForms();
  const typed = { stop_loss: "5%", trailing_stop: "3%", take_profit_table: "0m=7%", max_age: "2h", reinvest: "1" };
  form(trend).set(withCommons(form(trend).draft, typed));
  expect(form(long).draft.common).toEqual(draftOf(long).common);
});

test("the workbench gets the stop price of a short grid", () => {
  const book = { strategy: short.name, stop_price: "114", params: { upper: "110" } } as unknown as Book;
  const { draft } = newForms({ shared: {}, own: { [long.name]: ownEntriesOf(book, symbol) } })(short);
  expect([draft.params.upper, draft.common.stop_price]).toEqual(["110", "114"]);
});

test("in the backtest of a short grid, the stop stays above the range, and the take-profit below it", () => {
  const draft = withCommons(withValues(draftOf(short), suggest(candles, {}, 50, true)), { take_profit_price: "81" });
  expect(fairTest(draft, candles, true)?.draft).toMatchObject({
    params: { lower: "45", upper: "60" },
    common: { stop_price: "63", take_profit_price: "40.5" },
  });
});

test("a grid with leverage is never proposed", () => {
  expect(proposed([long, short, trend], [], true)).toBe(trend);
});

test("grid profit, unrealized profit and funding add up to the total at a later price", () => {
  const grid = { profit: "30", unrealized: "-41" };
  const p = { symbol, held: "-10", last_price: "100", realized: "-4", unrealized: "-8", funding: "-1", grid };
  expect(gridProfitOf(p as unknown as Profit)).toEqual({ profit: "30", unrealized: "-41", total: "-12" });
  expect(gridProfitOf(atPrice(p as unknown as Profit, "98"))).toEqual({
    profit: "30",

    unrealized: "-21",
    total: "8",
  });
});
