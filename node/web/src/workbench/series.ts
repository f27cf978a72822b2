// The points that the charts of backtests draw.

import type { ChartCandles, ChartEquity } from "../api.gen";
import { places, round } from "../decimal";

/** Returns the index of the candle that contains a time. */
export const indexAt = (c: ChartCandles, us: number) => Math.floor((us - c.from_us) / (c.minutes * 60_000_000));

/** Returns the decimal places of the latest prices, which are those of the tick. */
export function decimalsOf(c: ChartCandles): number {
  return Math.max(0, ...c.close.slice(-200).map((price) => places(round(String(price), price < 0.01 ? 16 : 8))));
}

export interface Curve {
  equity: ChartEquity;
  budget: number;
}

/**
 * Returns the profits of curves in percent of their budgets. The chart puts points at equal distances, so all
 * get the same times, in seconds. A point outside of a curve's period has no value.
 */
export function aligned(curves: (Curve | null)[]): { time: number; value?: number }[][] {
  const [from, to] = [
    Math.min(...curves.map((c) => c?.equity.time_us[0] ?? Infinity)),
    Math.max(...curves.map((c) => c?.equity.time_us.at(-1) ?? 0)),
  ];
  const step = Math.ceil((to - from + 1) / 1000 / 1_000_000) * 1_000_000;
  return curves.map((c) => {
    if (!c?.equity.time_us.length) return [];
    const { time_us: times, value } = c.equity;
    const points = [];
    for (let us = from, i = 0; us < to + step; us += step) {
      while (i + 1 < times.length && times[i + 1]! <= us) i++;
      const within = us >= times[0]! && us < times.at(-1)! + step;
      points.push({ time: us / 1_000_000, ...(within && { value: (value[i]! / c.budget - 1) * 100 }) });
    }
    return points;
  });
}
