// How the workbench names things and formats numbers.

import type { ClosedPosition, Coverage } from "../api.gen";
import { group } from "../decimal";
import { budget, exits, fieldIn, labelOf, leverage, numberOf, reinvest, shown } from "../draft";
import { date, fixed, lengthName, nothing, percent } from "../format";
import { labelIn, nameIn } from "../ownparams";
import { slippage } from "./saved";

const significant = (maximumSignificantDigits: number) =>
  new Intl.NumberFormat("en-US", { maximumSignificantDigits, useGrouping: false });
const [two, four, seven] = [significant(2), significant(4), significant(7)];

/** Formats a price with the tick's decimal places, or with up to seven digits if they are not known. */
export function priceText(value: number | string, decimals?: number): string {
  return decimals === undefined ? group(seven.format(Number(value))) : fixed(Number(value), decimals);
}

/** Formats the value of an indicator that is no price. */
export const valueText = (value: number) => (Math.abs(value) >= 1000 ? fixed(value, 0) : group(four.format(value)));

export const whole = (n: number) => fixed(n, 0);

export const ratio = (value: string | null | undefined) => (value ? fixed(Number(value), 2) : nothing);

/** Returns the decimal places for a fraction in percent: one, or two below 1%. */
export const placesFor = (fraction: number) => (Math.abs(fraction) < 0.01 ? 2 : 1);

/** Formats a fraction as a percentage without a sign. */
export const part = (fraction: number) => `${fixed(100 * fraction, placesFor(fraction))}%`;

/** Formats the slippage at which a profit is gone. */
export const breakEven = (fraction: string) =>
  Number(fraction) > 1 ? "more than 100%" : `about ${two.format(100 * Number(fraction))}%`;

/** Formats the part of the period that has trades. It is cut after two places, so that it is never rounded up to 100%. */
export const covered = (c: Coverage) => percent(c.share.slice(0, "0.9999".length));

export const periodText = (from: number, to: number) =>
  date(from) === date(to) ? date(from) : `${date(from)} – ${date(to)}`;

/** Returns the name of a kind of history: candles of a length, or trades for 0. */
export const kindName = (minutes = 0) => (minutes === 0 ? "trades" : `${lengthName(minutes)} candles`);

/** What has closed a position. */
export const reasons: Record<ClosedPosition["reason"], string> = {
  strategy: "Strategy",
  stop_loss: "Stop-loss",
  trailing_stop: "Trailing stop",
  take_profit: "Take-profit",
  max_age: "Max age",
  manual: "Manual",
  signal: "Signal",
  halt: "Halt",
  liquidation: "Liquidation",
  exchange: "Exchange",
  elsewhere: "Sold elsewhere",
};

const fieldOf = (name: string) => [budget, reinvest, leverage, ...exits, slippage].find((f) => f.name === name);

/** Returns the label of a setting, of which only the name is known. A parameter has the name that its script uses. */
export function settingName(name: string, strategy: string): string {
  const f = fieldOf(name);
  return labelIn(strategy, name) ?? (f ? labelOf(f) : name === "minutes" ? "timeframe" : name);
}

/** Formats the value of a setting, of which only the name is known. */
export function settingValue(name: string, text: string, strategy: string): string {
  const own = nameIn(strategy, name) !== undefined;
  if (own && ["profit_target", "trail", "deviation"].includes(name)) return percent(numberOf(text, true) ?? "0");
  if (own && name === "rsi_minutes") return lengthName(Number(text));
  if (own && name === "rsi_below")
    return shown(fieldIn(strategy, { name, help: "", unit: "number", default: "0" }), text);
  const f = fieldOf(name);
  return f ? shown(f, text) : name === "minutes" ? lengthName(Number(text)) : text;
}

/** Returns a setting as a part of a list: stop-loss 5%. */
export const settingText = (name: string, text: string, strategy: string) =>
  `${nameIn(strategy, name) ?? settingName(name, strategy).toLowerCase()} ${settingValue(name, text, strategy)}`;
