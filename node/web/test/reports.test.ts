import { expect, test } from "vitest";
import { daysOf, presets } from "../src/reports/rows";

test("presets follow the calendar, also on a Sunday after New Year", () => {
  expect(Object.fromEntries(presets.map((p) => [p, daysOf(p, "2027-01-03")]))).toEqual({
    "This week": ["2026-12-28", ""],
    "Last week": ["2026-12-21", "2026-12-27"],
    "This month": ["2027-01-01", ""],
    "Last month": ["2026-12-01", "2026-12-31"],
    "This year": ["2027-01-01", ""],
    "Last year": ["2026-01-01", "2026-12-31"],
    "All time": ["", ""],
  });
});
