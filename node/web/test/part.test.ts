import { expect, test } from "vitest";
import type { Position } from "../src/api.gen";
import { keepAfter } from "../src/part";
import { levels } from "../src/symbol/marks";

test.each([
  ["50%", "0.15"],
  ["0.1", "0.2"],
  ["0.5%", "0.2985"],
  ["1e-20", "0.29999999999999999999"],
  ["99.999999999999999999%", "0.000000000000000000003"],
  ["100%", "0"],
  ["0.30", "0"],
])("a sale of %s of 0.3 keeps %s", (text, keep) => expect(keepAfter("0.3", text)).toBe(keep));

test.each(["", " ", "%", "0", "0%", "-1", "-5%", "0.31", "50", "100.1%", "0,1,0", "half", "5%%", "NaN"])(
  "the quantity '%s' sells nothing",
  (text) => expect(keepAfter("0.3", text)).toBeNull(),
);

test("the chart has a stop that the user has set, also if another is nearer", () => {
  const at = (stop_price: string, user_exits = false) => ({ held: "1", stop_price, user_exits }) as Position;
  expect(levels([], [at("97"), at("95"), at("91", true)]).map((l) => l.price)).toEqual([97, 91]);
});
