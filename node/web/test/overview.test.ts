import { expect, test } from "vitest";
import { trim } from "../src/decimal";
import { share } from "../src/format";
import { assetSum, atPrice, sumOf, totalOf } from "../src/profit";
import { verdictOf } from "../src/verdict";
import type { AssetOverview, Basket, Issue, Overview, Profit } from "../src/api.gen";

const book = (more: Partial<Profit>): Profit => ({
  symbol: "XRPUSDT", book: "naive", base_asset: "XRP", quote_asset: "USDT", cycles: 0, counted: 0, won: 0, profit: "0", profit_day: "0", profit_week: "0", realized: "0", budget: "100",
  open_positions: 3, holding: 1, buy_orders: 2, buying: "0", held: "0", invested: "0", last_price: null, unrealized: "0", ...more,
});

const asset = (name: string, more: Partial<AssetOverview> = {}) => ({ asset: name, realized: "0", unrealized: "0", day: "0", ...more }) as AssetOverview;

test("books are added up, and symbols without a price are named", () => {
  expect(sumOf([book({ realized: "0.1", unrealized: "-2" }), book({ symbol: "X", realized: "0.2", unrealized: null })]))
    .toMatchObject({ profit: "-1.7", budget: "200", holding: 2, buyOrders: 4, unpriced: ["X"] });
});

test("a basket's budget counts once, and orders by hand count with their cost", () => {
  const baskets = [{ name: "top", quote: "USDT", budget: "1000" }, { name: "new", quote: "USDT", budget: "7" }] as Basket[];
  const members = ["A", "B", "C"].map((symbol) => book({ symbol, book: "top", budget: "500" }));
  expect(sumOf([...members, book({ book: "manual", budget: "0", invested: "30" })], baskets).budget).toBe("1030");
});

test("a newer price changes the unrealized profit", () => {
  expect(atPrice(book({ held: "10", invested: "4", unrealized: null }), "0.5").unrealized).toBe("1.0");
});

test("the profit of today has the prices of the rows", () => {
  expect(assetSum(asset("USDT", { unrealized: "-9", day: "-4" }), [book({ unrealized: "-3" })], [])).toMatchObject({ profit: "-3", day: "2" });
});

test("fees in other assets are valued, or named if they have no price", () => {
  const books = [book({ realized: "40", fees: { BNB: "0.05" }, fees_value: "30" }), book({ fees: { OKB: "1" } }), book({ fees: { OKB: "2" } })];
  expect(assetSum(asset("USDT", { realized: "40", day: "10" }), books, [])).toMatchObject({ profit: "40", day: "10", feesValue: "30", unpricedFees: ["3 OKB"] });
});

test("the total is converted, and names what has no price", () => {
  const books = [book({ realized: "10" }), book({ quote_asset: "BTC", unrealized: "0.001", budget: "0.01" }), book({ quote_asset: "TRY", realized: "99" })];
  const assets = [asset("USDT", { fees: { BNB: "0.01", OKB: "1" } }), asset("BTC"), asset("TRY")].map((a) => assetSum(a, books, []));
  const t = totalOf(assets, "USDT", { BTC: "50000", BNB: "500" });
  expect([t.profit, t.feesValue, t.budget].map(trim)).toEqual(["55", "5", "600"]);
  expect(t).toMatchObject({ without: ["OKB", "TRY"], holding: 3, free: undefined });
});

test.each([["1.25", "100", "+1.25"], ["-1", "3", "−33.33"], ["0.00000001", "1000", "0.00"]])("%s of %s in percent", (part, whole, want) => {
  expect(share(part, whole)).toBe(`${want}\u00a0%`);
});

test("the verdict is green only if nothing is wrong", () => {
  const of = ({ level = "", unprotected = 0, severities = [] as Issue["severity"][], current = true, quorum = true }) => {
    const o = { account: { halt: { level } }, protection: { unprotected }, issues: severities.map((severity) => ({ severity, kind: "k" })) };
    return Object.values(verdictOf(o as unknown as Overview, current, quorum)).join(": ");
  };
  expect(of({})).toBe("good: No problems");
  expect(of({ level: "halt" })).toBe("bad: Trading is halted");
  expect(of({ unprotected: 2, severities: ["warning"] })).toBe("bad: Unprotected positions: 2 · Problems: 1");
  expect(of({ severities: ["critical", "warning"] })).toBe("bad: Problems: 2");
  expect(of({ severities: ["notice"] })).toBe("plain: Notices: 1");
  expect(of({ current: false })).toBe("warn: The current state is not known");
  expect(of({ quorum: false })).toBe("bad: No quorum");
});
