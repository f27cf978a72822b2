// The candles of a chart: the stored ones, and the current one, which is built from shorter candles and
// from trades. Floating-point numbers are precise enough for a chart.

import type { Candle, TickerDay, TradeEvent } from "./api.gen";
import { compare, sum } from "./decimal";

/** The lengths of the candles that the node builds, in minutes. */
export const lengths = [1, 5, 15, 60, 240, 1440] as const;

export interface Bar {
  /** Start in seconds since the Unix epoch. */
  time: number;
  open: number;
  high: number;
  low: number;
  close: number;
  /** In the base asset. */
  volume: number;
}

/** Returns the start of the candle that contains a time, in seconds since the Unix epoch. */
export function startOf(us: number, minutes: number): number {
  const length = minutes * 60;
  return Math.floor(us / 1_000_000 / length) * length;
}

export function barOf(c: Candle): Bar {
  return {
    time: c.start_time / 1_000_000,
    open: Number(c.open),
    high: Number(c.high),
    low: Number(c.low),
    close: Number(c.close),
    volume: Number(c.volume),
  };
}

/**
 * Returns the bars of one length: the stored candles, followed by bars that are built from newer
 * one-minute candles, and from the trades after those. All arguments must be in chronological order.
 */
export function bars(stored: Candle[], ofMinute: Candle[], trades: TradeEvent[], minutes: number): Bar[] {
  const all = stored.map(barOf);
  let end = endOf(all, minutes);
  if (minutes > 1) {
    const rest = ofMinute.map(barOf).filter((b) => b.time >= end);
    for (const b of rest) add(all, b, minutes);
    const last = rest.at(-1);
    if (last) end = last.time + 60;
  }
  for (const t of trades) {
    if (t.trade_time / 1_000_000 >= end) addTrade(all, t, minutes);
  }
  return all;
}

/** Returns the number of candles of a length that a chart has: at least a day. */
export const chartLength = (minutes: number): number => Math.max(1440 / minutes, 500);

/** Reports whether bars are all that a chart needs at a time in milliseconds: enough, without gaps, and up to date. */
export function complete(all: Bar[], minutes: number, now: number): boolean {
  const first = all.at(-chartLength(minutes));
  const last = all.at(-1)?.time ?? 0;
  return first?.time === last - (chartLength(minutes) - 1) * minutes * 60 && last >= startOf(now * 1000, minutes);
}

/** Returns the latest bars of both lists. Either can lack trades of a bar, so it gets the range of both. */
export function union(older: Bar[], newer: Bar[], minutes: number): Bar[] {
  const all = new Map(older.map((b) => [b.time, b]));
  for (const b of newer) {
    const known = all.get(b.time) ?? b;
    all.set(b.time, {
      ...b,
      high: Math.max(b.high, known.high),
      low: Math.min(b.low, known.low),
      volume: Math.max(b.volume, known.volume),
    });
  }
  return [...all.values()].sort((a, b) => a.time - b.time).slice(-chartLength(minutes));
}

function endOf(all: Bar[], minutes: number): number {
  const last = all.at(-1);
  return last ? last.time + minutes * 60 : 0;
}

/** Merges a shorter bar into the newest bar, or appends a new bar if it starts later. Returns that bar. */
function add(all: Bar[], b: Bar, minutes: number): Bar {
  const time = startOf(b.time * 1_000_000, minutes);
  const last = all.at(-1);
  if (last && last.time >= time) {
    last.high = Math.max(last.high, b.high);
    last.low = Math.min(last.low, b.low);
    last.close = b.close;
    last.volume += b.volume;
    return last;
  }
  const bar = { ...b, time };
  all.push(bar);
  return bar;
}

/**
 * Adds a trade to the newest bar, or to a new one if it is later, and returns that bar. Late trades also go
 * to the newest.
 */
export function addTrade(all: Bar[], t: TradeEvent, minutes: number): Bar {
  const p = Number(t.price);
  return add(
    all,
    { time: t.trade_time / 1_000_000, open: p, high: p, low: p, close: p, volume: Number(t.quantity) },
    minutes,
  );
}

/** Replaces the bar built from trades by the finished candle. Returns false if it is older than all bars. */
export function finish(all: Bar[], c: Candle): boolean {
  const bar = barOf(c);
  for (let i = all.length - 1; i >= 0; i--) {
    const at = all[i]!;
    if (at.time === bar.time) {
      all[i] = bar;
      return true;
    }
    if (at.time < bar.time) {
      all.splice(i + 1, 0, bar);
      return true;
    }
  }
  if (all.length > 0) return false;
  all.push(bar);
  return true;
}

/** Returns the figures of the 24 hours that candles cover, oldest first. */
export function dayOf(candles: Candle[]): Omit<TickerDay, "sparkline"> | undefined {
  const [first, last] = [candles[0], candles.at(-1)];
  if (!first || !last) return undefined;
  return {
    open: first.open,
    change: (Number(last.close) / Number(first.open) - 1).toFixed(6),
    high: candles
      .map((c) => c.high)
      .sort(compare)
      .at(-1)!,
    low: candles.map((c) => c.low).sort(compare)[0]!,
    volume: sum(candles.map((c) => c.volume)),
  };
}
