// Where the marks and labels of a symbol's chart go, so that none covers another.

import type { Bar, Level, Mark } from "./series";

/** One or more marks of a side, at the bar with an index. price is beyond all bars near it. */
export interface PlacedMark extends Mark {
  index: number;
  price: number;
}

/**
 * Merges the marks of a side that are less than span bars apart. Buys go below the bars within half a span, and sells above
 * them, so these cannot meet either. marks are in chronological order.
 */
export function placeMarks(marks: Mark[], bars: Bar[], span: number): PlacedMark[] {
  const indexes = new Map(bars.map((b, i) => [b.time, i]));
  const reach = span > 1 ? Math.ceil(span / 2) : 0;
  const placed: PlacedMark[] = [];
  for (const m of marks) {
    const index = indexes.get(m.time);
    if (index === undefined) continue;
    const before = placed.findLast((p) => p.side === m.side);
    if (before && index - before.index < span) {
      before.count += m.count;
      continue;
    }
    const near = bars.slice(Math.max(index - reach, 0), index + reach + 1);
    placed.push({ ...m, index, price: m.side === "BUY" ? Math.min(...near.map((b) => b.low)) : Math.max(...near.map((b) => b.high)) });
  }
  return placed;
}

/** The label of one or more levels of a kind. y is its middle. */
export interface Label extends Level {
  y: number;
  /** Where its levels are if they are outside of the chart. */
  beyond: "" | "↑" | "↓";
}

/**
 * Returns labels of a size in pixels that fit a height. Levels of a kind that are close together get one, with the price
 * that the market reaches first. levels are sorted from the top.
 */
export function placeLabels(levels: (Level & { y: number })[], size: number, height: number): Label[] {
  const [top, bottom] = [size / 2, height - size / 2];
  const all = levels.map((l): Label => ({ ...l, y: Math.min(Math.max(l.y, top), bottom), beyond: l.y < 0 ? "↑" : l.y > height ? "↓" : "" }));
  let labels = merge(all, 2 * size);
  for (let reach = 4 * size; labels.length * size > height && reach < 2 * height; reach *= 2) labels = merge(all, reach);
  labels.forEach((l, i) => (l.y = Math.max(l.y, i === 0 ? top : labels[i - 1]!.y + size)));
  labels.reduceRight((limit, l) => (l.y = Math.min(l.y, limit)) - size, bottom);
  return labels;
}

function merge(all: Label[], reach: number): Label[] {
  const groups: Label[][] = [];
  for (const l of all) {
    const group = groups.findLast(([first]) => first!.kind === l.kind && first!.beyond === l.beyond && l.y - first!.y < reach);
    if (group) group.push(l);
    else groups.push([l]);
  }
  return groups
    .map((g) => ({ ...g.at(g[0]!.kind === "target" ? -1 : 0)!, count: g.reduce((n, l) => n + l.count, 0) }))
    .sort((a, b) => b.price - a.price);
}
