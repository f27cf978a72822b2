// The profit over time, in one currency.

import type { EquityPoint } from "../api.gen";

export interface Point {
  /** In seconds. */
  time: number;
  value: number;
}

const maxPoints = 400;

const profitAt = (p: EquityPoint, rates: Record<string, string>) =>
  (Number(p.realized) + Number(p.unrealized)) * Number(rates[p.asset] ?? 0);

const sumOf = (byAsset: Map<string, number>) => [...byAsset.values()].reduce((a, b) => a + b, 0);

/**
 * Adds up the profits of all assets, each at its rate, from a time until now, both in seconds. The last point is total,
 * the present profit. The points are evenly spaced, since the chart draws them so. recorded is sorted by time.
 */
export function curveOf(
  recorded: EquityPoint[],
  rates: Record<string, string>,
  since: number,
  now: number,
  total: number,
): Point[] {
  if (recorded.length === 0) return [];
  const from = Math.max(since, recorded[0]!.time_us / 1e6);
  const step = 60 * Math.max(1, Math.ceil((now - from) / 60 / maxPoints));
  const latest = new Map<string, number>();
  const points: Point[] = [];
  let next = 0;
  // The current minute is left to the last point, or the axis would have its label twice.
  for (let time = Math.ceil(from / step) * step; time + 60 <= now; time += step) {
    for (; next < recorded.length && recorded[next]!.time_us / 1e6 <= time; next++) {
      const p = recorded[next]!;
      latest.set(p.asset, profitAt(p, rates));
    }
    points.push({ time, value: sumOf(latest) });
  }
  return [...points, { time: now, value: total }];
}

/** Is like curveOf, but has only the profit that was made from a time on. total is the profit of that period. */
export function periodCurveOf(
  recorded: EquityPoint[],
  rates: Record<string, string>,
  from: number,
  to: number,
  total: number,
): Point[] {
  const earlier = recorded.filter((p) => p.time_us / 1e6 < from);
  const before = sumOf(new Map(earlier.map((p) => [p.asset, profitAt(p, rates)])));
  return curveOf(recorded, rates, from, to, before + total).map((p) => ({ ...p, value: p.value - before }));
}
