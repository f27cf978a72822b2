import { describe, expect, test } from "vitest";
import type { Basket, Book, Effect, Param, Strategy } from "../src/api.gen";
import { isEmpty, needsStart, ruleChange, ruleOf, stoppedIn, symbolsOf } from "../src/basketdraft";
import { changesOf, draftOf, draftOver, exits, hintOf, inherited, withCommon, withTested } from "../src/draft";
import { acceptance, asksAnew, linesOf } from "../src/effects";
import * as portfolio from "../src/portfolio/draft";

const field = (name: string) => exits.find((f) => f.name === name)!;
const param = (name: string, value: string): Param => ({
  name,
  help: "",
  unit: "count",
  default: value,
  low: "1",
  high: "99",
});
const mine: Strategy = { name: "mine@2", summary: "", params: [param("fast", "5"), param("slow", "20")] };
const book: Book = {
  book: "mine",
  strategy: "mine@1",
  status: "on",
  budget: "200",
  params: { fast: "7", slow: "30" },
  stop_loss: "0.05",
  trailing_stop: "0",
  take_profit: "0",
  max_age: "0s",
  pause: "1h",
  buy_timeout: "0s",
};

describe("the workbench's change of a book", () => {
  const tested = draftOf(mine);

  test("has only the new version", () => {
    expect(changesOf(mine, book, draftOver(mine, book, tested, {}))).toEqual({
      trading: { strategy: "mine@2" },
      list: ["strategy mine@1 → mine@2"],
    });
  });

  test("has the parameters that the user has moved, and removes those that the version lacks", () => {
    const old = { ...book, params: { ...book.params, gone: "1" } };
    const { trading } = changesOf(mine, old, draftOver(mine, old, tested, { fast: "9" }));
    expect(trading).toEqual({ strategy: "mine@2", params: { fast: "9", gone: null } });
  });

  test("has all parameters of another strategy", () => {
    const other = { ...book, strategy: "trend", params: { fast: "5" } };
    const { trading } = changesOf(mine, other, draftOver(mine, other, tested, {}));
    expect(trading).toEqual({ strategy: "mine@2", params: { fast: "5", slow: "20" } });
  });

  test("takes the backtest's settings on request, but not its default budget and exits", () => {
    const draft = withTested(draftOver(mine, book, tested, {}), {
      ...tested,
      common: withCommon(tested.common, "take_profit", "8%"),
    });
    expect(changesOf(mine, book, draft).trading).toEqual({
      strategy: "mine@2",
      take_profit: "8%",
      params: { fast: "5", slow: "20" },
    });
  });
});

describe("an exit of a script", () => {
  const following = { ...book, strategy: "mine@2", script_exits: { stop_loss: "0.05" } };

  test("is shown in place of an empty field, and is not sent", () => {
    const draft = draftOf(mine, following);
    expect(inherited(field("stop_loss"), draft.common, following.script_exits)).toBe("0.05");
    expect(changesOf(mine, following, draft, { stop_loss: "0.08" })).toEqual({
      trading: {},
      list: ["stop-loss the script's 5% → the script's 8%"],
    });
  });

  test("gives way to the user's own", () => {
    const { common } = draftOf(mine, { ...following, own_exits: ["stop_loss"], take_profit: "0.1" });
    expect(common.stop_loss).toBe("0.05");
    expect(inherited(field("stop_loss"), common, following.script_exits)).toBeUndefined();
    expect(inherited(field("take_profit_table"), common, { take_profit_table: "0m=0.07" })).toBeUndefined();
  });
});

describe("the change of a basket or a portfolio", () => {
  const members = [
    { symbol: "BTCUSDT", weight: "0.5", state: "open" },
    { symbol: "ETHUSDT", weight: "0.5", state: "stopped" },
  ];
  const basket = {
    name: "b",
    status: "on",
    quote: "USDT",
    hold: 2,
    top: 2,
    without: ["WBTC", "PAXG"],
    members: [],
  } as unknown as Basket;
  const weighted = { ...basket, budget: "500", cash: "0", drift: "0.05", book, members } as Basket;

  test("is empty if the same values are written differently", () => {
    expect(ruleChange({ ...ruleOf(basket), without: "wbtc paxg", hold: " 2" }, basket)).toEqual({});
    const before = portfolio.draftOf(weighted);
    const after = { ...before, weights: "btcusdt=0.5; ethusdt = 50.0%", drift: "5.0%", budget: "500.00", add: "0" };
    expect(isEmpty(portfolio.changeOf(after, before))).toBe(true);
  });

  test("needs a start only for what the settings cannot change", () => {
    const changes = [{ trading: { stop_loss: "5%" } }, { trading: { budget: "9" } }, { hold: 3, trading: {} }];
    expect(changes.map((c) => needsStart(basket, c))).toEqual([false, false, true]);
    expect(changes.map((c) => needsStart(weighted, c))).toEqual([false, true, true]);
  });

  test("names what a start would start again", () => {
    const symbols = [{ symbol: "BTCUSDT", books: [{ ...book, book: "b", status: "off" as const }] }];
    expect(stoppedIn(basket, symbols)).toEqual([]);
    expect(stoppedIn(weighted, symbols)).toEqual(["BTCUSDT", "ETHUSDT"]);
    expect(stoppedIn({ ...weighted, status: "off" })).toEqual(["b"]);
  });
});

test("a percentage that looks like a fraction gets a hint", () => {
  const stop = field("stop_loss");
  expect(hintOf(stop, "0.05")).toBe("This is 0.05%.\nFor 5%, enter 5.");
  expect(["5", "1", "0.05%", "0", "", "x"].map((input) => hintOf(stop, input)).join("")).toBe("");
  expect(hintOf(field("take_profit_table"), "0m=7, 90m=0.02")).toBe("This is 0.02%.\nFor 2%, enter 2.");
  expect(hintOf({ ...stop, default: "0.002" }, "0.3")).toBe("");
  expect(portfolio.weightsHint("BTC=60%, ETH=0.4, SOL=0")).toBe("Without %, a weight is a fraction: ETH gets 40%.");
});

describe("a forecast", () => {
  const of = (...books: Partial<Effect>[]) => ({
    effects: { risky: true, books: books.map((b) => ({ symbol: "A", book: "b", ...b }) as Effect) },
  });

  test("is shown beside the warnings, each of which is shown once", () => {
    const effects = {
      ...of({ text: "A: buys" }, { text: "B: sells", concerns: ["sells"] }).effects,
      unknown: ["No price."],
    };
    const lines = linesOf({
      effects,
      settings: [{ warnings: ["Too much."] }, { warnings: ["Too much."] }],
    });
    expect(lines.map((l) => `${l.kind} ${l.text}`)).toEqual([
      "warning B: sells",
      "warning Too much.",
      "effect A: buys",
      "note No price.",
    ]);
  });

  test("stays accepted while only its amounts change", () => {
    const near = of({ concerns: ["sells"], text: "stop 99" });
    expect(asksAnew(near, null)).toBe(true);
    expect(asksAnew(of({ buys: "1" }), null)).toBe(true);
    expect(asksAnew(of({ buys: "1" }), of({ buys: "2" }))).toBe(false);
    expect(asksAnew(of({ concerns: ["sells"], text: "stop 99.1" }), near)).toBe(false);
    expect(asksAnew(of({ concerns: ["sells"], sells: "3" }), near)).toBe(true);
    const noted = (note: string) => asksAnew({ effects: { ...of().effects, unknown: [note] } }, near);
    expect(["A/b may trade at once: no price", "the effects are unknown"].map(noted)).toEqual([true, false]);
    const lacking = (amount: string) => ({ ...near, warnings: [`The account has only ${amount} USDT.`] });
    expect([near, lacking("12.5")].map((seen) => asksAnew(lacking("9"), seen))).toEqual([true, false]);
  });

  test("names a sale on the button", () => {
    expect(acceptance("Save 2 changes", of({ sells: "3" }))).toBe("Save and sell");
    expect(acceptance("Resume", of({ buys: "3" }))).toBe("Resume and buy");
    expect(acceptance("Save", of({ symbol: "AUSDT.P", sells: "3" }))).toBe("Save and close");
    expect(acceptance("Start with play money", of({ concerns: ["looser_stop"] }))).toBe("Start anyway");
  });
});

test.each([
  ["btc, ETH;wbtc btc/usdt", "BTCUSDT ETHUSDT WBTCUSDT"],
  ["SOL, BTC/EUR", "SOLEUR BTCEUR"],
  ["ETHBTC, SOLBTC", "ETHBTC SOLBTC"],
  ["btc.p, ETHUSDT.P", "BTCUSDT.P ETHUSDT.P"],
])("the list %s has the symbols %s", (text, want) => expect(symbolsOf(text, "USDT").join(" ")).toBe(want));
