import { expect, test } from "vitest";
import type { BacktestChart, StoredHistory } from "../src/api.gen";
import { budget, draftOf, exits, inputOf, rejectionOf, textOf } from "../src/draft";
import { dayUS, sentence } from "../src/format";
import { curvesOf, freeName, resumption, stopOf, testedOn, withMoney } from "../src/start/plan";

const field = (name: string) => exits.find((f) => f.name === name)!;
const draft = draftOf({ name: "cross@3", summary: "", params: [] });

test("fractions are typed in percent, and an empty exit is off", () => {
  const stop = field("stop_loss");
  expect(["0.05", "2.5%", "0", "x%"].map((text) => inputOf(stop, text))).toEqual(["5", "2.5", "", "x"]);
  expect(["5", "5 %", "0.5", ""].map((input) => textOf(stop, input))).toEqual(["5%", "5%", "0.5%", "0"]);
  expect(inputOf(field("max_age"), "0s")).toBe("");
  expect(textOf(field("pause"), "")).toBe("");
  expect(textOf(budget, inputOf(budget, "12500.5"))).toBe("12500.5");
});

test("an error of the node goes to the field that it names", () => {
  expect(
    rejectionOf(draft, "XRPUSDT: invalid settings: budget 20: the account has only 5 USDT: choose a lower --budget"),
  ).toEqual({
    name: "budget",
    why: "the account has only 5 USDT: choose a lower budget",
  });
  expect(rejectionOf(draft, "XRPUSDT: the book belongs to a basket")).toBeNull();
  expect(["too much", "n1 is down", "Done."].map(sentence)).toEqual(["Too much.", "n1 is down.", "Done."]);
});

test("a new strategy gets a name that is free, without its version", () => {
  expect(freeName(draft.book, [])).toBe("cross");
  expect(freeName("grid", [{ book: "grid" }, { book: "grid-2" }])).toBe("grid-3");
});

test("the button says whose money it trades, if that is known", () => {
  expect((["paper", "real", ""] as const).map((money) => withMoney("Start", money))).toEqual([
    "Start with play money",
    "Start with real money",
    "Start",
  ]);
});

test("the nearer of stop-loss and trailing stop limits the loss", () => {
  expect(stopOf(draft)).toBeNull();
  expect(stopOf({ ...draft, common: { stop_loss: "0.1", trailing_stop: "3%" } })).toBe("0.03");
});

test("the backtest runs on the latest 90 days, as candles if there is at least a day of them", () => {
  const row = (kind: StoredHistory["kind"], from: number, to: number) =>
    ({ kind, from_us: from * dayUS, to_us: to * dayUS }) as StoredHistory;
  expect(testedOn([row("candles", 9, 9.5)])).toBeNull();
  expect(testedOn([row("candles", 9, 9.5), row("trades", 2, 9)])).toEqual({ candles: false, from_us: 2 * dayUS });
  expect(testedOn([row("candles", 0, 365), row("trades", 2, 9)])).toEqual({ candles: true, from_us: 275 * dayUS });
});

test("the curves are the profit of the strategy, and of holding for its budget", () => {
  const { profit, hold } = curvesOf({
    result: { settings: { budget: "100" }, first_price: "10", last_price: "5" },
    equity: { time_us: [0, 120e6], value: [101, 98] },
    candles: { from_us: 0, minutes: 1, close: [11, 15, 12, 5] },
  } as BacktestChart);
  expect(profit.map((p) => p.value)).toEqual([1, -2]);
  expect(hold.map((p) => p.value)).toEqual([50, -50]);
});

test("a comparison with live trading brings its own buy-and-hold curve", () => {
  const { hold } = curvesOf({
    result: { settings: { budget: "100" }, first_price: "10", last_price: "5" },
    equity: { time_us: [0, 120e6], value: [101, 98], buy_and_hold: [100, 103] },
  } as BacktestChart);
  expect(hold.map((p) => p.value)).toEqual([0, 3]);
});

test("the form names only a pause that is a length of time", () => {
  const after = (pause: string) => resumption({ ...draft, strategy: "dca", common: { ...draft.common, pause } });
  expect(after("5m")).toContain("resumes 5 min after a stop");
  expect(after("1h30m")).toContain("resumes 1h30m after a stop");
  for (const pause of ["0", "0m", "x", ""]) expect(after(pause)).toContain("resumes after a stop");
});
