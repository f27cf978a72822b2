import { expect, test } from "vitest";
import { availableIn, coinFaults, coinsOf, symbolFor } from "../src/own/coins";

test.each([
  ["nothing is held", "0.5", "0", "0", "0.5"],
  ["a position's coins are in its stop order", "12.5", "100", "100", "12.5"],
  ["a position's coins are not locked", "112.5", "0", "100", "12.5"],
  ["the user's own order locks some", "3", "7", "0", "3"],
  ["the account has less than the positions", "1", "0", "2", "0"],
])("the available coins if %s", (_, free, locked, books, want) => {
  expect(availableIn({ asset: "XRP", free, locked, books })).toBe(want);
});

test("coins get a spot symbol in the usual quote asset, and cash gets none", () => {
  const all = ["BTCUSDT.P", "WBTCUSDT", "BTCEUR", "BTCUSDT", "XRP-ETH", "USDTTRY"].map((symbol) => ({ symbol }));
  const found = ["BTC", "XRP", "USDT", "SOL"].map((asset) => symbolFor(asset, all, "USDT"));
  expect(found).toEqual(["BTCUSDT", "XRP-ETH", undefined, undefined]);
});

test("only a valid quantity and price are sent", () => {
  const entered = (quantity: string, price = "") => ({
    symbol: "BTCUSDT",
    available: "0.5",
    requestID: "",
    quantity,
    price,
  });
  expect(coinsOf(entered("0,05", "60 000"))).toEqual({ quantity: "0.05", price: "60000" });
  expect(coinsOf(entered("0.5"))).toEqual({ quantity: "0.5" });
  for (const bad of ["", "0", "-1", "0.51", "all"]) expect(Object.keys(coinFaults(entered(bad)))).toEqual(["quantity"]);
  for (const bad of ["0", "-5", "60,000"]) expect(coinsOf(entered("0.5", bad))).toBeNull();
});
