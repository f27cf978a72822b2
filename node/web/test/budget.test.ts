import { expect, test } from "vitest";
import type { Limits } from "../src/api.gen";
import { fittingBudget } from "../src/draft";
import { draftOf } from "../src/portfolio/draft";

const limits = (budget: string, symbol_budget: string) =>
  ({ assets: { USDT: { budget, symbol_budget } } }) as unknown as Limits;

test("a default budget is never above the risk limits", () => {
  expect(fittingBudget(undefined, "USDT")).toBe("1000");
  expect(fittingBudget(limits("5000", "0"), "USDT")).toBe("1000");
  expect(fittingBudget(limits("300", "0"), "BTC")).toBe("1000");
  expect(fittingBudget(limits("300", "100"), "USDT")).toBe("100");
  expect(fittingBudget(limits("300", "100"), "USDT", 1 / 2)).toBe("200");
  expect(draftOf(undefined, limits("300", "0")).budget).toBe("300");
});
