// Where the marks and labels of a symbol's chart go, so that none covers another.

import type { Level, Mark } from "./marks";

/** Returns the marks without those that are less than size pixels from an earlier one of their side. */
export function thinMarks<T extends Pick<Mark, "side"> & { x: number; y: number }>(marks: T[], size: number): T[] {
  const kept: T[] = [];
  for (const m of marks) {
    if (!kept.some((k) => k.side === m.side && Math.abs(k.x - m.x) < size && Math.abs(k.y - m.y) < size)) kept.push(m);
  }
  return kept;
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
  const all = levels.map(
    (l): Label => ({ ...l, y: Math.min(Math.max(l.y, top), bottom), beyond: l.y < 0 ? "↑" : l.y > height ? "↓" : "" }),
  );
  let labels = merge(all, size);
  for (let reach = 2 * size; labels.length * size > height && reach < 2 * height; reach *= 2)
    labels = merge(all, reach);
  // Push them apart downwards, and then back up from the bottom.
  for (const [i, l] of labels.entries()) l.y = Math.max(l.y, (labels[i - 1]?.y ?? -Infinity) + size);
  for (const [i, l] of [...labels.entries()].reverse()) l.y = Math.min(l.y, (labels[i + 1]?.y ?? bottom + size) - size);
  return labels;
}

function merge(all: Label[], reach: number): Label[] {
  const groups: Label[][] = [];
  for (const l of all) {
    const group = groups.findLast(
      ([first]) => first!.kind === l.kind && first!.beyond === l.beyond && l.y - first!.y < reach,
    );
    if (group) group.push(l);
    else groups.push([l]);
  }
  return groups
    .map((g) => ({
      ...g.at(g[0]!.kind === "target" || g[0]!.rising ? -1 : 0)!,
      count: g.reduce((n, l) => n + l.count, 0),
    }))
    .sort((a, b) => b.price - a.price);
}
