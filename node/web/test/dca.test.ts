import { expect, test } from "vitest";
import { dca as strategy } from "../browser/dca.mjs";
import type { Book, Order, Position } from "../src/api.gen";
import { changesOf, draftOf, faultsOf, settingsOf, withParams } from "../src/draft";
import { timeframeOf } from "../src/ownparams";
import { amountsOf, withAmounts } from "../src/start/amounts";
import { canTrade, proposed, resumption } from "../src/start/plan";
import { placeLabels } from "../src/symbol/layout";
import { levels } from "../src/symbol/marks";
import { settingsText } from "../src/symbol/words";

const fresh = draftOf(strategy);
const book = (more: Partial<Book>) => ({ book: "dca", strategy: "dca", budget: "1000", ...more }) as Book;
const edit = (b: Book, params: Record<string, string>) =>
  changesOf(strategy, b, withParams(draftOf(strategy, b), params));

test("a new book gets only the basic parameters, unless it uses the others", () => {
  const basic = ["safety_orders", "deviation", "step_scale", "volume_scale", "profit_target"];
  const sent = (params: Record<string, string>) => Object.keys(settingsOf(withParams(fresh, params)).params!);
  expect(sent({})).toEqual(basic);
  expect(sent({ trail: "0%", first_scale: "1.0", rsi_period: "7" })).toEqual(basic);
  expect(sent({ trail: "0.2%" })).toEqual([...basic, "trail"]);
  expect(sent({ rsi_below: "30" })).toEqual([...basic, "rsi_below", "rsi_period", "rsi_minutes"]);
  const replaced = changesOf(strategy, book({ strategy: "trend" }), fresh).trading.params as object;
  expect(Object.keys(replaced)).toEqual(basic);
});

test("switching an option off removes its parameters from the book", () => {
  const b = book({ params: { trail: "0.002", first_scale: "2", rsi_below: "30", rsi_period: "7" } });
  expect(edit(b, { trail: "0" })).toEqual({
    trading: { params: { trail: null } },
    list: ["trailing distance 0.2% → 0%"],
  });
  expect(edit(b, { first_scale: "1" }).trading).toEqual({ params: { first_scale: null } });
  expect(edit(b, { rsi_below: "0", rsi_period: "14" }).trading).toEqual({
    params: { rsi_below: null, rsi_period: null },
  });
  expect(edit(book({}), { trail: "0%", profit_target: "2%" }).trading).toEqual({ params: { profit_target: "2%" } });
});

test("a summary has only the parameters that are in use", () => {
  const usual = "safety orders 5, deviation 1%, step scale 1.5, volume scale 1.5, take-profit 1%";
  expect(settingsText(book({}), strategy)).toBe(usual);
  expect(settingsText(book({ params: { trail: "0.002", rsi_below: "30", rsi_minutes: "5" } }), strategy)).toBe(
    `${usual}, trailing distance 0.2%, RSI below 30, RSI period 14, RSI timeframe 5m`,
  );
});

test("the amounts of the orders give the budget, and the budget gives them", () => {
  expect(amountsOf(fresh, 1)).toEqual({ first: "70.48", safety: "70.48" }); // as in the manual
  const preset = withParams(fresh, { safety_orders: "25", volume_scale: "1.05" });
  let sum = 20;
  for (let i = 0; i < 25; i++) sum += 40 * 1.05 ** i;
  for (const slots of [1, 3]) {
    const d = withAmounts(preset, { first: "20", safety: "40,0" }, slots);
    expect(d.params.first_scale).toBe("0.5");
    expect(Number(d.common.budget) - slots * sum).toBeGreaterThanOrEqual(0);
    expect(Number(d.common.budget) - slots * sum).toBeLessThan(0.01);
    expect(amountsOf(d, slots)).toEqual({ first: "20", safety: "40" });
  }
  const even = withParams(fresh, { volume_scale: "1" });
  expect(withAmounts(even, { first: "0.001", safety: "0.002" }, 1).common.budget).toBe("0.011");
});

test.each(["", "0", "-5", "x", "1,500", "9999"])(
  "a first purchase of %j beside a safety order of 10 cannot be sent",
  (first) => {
    expect(faultsOf(strategy, withAmounts(fresh, { first, safety: "10" }, 1))).toHaveLength(1);
  },
);

test("with an RSI, dca needs its candles, and waits for a signal after a stop", () => {
  const waiting = withParams(fresh, { rsi_below: "30", rsi_minutes: "5" });
  expect([fresh, waiting].map((d) => timeframeOf("dca", d.params))).toEqual([undefined, 5]);
  expect(resumption(waiting)).toContain("at the next signal");
});

test("dca-short is offered only for perpetuals, where neither direction is proposed", () => {
  const long = { ...strategy, perpetuals: true };
  const short = { ...long, name: "dca-short", only_perpetuals: true };
  const all = [long, short, { ...long, name: "trend" }];
  const offered = (symbol: string) => all.filter((s) => canTrade(s, symbol)).map((s) => s.name);
  expect(offered("BTCUSDT")).toEqual(["dca", "trend"]);
  expect(offered("BTCUSDT.P")).toEqual(["dca", "dca-short", "trend"]);
  expect([proposed(all, []).name, proposed(all, [], true).name]).toEqual(["dca", "trend"]);
});

test("the chart of a short has its watched orders, and its resting exit once", () => {
  const exit = { symbol: "BTCUSDT.P", side: "BUY", type: "LIMIT", status: "NEW", price: "99", time: 1 } as Order;
  const watched_orders = [{ number: 1, price: "101" }];
  const short = { short: true, held: "1", held_since: 1, stop_price: "116", target_price: "99", watched_orders };
  const shown = levels([exit], [short as Position]).map((l) => `${l.kind} ${l.price} ×${l.count}`);
  expect(shown).toEqual(["stop 116 ×1", "add 101 ×1", "cover 99 ×1"]);
  const two = levels([], [{ ...short, watched_orders: [...watched_orders, { number: 2, price: "103" }] } as Position]);
  const labels = placeLabels(
    two.map((l) => ({ ...l, y: -5 })),
    20,
    300,
  );
  expect(labels.find((l) => l.kind === "add")).toMatchObject({ price: 101, count: 2 });
});
