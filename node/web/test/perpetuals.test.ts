import { expect, test } from "vitest";
import type { Basket, Book, Order, Position, Profit } from "../src/api.gen";
import { changesOf, draftOf, settingsOf } from "../src/draft";
import { assetsOf } from "../src/format";
import * as portfolio from "../src/portfolio/draft";
import { atPrice, unrealizedAt } from "../src/profit";
import { csvOf, type Row } from "../src/reports/rows";
import { levels } from "../src/symbol/marks";
import { gaugeAt } from "../src/ui/gauge";

test.each(["BTCUSDT.P", "BTC-USDT.P"])("%s has the assets of its spot market", (symbol) => {
  expect(assetsOf(symbol)).toEqual(["BTC", "USDT"]);
});

test("only a perpetual gets the leverage, which can return to 1", () => {
  const [trend, book] = [{ name: "trend", summary: "", params: [] }, { strategy: "trend", leverage: 3 } as Book];
  const draft = draftOf(trend, book);
  expect(settingsOf(draft, "BTCUSDT.P").leverage).toBe(3);
  expect(settingsOf(draft, "BTCUSDT")).not.toHaveProperty("leverage");
  expect(changesOf(trend, book, draftOf(trend))).toEqual({ trading: { leverage: 1 }, list: ["leverage 3× → 1×"] });
});

test("a short's position and book agree at the latest price, although the node valued them at other prices", () => {
  // Short 50 at 100, with a fee of 2.
  const position = { short: true, held: "50", last_price: "101", unrealized: "-52" } as Position;
  const book = { symbol: "BTCUSDT.P", held: "-50", invested: "1002", last_price: "99", unrealized: "48" } as Profit;
  expect([unrealizedAt(position, "90"), atPrice(book, "90").unrealized]).toEqual(["498", "498"]);
  expect(atPrice({ ...book, last_price: null, unrealized: null }, "90").unrealized).toBeNull();
});

test("the chart shows a short's lowest stop and its target", () => {
  const stop = (stop_price: string) =>
    ({ symbol: "BTCUSDT.P", side: "BUY", type: "STOP_LOSS", status: "NEW", stop_price }) as Order;
  const short = { short: true, held: "1", stop_price: "108", target_price: "90" } as Position;
  expect(levels([stop("110"), stop("108")], [short])).toMatchObject([
    { kind: "stop", price: 108, count: 1 },
    { kind: "cover", price: 90 },
  ]);
});

test("a short's gauge moves towards the target when the price falls", () => {
  const at = (price: number) => gaugeAt({ short: true, entry: 100, price, stop: 104, target: 80 });
  expect([104, 102, 90].map(at)).toEqual([0, 0.25, 0.75]);
});

test("a portfolio of perpetuals has negative weights and a leverage, but no rebalancing", () => {
  const draft = { ...portfolio.draftOf(), weights: "BTCUSDT.P=50%, ethusdt.p=-30%", leverage: "2" };
  expect(portfolio.faultsOf(draft)).toEqual({});
  expect(portfolio.changeOf(draft)).toEqual({
    quote: "USDT",
    weights: { "BTCUSDT.P": "0.5", "ETHUSDT.P": "-0.3" },
    trading: { budget: "1000", leverage: 2 },
  });
  expect(portfolio.faultsOf({ ...draft, weights: "BTCUSDT.P=80%, ETHUSDT.P=-30%" }).weights).toMatch("100%");
  expect(portfolio.faultsOf({ ...draft, weights: "ETH=-30%" }).weights).toMatch("Only perpetuals");
  const running = { members: [{ symbol: "ETHUSDT.P", weight: "-0.3" }], book: { leverage: 2 } } as Basket;
  expect(portfolio.draftOf(running)).toMatchObject({ weights: "ETHUSDT.P=-30%", leverage: "2" });
});

test("a report's CSV has a funding column only if there is funding", () => {
  const row = { from_us: 0, to_us: 0 } as Row;
  expect(csvOf([row], "paper")).not.toMatch("funding");
  expect(csvOf([row, { ...row, funding: "-5" }], "paper")).toMatch(/,funding\n.*,paper,0\n.*,paper,-5\n$/);
});
