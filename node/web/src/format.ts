// Formatting of amounts, percentages, times and durations.

import type { Account } from "./api.gen";
import { group, multiply, places, round, sign, trim } from "./decimal";
import { wallTime } from "./zone";

/** The length of a day in microseconds. */
export const dayUS = 86_400_000_000;

// These currencies have two decimal places. Other assets have up to eight, like on exchanges.
const cents = new Set(["USDT", "USDC", "BUSD", "FDUSD", "TUSD", "USD", "EUR", "GBP", "TRY", "DAI"]);

/**
 * Formats an amount of an asset. Small amounts have more decimal places. asset is empty if it is not
 * known; amounts below 1 then have four significant digits, but at most eight decimal places.
 */
export function money(amount: string, asset: string): string {
  if (asset === "") {
    let places = 2;
    while (places < 8 && sign(amount) !== 0 && /^-?0\.0*\d{0,3}$/.test(round(amount, places))) places++;
    return group(round(amount, places));
  }
  if (!cents.has(asset)) return group(trim(round(amount, /^-?0*[1-9]/.test(amount) ? 4 : 8)));
  const small = sign(amount) !== 0 && sign(round(amount, 1)) === 0;
  return group(round(amount, small ? 4 : 2));
}

/** Formats an amount like money, with a plus sign if it is positive. */
export function gain(amount: string, asset: string): string {
  const text = money(amount, asset);
  return sign(amount) > 0 ? "+" + text : text;
}

/** Formats a price with at least the given number of decimal places. */
export function price(amount: string, atLeast: number): string {
  return group(round(amount, Math.max(atLeast, places(amount))));
}

/** Formats a quantity without rounding it. */
export function quantity(amount: string): string {
  return group(trim(amount));
}

/** Formats a fraction as a percentage: 0.0025 is 0.25 %. */
export function percent(share: string): string {
  return group(trim(multiply(share, "100"))) + "\u00a0%";
}

/** Formats a gain or a loss in percent of a positive amount, with its sign: +1.25 %. */
export function share(part: string, whole: string): string {
  const rounded = round(String((100 * Number(part)) / Number(whole)), 2);
  return `${sign(rounded) > 0 ? "+" : ""}${group(rounded)}\u00a0%`;
}

/** Formats the time of day of a time in microseconds, in the page's time zone. */
export function clock(us: number): string {
  return wallTime(us / 1000).slice(11);
}

/** Formats the date and the time of day, without seconds. */
export function moment(us: number): string {
  return wallTime(us / 1000).slice(0, 16).replace("T", " ");
}

export function day(us: number): string {
  return wallTime(us / 1000).slice(0, 10);
}

/**
 * Formats a time of today as its time of day, and others with their date. us is in microseconds, now in
 * milliseconds.
 */
export function stamp(us: number, now: number): string {
  return day(us) === day(now * 1000) ? clock(us) : moment(us);
}

/** Formats a duration in its two largest units: 3 d 4 h, 2 min 5 s, 12 s. */
export function span(seconds: number): string {
  const s = Math.max(0, Math.floor(seconds));
  if (s < 60) return `${s}\u00a0s`;
  if (s < 3600) return join(Math.floor(s / 60), "min", s % 60, "s");
  if (s < 86_400) return join(Math.floor(s / 3600), "h", Math.floor((s % 3600) / 60), "min");
  return join(Math.floor(s / 86_400), "d", Math.floor((s % 86_400) / 3600), "h");
}

function join(large: number, unit: string, small: number, smallUnit: string): string {
  const first = `${large}\u00a0${unit}`;
  return small === 0 ? first : `${first} ${small}\u00a0${smallUnit}`;
}

/** Formats a number with its noun: 1 symbol, 2 symbols. */
export function count(n: number, one: string, many = one + "s"): string {
  return `${n}\u00a0${n === 1 ? one : many}`;
}

/** Returns the name of a candle length, such as 5m, 4h or 1d. */
export function lengthName(minutes: number): string {
  if (minutes >= 1440) return `${minutes / 1440}d`;
  return minutes >= 60 ? `${minutes / 60}h` : `${minutes}m`;
}

/** Returns the label of a kind of money. */
export function moneyLabel(kind: Account["money"]): string {
  return { simulated: "SIMULATED", paper: "PAPER", test: "TEST MONEY", real: "REAL MONEY", "": "NO ACCOUNT" }[kind];
}
