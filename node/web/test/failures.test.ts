import { expect, test } from "vitest";
import type { Failure, SymbolStatus } from "../src/api.gen";
import { tradingError } from "../src/failures";

const statusWith = (...failures: Failure[]) => ({ failures }) as SymbolStatus;

test("the trading error has only what prevents trading, of a symbol or of one strategy", () => {
  const status = statusWith(
    { book: "grid", purpose: "range", text: "the price is above the range" },
    { book: "dca", purpose: "purchases", text: "order rejected" },
    { book: "dca", purpose: "sales", text: "order rejected" },
  );
  expect(tradingError(status)).toBe("dca: order rejected");
  expect(tradingError(status, "dca")).toBe("order rejected");
  expect(tradingError(status, "grid")).toBeUndefined();
  expect(tradingError(statusWith({ purpose: "restore", text: "it waits" }), "grid")).toBe("it waits");
});
