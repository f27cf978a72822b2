// The range, levels and stop price that the form suggests for a grid, and the settings with which its backtest is a fair one.

import type { Candle } from "../api.gen";
import { group, trim } from "../decimal";
import { type Draft, numberOf, withParams } from "../draft";
import { count } from "../format";
import { isPerpetualGrid, shortGrid } from "../ownparams";

/** The length of the candles, in minutes. */
export const candleMinutes = 240;

/** The number of candles that a range is taken from, which are 30 days. */
export const rangeCandles = 180;

/** The texts of the fields that have a suggestion. */
export type Values = Record<"lower" | "upper" | "levels" | "buy_above" | "stop_price", string>;

export const withValues = (d: Draft, { stop_price, buy_above, ...params }: Values): Draft => ({
  ...withParams(d, isPerpetualGrid(d.strategy) ? params : { ...params, buy_above }),
  common: { ...d.common, stop_price },
});

/** Returns the number in a field, or 0. */
export const amountIn = (text = "") => Number(numberOf(text));

/** Returns a price with four significant digits, or "0" if it is not positive. */
function priceText(price: number, round = Math.round): string {
  if (!(price > 0 && Number.isFinite(price))) return "0";
  const exponent = Math.floor(Math.log10(price)) - 3;
  return trim(`${round(Number((price / 10 ** exponent).toFixed(6)))}e${exponent}`);
}

const rangeOf = (candles: Candle[]) => ({
  lower: priceText(Math.min(...candles.map((c) => Number(c.low))), Math.floor),
  upper: priceText(Math.max(...candles.map((c) => Number(c.high))), Math.ceil),
});

/** Returns the number of days that candles cover, as text. */
export const daysOf = (candles: Candle[]) => count(Math.ceil((candles.length * candleMinutes) / 1440), "day");

/** Returns how many levels a budget suffices for. In dollars or euros, an order of 10 is above the exchanges' minimum. */
export const affordableLevels = (budget: string | undefined, quote: string) =>
  (/USD|EUR/.test(quote) && Math.floor(amountIn(budget) / 10)) || 100;

const levelsText = (levels: number, most: number) => String(Math.max(2, Math.min(Math.round(levels), most, 100)));

/** Returns the price 5% beyond the end of a range at which a grid loses. */
export const stopBeyond = ({ lower, upper }: Partial<Values>, short: boolean) =>
  priceText(short ? 1.05 * amountIn(upper) : 0.95 * amountIn(lower));

/**
 * Completes the values that the user has typed: the low and the high of the latest candles, levels about 1% apart but at most
 * mostLevels, and a stop price 5% below the range, or above it for a short grid.
 */
export function suggest(candles: Candle[], own: Partial<Values>, mostLevels: number, short = false): Values {
  const range = { ...rangeOf(candles.slice(-rangeCandles)), ...own };
  const [lower, upper] = [amountIn(range.lower), amountIn(range.upper)];
  const levels = lower > 0 && upper > lower ? Math.log(upper / lower) / Math.log(1.01) : 10;
  return {
    levels: levelsText(levels, mostLevels),
    buy_above: "1",
    stop_price: stopBeyond(range, short),
    ...range,
  };
}

/** The settings of a form's backtest where they differ from the draft, with its start, and a heading and a note that say so. */
export interface Tested {
  draft: Draft;
  from_us: number;
  heading: string;
  note: string;
}

/**
 * Returns the backtest of a grid with a given range, or null without enough candles. A range that is fitted to the tested prices
 * never breaks. So a suggested one is taken from the candles before them, and another one keeps its distance from the price.
 */
export function fairTest(d: Draft, candles: Candle[], suggested: boolean, mostLevels = 100): Tested | null {
  const length = Math.min(rangeCandles, Math.floor(candles.length / 2));
  const [lower, upper] = [amountIn(d.params.lower), amountIn(d.params.upper)];
  if (length < 6 || !(lower > 0 && upper > lower)) return null;
  const [earlier, first] = [candles.slice(0, -length).slice(-rangeCandles), candles.at(-length)!];
  const scale = Number(first.open) / Number(candles.at(-1)!.close);
  const range = suggested ? rangeOf(earlier) : { lower: priceText(lower * scale), upper: priceText(upper * scale) };
  const [below, above] = [Number(range.lower) / lower, Number(range.upper) / upper];
  const short = d.strategy === shortGrid;
  const stop_price = priceText(amountIn(d.common.stop_price) * (short ? above : below));
  const take_profit_price = priceText(amountIn(d.common.take_profit_price) * (short ? below : above));
  const suggestedLevels = suggested && d.params.levels === suggest(candles, {}, mostLevels).levels;
  const levels = suggestedLevels ? suggest(earlier, {}, mostLevels).levels : d.params.levels!;
  const params = { ...d.params, ...range, levels };
  return {
    draft: { ...d, params, common: { ...d.common, stop_price, take_profit_price } },
    from_us: first.start_time,
    heading: `Tested with ${group(range.lower)} to ${group(range.upper)}`,
    note: suggested
      ? `That is the range of the ${daysOf(earlier)} before the test, with ${levels} levels. A range that is fitted to the tested prices never breaks.`
      : "That is your range, moved with the price to the start of the test.",
  };
}
