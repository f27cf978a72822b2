import { expect, test } from "vitest";
import type { Basket, Book } from "../src/api.gen";
import { changeOf, draftOf, faultsOf } from "../src/portfolio/draft";

test("a new portfolio sends what was entered", () => {
  const draft = { ...draftOf(), weights: "btc = 60 %; eth=0.4", symbols: "sol xrp", stop: "10%" };
  expect(faultsOf(draft)).toEqual({});
  const { weights, drift, trading, symbols } = changeOf(draft);
  const { stop_loss } = trading as Book;
  expect([weights?.BTC, weights?.ETH, drift, stop_loss].map(Number)).toEqual([0.6, 0.4, 0.05, 0.1]);
  expect(symbols).toEqual(["SOL", "XRP"]);
});

test("a change leaves out the weights unless they were edited", () => {
  const members = [
    { symbol: "BTCUSDT", weight: "0.5", state: "open" },
    { symbol: "ETHUSDT", weight: "0", state: "ready" },
  ];
  const before = draftOf({ budget: "500", quote: "USDT", book: { stop_loss: "0" }, members } as Basket);
  expect(before.weights).toBe("BTCUSDT=50%");
  expect(changeOf({ ...before, budget: "600" }, before)).toEqual({ trading: { budget: "600" } });
});

test.each([
  { weights: "BTC=60" },
  { weights: "BTC" },
  { weights: "BTC=10%, BTC=20%" },
  { weights: "BTC=60%, ETH=41%" },
  { weights: "" },
  { budget: "0" },
  { drift: "100" },
  { add: "20" },
])("%o is refused", (change) => {
  expect(Object.keys(faultsOf({ ...draftOf(), ...change }))).toEqual(Object.keys(change));
});
