import { expect, test } from "vitest";
import {
  age,
  assetsOf,
  change,
  compact,
  count,
  date,
  day,
  gain,
  lengthName,
  moment,
  money,
  percent,
  price,
  rough,
  share,
  span,
  stamp,
} from "../src/format";

const plain = (text: string) => text.replace(/[\u00a0\u202f]/g, " ");

test("currencies have two decimal places, also for small amounts", () => {
  expect(plain(money("12345.678", "USDT"))).toBe("12 345.68");
  expect(money("0.01234", "USDT")).toBe("0.01");
  expect(money("0", "USDT")).toBe("0.00");
  expect(money("0.05", "USDT")).toBe("0.05");
  expect(money("0.04", "USDT")).toBe("0.04");
});

test("small amounts of an unknown asset have four significant digits", () => {
  expect(plain(money("12345.678", ""))).toBe("12 345.68");
  expect(money("1.5", "")).toBe("1.50");
  expect(money("0.000123456", "")).toBe("0.0001235");
  expect(money("-0.05", "")).toBe("−0.05000");
  expect(money("0", "")).toBe("0.00");
});

test("BTC has eight decimal places, and other assets six", () => {
  expect(money("0.000123456789", "BTC")).toBe("0.00012346");
  expect(money("1.50", "ETH")).toBe("1.500000");
  expect(money("-306.58930401", "ETH")).toBe("−306.589304");
});

test("gains and losses have their signs", () => {
  expect(gain("1.5", "USDT")).toBe("+1.50");
  expect(gain("-1.5", "USDT")).toBe("−1.50");
  for (const tiny of ["0", "0.00001", "-0.004"]) expect(gain(tiny, "USDT")).toBe("0.00");
});

test("prices have a minimum number of decimal places", () => {
  expect(price("0.43", 4)).toBe("0.4300");
  expect(price("0.43183", 4)).toBe("0.43183");
});

test("fractions are formatted as percentages", () => {
  expect(plain(percent("0.0025"))).toBe("0.25%");
});

test.each([
  [0, "0 s"],
  [59.9, "59 s"],
  [60, "1 min"],
  [125, "2 min 5 s"],
  [3600, "1 h"],
  [7384, "2 h 3 min"],
  [90_000, "1 d 1 h"],
  [-3, "0 s"],
])("%f seconds are %s", (seconds, want) => expect(plain(span(seconds))).toBe(want));

test("times of another day are shown with their date", () => {
  const noon = new Date("2026-06-15T12:30:05Z");
  expect(stamp(noon.getTime() * 1000, noon.getTime())).toBe("12:30");
  expect(stamp(noon.getTime() * 1000, noon.getTime() + 86_400_000)).toBe("15 Jun 12:30");
  expect(day(noon.getTime() * 1000)).toBe("2026-06-15");
});

test("timeframes and counts are formatted", () => {
  expect([1, 5, 15, 60, 240, 1440].map(lengthName)).toEqual(["1m", "5m", "15m", "1h", "4h", "1d"]);
  expect(plain(count(1, "symbol"))).toBe("1 symbol");
  expect(plain(count(2, "symbol"))).toBe("2 symbols");
});

test("changes have a real minus, and no sign if they round to zero", () => {
  expect([0.01634, -0.0044, 0.00001, -0.00001, 1e-9].map((f) => change(f))).toEqual([
    "+1.63%",
    "−0.44%",
    "0.00%",
    "0.00%",
    "0.00%",
  ]);
  expect(share("184.06", "2500", 1)).toBe("+7.4%");
  expect(share("1", "0")).toBe("–");
});

test("budgets and volumes are short", () => {
  expect(["2500.40", "20", "0.5"].map((a) => plain(rough(a, "USDT")))).toEqual(["2 500", "20", "0.50"]);
  expect([12.345, 18_205.2, 2_670_000].map((v) => plain(compact(v)))).toEqual(["12.35", "18 205", "2.67M"]);
  expect([2.136e12, 2.0765e17].map((v) => plain(compact(v)))).toEqual(["2.14T", "207 650T"]);
  expect([45, 1290].map((s) => plain(age(s)))).toEqual(["45 s", "21 min"]);
});

test("dates of another year have their year", () => {
  const us = Date.parse("2025-11-06T15:00:00Z") * 1000;
  expect(date(us, Date.parse("2025-12-31"))).toBe("6 Nov");
  expect(moment(us, Date.parse("2026-01-01"))).toBe("6 Nov 2025 15:00");
});

test("symbols are split into their assets", () => {
  expect(["BTCUSDT", "XRPETH", "BTCFDUSD", "ODD"].map((s) => assetsOf(s).join("/"))).toEqual([
    "BTC/USDT",
    "XRP/ETH",
    "BTC/FDUSD",
    "ODD/",
  ]);
  expect(assetsOf("DOTUSD", "USD")).toEqual(["DOT", "USD"]);
  expect(assetsOf("BTC-AED")).toEqual(["BTC", "AED"]);
  expect(assetsOf("PEPE-USDT", "USDT")).toEqual(["PEPE", "USDT"]);
});
