import { expect, test } from "vitest";
import { exits, type Field } from "../src/draft";
import { defaultRange, grid, valuesOf } from "../src/workbench/searchplan";
import type { SearchTrial } from "../src/api.gen";

const field = (unit: Field["unit"], low: string, high: string): Field => ({ name: "x", help: "", unit, default: low, low, high });
const usual = (f: Field, present: string) => String(valuesOf(f, defaultRange(f, present)));

test("the usual values are around the present one, within the limits", () => {
  expect(usual(field("count", "2", "200"), "12")).toBe("6,8,10,12,14,16,18,20,22,24");
  expect(usual(field("count", "1", "4"), "3")).toBe("2,3,4");
  expect(usual(field("fraction", "0.001", "0.5"), "2%")).toBe("0.01,0.0133,0.0167,0.02,0.0233,0.0267,0.03,0.0333,0.0367,0.04");
  expect(usual(field("number", "-5", "5"), "-1.2")).toBe("-2.4,-2.2,-2,-1.8,-1.6,-1.4,-1.2,-1,-0.8,-0.6");
  expect(usual(exits[0]!, "0")).toBe("0.01,0.02,0.03,0.04,0.05,0.06,0.07,0.08,0.09,0.1");
  expect(usual(field("minutes", "5", "240"), "60")).toBe("5,15,60,240");
  expect(usual(field("price", "0", "1000"), "0.000000004")).toMatch(/^0.000000002,0.00000000267,.*,0.000000008$/);
});

test("a wrong range is explained", () => {
  const f = field("count", "2", "200");
  expect(valuesOf(f, { low: "1", high: "9", steps: "3" })).toBe("x 1: enter 2 to 200");
  expect(valuesOf(f, { low: "9", high: "9", steps: "3" })).toBe("x: the start must be below the end");
  expect(valuesOf(f, { low: "2", high: "9", steps: "21" })).toBe("x: enter 2 to 20 steps");
});

test("a cell has the best trial with its two values", () => {
  const trials = ["1 1 best", "1 1 worse", "2 2 only"].map((text) => {
    const [a, b, c] = text.split(" ");
    return { values: { a, b, c } } as unknown as SearchTrial;
  });
  const [a, b] = [{ name: "a", values: ["1", "2"] }, { name: "b", values: ["1", "2"] }];
  const names = (cells: (SearchTrial | undefined)[][]) => cells.map((row) => row.map((t) => t?.values["c"]));
  expect(names(grid(trials, a, b))).toEqual([["best", undefined], [undefined, "only"]]);
  expect(names(grid(trials, a))).toEqual([["best", "only"]]);
});
