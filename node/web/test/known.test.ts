import { describe, expect, test } from "vitest";
import { changesOf, draftOf, faultsOf, settingsOf } from "../src/draft";
import { inOrder, note, profitOf, protectionOf, resting, supersedes } from "../src/orders";
import { parseRoute, symbolPath, titleOf } from "../src/route";
import { mergeEvents } from "../src/takeover";
import type { Book, ClusterEvent, Order, Position, Protection, Strategy } from "../src/api.gen";

function order(status: Order["status"], executed: string, more: Partial<Order> = {}): Order {
  return {
    symbol: "XRPUSDT", order_id: 1, client_order_id: "c", order_list_id: -1, side: "BUY", type: "LIMIT", status, price: "0.43", original_quantity: "10",
    executed_quantity: executed, quote_quantity: "0", time: 1, update_time: 1, ...more,
  };
}

function position(more: Partial<Position> = {}): Position {
  return {
    symbol: "XRPUSDT", book: "naive", number: 1, lot: 0, orders: [], bought: "0", cost: "0", sold: "0", income: "0", held: "0", start_time: 1, held_since: 0,
    high: "0", ...more,
  };
}

test("protection of a position", () => {
  const now = 1_570_795_200_000;
  const text = (protection: Protection) => protectionOf(position({ protection }), now);
  expect(protectionOf(position(), now)).toBe("–");
  expect(text({ state: "none", reason: "too little" })).toBe("none (too little)");
  expect(text({ state: "none" })).toBe("–");
  expect(text({ state: "exchange" })).toBe("exchange");
  expect(text({ state: "node", reason: "all 5 stops are in use" })).toBe("node (all 5 stops are in use)");
  expect(text({ state: "unprotected", reason: "no node", since_us: (now - 40_000) * 1000 })).toBe("UNPROTECTED for 40\u00a0s: no node");
});

describe("orders", () => {
  test("are not replaced by older versions", () => {
    const known = new Map<number, Order>();
    expect(note(known, order("NEW", "0"))).toBe(true);
    expect(note(known, order("FILLED", "10"))).toBe(true);
    expect(note(known, order("PARTIALLY_FILLED", "4"))).toBe(false);
    expect(note(known, order("NEW", "0"))).toBe(false);
    expect(known.get(1)?.status).toBe("FILLED");
  });

  test("that have ended do not become open again because of a larger executed quantity", () => {
    expect(supersedes(order("PARTIALLY_FILLED", "5"), order("CANCELED", "4"))).toBe(false);
    expect(supersedes(order("CANCELED", "4"), order("PARTIALLY_FILLED", "4.0"))).toBe(true);
  });

  test("compare their executed quantities as numbers", () => {
    expect(supersedes(order("PARTIALLY_FILLED", "10"), order("PARTIALLY_FILLED", "9.5"))).toBe(true);
  });

  test("are open while they can fill", () => {
    expect(["NEW", "PARTIALLY_FILLED", "PENDING_NEW"].every(resting)).toBe(true);
    expect(["FILLED", "CANCELED", "EXPIRED", "REJECTED", "EXPIRED_IN_MATCH"].some(resting)).toBe(false);
  });
});

describe("positions", () => {
  const held = { bought: "10", held: "10", cost: "4.3" };

  test("have a profit of income minus cost when closed", () => {
    expect(profitOf(position({ ...held, held: "0", income: "4.4" }))).toBe("0.1");
  });

  test("are sorted: open ones first, then the latest", () => {
    const list = inOrder([
      position({ number: 1, end_time: 5 }),
      position({ number: 2, lot: 1 }),
      position({ number: 3, end_time: 9 }),
      position({ number: 4, lot: 0 }),
      position({ number: 5, book: "dca", lot: 7 }),
    ]);
    expect(list.map((p) => p.number)).toEqual([5, 4, 2, 3, 1]);
  });
});

describe("cluster events", () => {
  test("repeated events are listed once, latest first", () => {
    const event = (time_us: number, text: string): ClusterEvent => ({ time_us, kind: "owner", symbol: "A", node: "n1", text });
    const first = mergeEvents([], [event(1, "a"), event(2, "b")]);
    const all = mergeEvents(first, [event(2, "b"), event(3, "c")]);
    expect(all.map((e) => e.text)).toEqual(["c", "b", "a"]);
    expect(mergeEvents(all, [event(1, "a")])).toBe(all);
  });
});

test("URL fragments are parsed into views", () => {
  expect(parseRoute("")).toEqual({ view: "overview" });
  expect(parseRoute("#/")).toEqual({ view: "overview" });
  expect(parseRoute("#/cluster")).toEqual({ view: "cluster" });
  expect(parseRoute(symbolPath("XRP/USDT"))).toEqual({ view: "symbol", symbol: "XRP/USDT" });
  expect(parseRoute("#/strategies/cross@3")).toEqual({ view: "strategy", id: "cross@3" });
  expect(parseRoute("#/backtests/7")).toEqual({ view: "backtest", id: "7" });
  expect(parseRoute("#/events/7").view).toBe("nowhere");
  expect(parseRoute("#/%").view).toBe("nowhere");
  expect(titleOf(parseRoute("#/events"), true)).toBe("Activity");
});

describe("a draft of a book", () => {
  const grid: Strategy = {
    name: "grid", summary: "Buys low",
    params: [
      { name: "levels", help: "number of prices", unit: "count", default: "10", low: "2", high: "100" },
      { name: "width", help: "how far", unit: "fraction", default: "0.1", low: "0.001", high: "0.9" },
    ],
  };
  const book: Book = {
    book: "mine", strategy: "grid", status: "on", budget: "1000", params: { levels: "20" }, stop_loss: "0", trailing_stop: "0", take_profit: "0", max_age: "0s",
    pause: "10m", buy_timeout: "0s",
  };

  test("has the default settings for a new book", () => {
    expect(settingsOf(draftOf(grid))).toMatchObject({ strategy: "grid", budget: "1000", params: { levels: "10", width: "0.1" } });
  });

  test("has a pause only if the user has changed it", () => {
    const fresh = draftOf(grid);
    expect(settingsOf(fresh)).not.toHaveProperty("pause");
    expect(settingsOf({ ...fresh, common: { ...fresh.common, pause: "1h" } }).pause).toBe("1h");
  });

  test("has the initial value of a parameter only for a new book", () => {
    const newer: Strategy = { ...grid, params: [{ name: "gap", help: "how far", unit: "number", default: "0", initial: "1", low: "0", high: "9" }] };
    expect(draftOf(newer).params).toEqual({ gap: "1" });
    expect(draftOf(newer, book).params).toEqual({ gap: "0" });
  });

  test("has no changes if the numbers are equal", () => {
    const d = draftOf(grid, book);
    expect(changesOf(grid, book, { ...d, common: { ...d.common, budget: "1000.00" } })).toEqual({ trading: {}, list: [] });
  });

  test("contains only changed settings", () => {
    const d = draftOf(grid, book);
    const { trading, list } = changesOf(grid, book, { ...d, common: { ...d.common, budget: "2000", max_age: "3d" }, params: { ...d.params, levels: "30" } });
    expect(trading).toEqual({ budget: "2000", max_age: "3d", params: { levels: "30" } });
    expect(list).toEqual(["budget 1000 → 2000", "max age 0s → 3d", "levels 20 → 30"]);
  });

  test("takes percentages and underscores, and shows fractions as percentages", () => {
    const d = draftOf(grid, book);
    const typed = { ...d, common: { ...d.common, budget: "1_000", stop_loss: "5%", take_profit: "0.5", max_age: "2weeks" }, params: { ...d.params, width: "10%" } };
    expect(faultsOf(grid, typed)).toEqual([]);
    const { trading, list } = changesOf(grid, book, typed);
    expect(trading).toEqual({ stop_loss: "5%", take_profit: "0.5", max_age: "2weeks" });
    expect(list[1]).toBe("take-profit 0% → 50%");
    expect(faultsOf(grid, { ...d, common: { ...d.common, budget: "5%" } })).toHaveLength(1);
  });

  test("takes a take-profit table, and shows it in percent", () => {
    const d = draftOf(grid, book);
    const typed = (table: string) => ({ ...d, common: { ...d.common, take_profit_table: table } });
    expect(faultsOf(grid, typed("0m=7%,90m=0.02"))).toEqual([]);
    expect(changesOf(grid, book, typed("0m=7%,90m=0.02"))).toEqual({
      trading: { take_profit_table: "0m=7%,90m=0.02" },
      list: ["take-profit table off → 0m=7%, 90m=2%"],
    });
    for (const wrong of ["7%", "90=2%", "0m=7%,"]) expect(faultsOf(grid, typed(wrong))).toHaveLength(1);
  });

  test("reports values that are out of range or not a number", () => {
    const d = draftOf(grid);
    expect(faultsOf(grid, d)).toEqual([]);
    expect(faultsOf(grid, { ...d, common: { ...d.common, budget: "1,500", pause: "soon" }, params: { levels: "1", width: "0.1" } })).toEqual([
      'budget "1,500": enter a number such as 0.01',
      'pause "soon": enter a duration such as 10m, 12h or 3d',
      "levels 1: enter 2 to 100",
    ]);
  });
});
