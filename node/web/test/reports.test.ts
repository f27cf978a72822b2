import { expect, test } from "vitest";
import type { EquityPoint, PeriodProfit } from "../src/api.gen";
import { periodCurveOf } from "../src/overview/curve";
import { daysOf, presets, totalOf } from "../src/reports/rows";

test("presets follow the calendar, also on a Sunday after New Year", () => {
  expect(Object.fromEntries(presets.map((p) => [p, daysOf(p, "2027-01-03")]))).toEqual({
    Today: ["2027-01-03", ""],
    Yesterday: ["2027-01-02", "2027-01-02"],
    "Last 30 days": ["2026-12-05", ""],
    "This week": ["2026-12-28", ""],
    "Last week": ["2026-12-21", "2026-12-27"],
    "This month": ["2027-01-01", ""],
    "Last month": ["2026-12-01", "2026-12-31"],
    "This year": ["2027-01-01", ""],
    "Last year": ["2026-01-01", "2026-12-31"],
    "All time": ["", ""],
  });
});

test("the curve of a period leaves out earlier profits", () => {
  const point = (minute: number, asset: string, realized: string): EquityPoint => ({
    time_us: minute * 60e6,
    asset,
    realized,
    unrealized: "0",
  });
  const recorded = [point(1, "ETH", "1"), point(2, "USDT", "500"), point(11, "USDT", "503"), point(99, "USDT", "9")];
  const curve = periodCurveOf(recorded, { USDT: "1", ETH: "2000" }, 600, 720, 4);
  expect(curve.map((p) => p.value)).toEqual([0, 3, 4]);
});

test("a total is unknown if a part is, and leaves out assets without a rate", () => {
  const totals = [
    { quote_asset: "USDT", profit: "5" },
    { quote_asset: "ETH", profit: null },
  ] as PeriodProfit[];
  expect(totalOf(totals, { USDT: "1", ETH: "2000" }, "USDT")?.profit).toBeNull();
  expect(totalOf(totals, { USDT: "0.8" }, "EUR")?.profit).toBe("4.0");
  expect(totalOf(totals, { EUR: "1" }, "EUR")).toBeNull();
});
