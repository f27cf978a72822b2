// Formatting of amounts, percentages, times and durations.

import type { Account, NameProfit } from "./api.gen";
import { group, multiply, places, round, sign, trim } from "./decimal";
import { wallTime } from "./zone";

/** The length of a day in microseconds. */
export const dayUS = 86_400_000_000;

/** What stands in place of a value that does not exist. */
export const nothing = "–";

// These currencies have two decimal places. BTC has eight, and other assets have six.
const cents = new Set(["USDT", "USDC", "BUSD", "FDUSD", "TUSD", "USD", "EUR", "GBP", "TRY", "BRL", "JPY", "DAI"]);

/**
 * Formats an amount of an asset. Its decimal places depend only on the asset. asset is empty if it is not
 * known; amounts below 1 then have four significant digits, but at most eight decimal places.
 */
export function money(amount: string, asset: string): string {
  if (asset === "") {
    let places = 2;
    while (places < 8 && sign(amount) !== 0 && /^-?0\.0*\d{0,3}$/.test(round(amount, places))) places++;
    return group(round(amount, places));
  }
  return group(round(amount, cents.has(asset) ? 2 : asset === "BTC" ? 8 : 6));
}

/** Formats an amount like money, with a plus sign if the result is positive. */
export function gain(amount: string, asset: string): string {
  const text = money(amount, asset);
  return sign(amount) > 0 && /[1-9]/.test(text) ? `+${text}` : text;
}

/** Formats the profit of a sale: at a loss of 6.02. */
export const outcome = (profit: string, asset: string): string =>
  `at a ${sign(profit) < 0 ? "loss" : "profit"} of ${money(profit.replace(/^-/, ""), asset)}`;

/** Formats a price with at least the given number of decimal places. */
export function price(amount: string, atLeast: number): string {
  return group(round(amount, Math.max(atLeast, places(amount))));
}

/** Formats a quantity without rounding it. */
export function quantity(amount: string): string {
  return group(trim(amount));
}

/** Formats a rough amount, such as a budget: without decimal places from 100 on, and otherwise like money. */
export function rough(amount: string, asset: string): string {
  if (Math.abs(Number(amount)) >= 100 || places(amount) === 0) return group(round(amount, 0));
  return cents.has(asset) ? money(amount, asset) : money(amount, asset).replace(/\.?0+$/, "");
}

/** Formats a number with the given decimal places. */
export function fixed(value: number, decimals: number): string {
  return Number.isFinite(value) ? group(round(String(value), decimals)) : nothing;
}

/** Formats a number like fixed, with a plus sign if the result is positive. */
export function signed(value: number, decimals: number): string {
  const text = fixed(value, decimals);
  return value > 0 && /[1-9]/.test(text) ? `+${text}` : text;
}

/** Reports whether prices with that many decimal places need the room of what matters less. */
export function isLong(decimals: number | undefined): boolean {
  return (decimals ?? 0) > 8;
}

/** Formats a volume: 12.35, 18 205, 2.67M. */
export function compact(value: number): string {
  if (value >= 1e12) return `${fixed(value / 1e12, value >= 1e14 ? 0 : 2)}T`;
  if (value >= 1e9) return `${fixed(value / 1e9, 2)}B`;
  if (value >= 1e6) return `${fixed(value / 1e6, 2)}M`;
  return fixed(value, value >= 100 ? 0 : 2);
}

/** Formats a fraction as a percentage, without rounding it: 0.0025 is 0.25%. */
export function percent(fraction: string): string {
  return `${group(trim(multiply(fraction, "100")))}%`;
}

/** Formats a fraction as a percentage with its sign: 0.0125 is +1.25%. */
export function change(fraction: number, decimals = 2): string {
  return Number.isFinite(fraction) ? `${signed(100 * fraction, decimals)}%` : nothing;
}

/** Formats a gain or a loss in percent of a positive amount, with its sign: +1.25%. */
export function share(part: string, whole: string, decimals = 2): string {
  return change(Number(part) / Number(whole), decimals);
}

/** Formats the time of day of a time in microseconds, in the page's time zone: 09:12:05. */
export function clock(us: number): string {
  return wallTime(us / 1000).slice(11);
}

/** Formats the time of day without seconds: 09:12. */
export function minute(us: number): string {
  return clock(us).slice(0, 5);
}

/** Formats a date as the API and date fields have it: 2026-06-15. */
export function day(us: number): string {
  return wallTime(us / 1000).slice(0, 10);
}

const months = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/** Formats a date: 26 Nov. It has its year unless that is the year of now, which is in milliseconds. */
export function date(us: number, now = Date.now()): string {
  const [year = "", month, dayOfMonth] = day(us).split("-");
  const text = `${Number(dayOfMonth)} ${months[Number(month) - 1]}`;
  return day(now * 1000).startsWith(year) ? text : `${text} ${year}`;
}

/** Formats the date and the time of day: 21 Dec 15:00. */
export function moment(us: number, now = Date.now()): string {
  return `${date(us, now)} ${minute(us)}`;
}

/**
 * Formats a time of today as its time of day, and others with their date. us is in microseconds, now in
 * milliseconds.
 */
export function stamp(us: number, now: number): string {
  return day(us) === day(now * 1000) ? minute(us) : moment(us, now);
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

/** Formats an age like span, but without seconds from a minute on: 21 min. */
export function age(seconds: number): string {
  return span(seconds < 60 ? seconds : seconds - (seconds % 60));
}

/** Formats a number with its noun: 1 symbol, 2 symbols. */
export function count(n: number, one: string, many = one + "s"): string {
  return `${n}\u00a0${n === 1 ? one : many}`;
}

/** Makes a sentence of a text of the node. A first word that is a name, such as n1 or stop_loss, keeps its case. */
export function sentence(text: string): string {
  return text.replace(/^[a-z](?=[a-z-]*[ ,])/, (first) => first.toUpperCase()).replace(/[^.!?]$/, "$&.");
}

/** Returns the name of a candle length, such as 5m, 4h or 1d. */
export function lengthName(minutes: number): string {
  if (minutes >= 1440) return `${minutes / 1440}d`;
  return minutes >= 60 ? `${minutes / 60}h` : `${minutes}m`;
}

/** Returns the label of a kind of money. */
export function moneyLabel(kind: Account["money"]): string {
  return { simulated: "Simulated", paper: "Paper", test: "Test money", real: "Real money", "": "No account" }[kind];
}

const quotes = /^(.+?)(FDUSD|USDT|USDC|BUSD|TUSD|USD|EUR|GBP|TRY|BRL|JPY|DAI|BTC|ETH|BNB)$/;

export const isPerpetual = (symbol: string): boolean => symbol.endsWith(".P");

/** Returns a position's direction and leverage, such as "short 3×", or "" for spot. */
export function termsOf(p: { short?: boolean; leverage?: number }, leverage = p.leverage): string {
  return leverage ? `${p.short ? "short" : "long"} ${leverage}×` : "";
}

/** Splits a symbol into its base and quote asset. Without a quote asset, it tries the usual ones. */
export function assetsOf(symbol: string, quote = ""): [base: string, quote: string] {
  if (isPerpetual(symbol)) return assetsOf(symbol.slice(0, -2), quote);
  const hyphen = symbol.indexOf("-");
  if (hyphen > 0) return [symbol.slice(0, hyphen), symbol.slice(hyphen + 1)];
  if (quote !== "" && symbol.endsWith(quote)) return [symbol.slice(0, -quote.length), quote];
  const [, base = symbol, usual = ""] = quotes.exec(symbol) ?? [];
  return [base, usual];
}

/** Returns the results by name as one list, with each name labelled as an entry or an exit. */
export const namesOf = (r: { by_entry_name?: NameProfit[]; by_exit_name?: NameProfit[] }): NameProfit[] => [
  ...(r.by_entry_name ?? []).map((n) => ({ ...n, name: `Entry: ${n.name}` })),
  ...(r.by_exit_name ?? []).map((n) => ({ ...n, name: `Exit: ${n.name}` })),
];
