import { expect, test } from "vitest";
import type { Book, Order, Position, PositionOrder, Strategy } from "../src/api.gen";
import { placeLabels, thinMarks } from "../src/symbol/layout";
import { levels, marks, rangeWith } from "../src/symbol/marks";
import { orderState, settingsText, stopText } from "../src/symbol/words";

const second = 1_000_000;

const order = (side: "BUY" | "SELL", executed: string, time: number, more: Partial<Order> = {}): Order => ({
  symbol: "X",
  order_id: time,
  client_order_id: "c",
  order_list_id: -1,
  side,
  type: "LIMIT",
  status: "FILLED",
  price: "1",
  original_quantity: "1",
  executed_quantity: executed,
  quote_quantity: executed,
  time,
  update_time: time,
  ...more,
});

const stop = (price: string) =>
  order("SELL", "0", 1, { type: "STOP_LOSS", status: "NEW", price: "0", stop_price: price });

test("open orders at the same price are one level, since the first of them", () => {
  const resting = (price: string, time: number, side: "BUY" | "SELL" = "BUY") =>
    order(side, "0", time, { status: "NEW", price });
  expect(
    levels([resting("0.43", 3), resting("0.5", 4, "SELL"), resting("0.430", 2), order("BUY", "1", 1), stop("0.4")], []),
  ).toEqual([
    { price: 0.5, kind: "target", count: 1, since: 4 },
    { price: 0.43, kind: "buy", count: 2, since: 2 },
    { price: 0.4, kind: "stop", count: 1, since: 1 },
  ]);
});

test("the exits of a position are levels, once if they rest at the exchange, and only the nearest stop", () => {
  const of = (exits: Partial<Position>, ...orders: Order[]) =>
    levels(orders, [{ held: "2", held_since: 1, ...exits } as Position]).map((l) => `${l.kind} ${l.price} ×${l.count}`);
  expect(of({ stop_price: "75", target_price: "200" })).toEqual(["target 200 ×1", "stop 75 ×1"]);
  expect(of({ stop_price: "75" }, stop("75"))).toEqual(["stop 75 ×1"]);
  expect(of({ stop_price: "80" }, stop("75"), stop("60"))).toEqual(["stop 80 ×1"]);
  expect(of({})).toEqual([]);
  expect(of({ stop_price: "75", end_time: 2 })).toEqual([]);
});

test("near levels stay in view, and far ones do not flatten the candles", () => {
  const all = [114, 99, 50].map((price) => ({ price, kind: "buy" as const, count: 1, since: 0 }));
  expect(rangeWith(100, 110, all)).toEqual([99, 114]);
});

test("filled orders are marked at their candle and average price; unfilled ones are not", () => {
  const found = marks(
    [
      order("SELL", "1", 61 * second),
      order("BUY", "0.5", 2 * second, { quote_quantity: "2" }),
      order("BUY", "0", second),
    ],
    1,
  );
  expect(found).toEqual([
    { time: 0, side: "BUY", price: 4 },
    { time: 60, side: "SELL", price: 1 },
  ]);
});

test("of the marks of a side that would cover each other, one is drawn", () => {
  const at = (side: Order["side"], x: number, y: number) => ({ side, x, y });
  const apart = [at("BUY", 0, 0), at("SELL", 0, 0), at("BUY", 7, 0), at("BUY", 0, 7)];
  expect(thinMarks([...apart, at("BUY", 3, 3), at("SELL", 0, 6)], 7)).toEqual(apart);
});

test.each([1, 3, 20, 300])("the labels of %d levels do not overlap, fit the chart and count all", (count) => {
  const kinds = ["buy", "target", "stop"] as const;
  for (const step of [0, 1, 7, 40]) {
    const labels = placeLabels(
      Array.from({ length: count }, (_, i) => ({
        kind: kinds[i % 3]!,
        price: -i,
        count: 1,
        since: 0,
        y: i * step - 20,
      })),
      17,
      240,
    );
    expect(labels.reduce((n, l) => n + l.count, 0)).toBe(count);
    for (const [i, l] of labels.entries()) expect(l.y).toBeGreaterThanOrEqual(i === 0 ? 8.5 : labels[i - 1]!.y + 17);
    expect(labels.at(-1)!.y).toBeLessThanOrEqual(231.5);
  }
});

test("the settings of a strategy are one line", () => {
  const param = (name: string, unit: string, value: string) => ({ name, unit, default: value, low: "0", high: "9" });
  const s = {
    params: [
      param("minutes", "minutes", "60"),
      param("lower", "price", "0"),
      param("profit_target", "fraction", "0.01"),
    ],
  } as Strategy;
  const b = { book: "mine", strategy: "grid" } as Book;
  expect(settingsText({ ...b, params: { minutes: "240" } }, s)).toBe("grid, 4h, profit target 1%");
});

test.each([
  ["0", [], "None", "warn"],
  ["0.05", [], "5%", ""],
  ["0.05", ["exchange"], "5%, at the exchange", ""],
  ["0.05", ["exchange", "node"], "5%, watched by a node", ""],
  ["0.05", ["none"], "5%, not active", "warn"],
  ["0.05", ["node", "unprotected"], "5%, unprotected", "danger"],
])("a stop-loss of %s with the protections %j is %s", (stop_loss, states, text, tone) => {
  const held = states.map((state) => ({ protection: { state } }) as Position);
  expect(stopText({ stop_loss, trailing_stop: "0" } as Book, held)).toEqual({ text, tone });
});

test("an order says what is happening to it", () => {
  const open = order("BUY", "0", 1, { status: "NEW" });
  expect(orderState(open, undefined)).toBe("Open");
  expect(orderState(open, { state: "unknown" } as PositionOrder)).toBe("Being checked");
  expect(orderState(open, { state: "open", canceling: true } as PositionOrder)).toBe("Being cancelled");
  expect(orderState(order("BUY", "1", 1), undefined)).toBe("Filled");
});
