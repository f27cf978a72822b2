import { expect, test } from "vitest";
import { budget, numberOf, textOf } from "../src/draft";

test.each([
  ["12,5", "12.5"],
  ["0,125", "0.125"],
  ["1,2345", "1.2345"],
  ["1234,567", "1234.567"],
])("the decimal comma in %s is sent as a point", (typed, sent) => {
  expect([numberOf(typed), textOf(budget, typed)]).toEqual([sent, sent]);
});

test.each(["1,500", "100,000", "1,000,000", "1.000,5", "1,000.5", "1,2,3"])("%s is refused", (typed) => {
  expect(numberOf(textOf(budget, typed))).toBeNull();
});
