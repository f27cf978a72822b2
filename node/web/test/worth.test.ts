import { expect, test } from "vitest";
import type { Position } from "../src/api.gen";
import { investedIn } from "../src/orders";
import { accountValue, manualShares, saleOf } from "../src/profit";

// It has sold 2 at 100 with a margin of 50 and a fee of 0.2, from an account of 1,000. The price is now 90.
const short = {
  symbol: "SOLUSDT.P",
  short: true,
  leverage: 4,
  held: "2",
  notional: "200",
  position_value: "180",
  unrealized: "19.8",
  last_price: "90",
} as Position;

test("the account's value has a short's margin and gain, and names the coins without a price", () => {
  const balances = [
    { asset: "USDT", free: "949.8", locked: "0", margin: "50", books: "0" },
    { asset: "OLD", free: "5", locked: "0", books: "0" },
  ];
  expect(accountValue(balances, [short], { USDT: "1" })).toEqual({ value: "1019.8", without: ["OLD"] });
});

test("closing half of a short pays both fees", () => {
  expect(
    Number(
      saleOf(
        [short],
        () => "80",
        () => 0.5,
        0.001,
      )?.profit,
    ),
  ).toBeCloseTo(100 - 80 - 0.1 - 0.08, 8);
});

test("coins that were sold before a purchase do not count for the cost of the others", () => {
  // It has bought 2 at 100, sold 1, and bought 1 at 50.
  const p = { cost: "250", held: "2", sold: "1", disposed: { bought: "1", cost: "100", sold: "1" } } as Position;
  expect(investedIn(p)).toBe(150);
});

test("a manual sale takes the free coins of the first positions", () => {
  const sale = { side: "SELL", state: "open", original_quantity: "6", executed_quantity: "2" };
  const positions = [
    { lot: 2, held: "10", orders: [] },
    { lot: 1, held: "10", orders: [{ ...sale, leg: 101 }] },
    { lot: 0, held: "10", orders: [{ ...sale, leg: 0 }] },
  ] as unknown as Position[];
  expect(positions.map(manualShares(positions, 15))).toEqual([0, 0.9, 0.6]);
});
