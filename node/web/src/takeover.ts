// Symbols that have moved to another node, and the history of cluster events.

import type { ClusterEvent, SymbolStatus, Takeover } from "./api.gen";

/** How a symbol came to its node. */
export type Moved = Takeover & { node: string };

/** How long a move is shown, in milliseconds. */
const shownFor = 10 * 60_000;

/** Returns the moves of the last ten minutes by symbol. now is in milliseconds. */
export function recentMoves(active: SymbolStatus[], now: number): Map<string, Moved> {
  return new Map(
    active.flatMap(({ symbol, node, takeover: t }) =>
      t && t.from !== node && now - t.time_us / 1000 < shownFor ? [[symbol, { ...t, node }] as const] : [],
    ),
  );
}

/** Formats the time in which a symbol was not traded. */
export const pauseText = (ms: number) => (ms < 100 ? `${Math.round(ms)}\u00a0ms` : `${(ms / 1000).toFixed(1)}\u00a0s`);

/** Describes a move in a sentence. */
export function moveText(symbol: string, m: Moved): string {
  const pause = m.pause_ms === undefined ? "" : `; it was not traded for ${pauseText(m.pause_ms)}`;
  return `${m.node} took over ${symbol} from ${m.from}${pause}`;
}

/** The maximum number of events to keep. */
const maxEvents = 500;

const key = (e: ClusterEvent) => `${e.time_us} ${e.kind} ${e.node ?? ""} ${e.symbol ?? ""} ${e.text}`;

/** Adds events to the known ones, newest first. Drops duplicates, since the server can repeat events. */
export function mergeEvents(known: ClusterEvent[], more: ClusterEvent[]): ClusterEvent[] {
  const seen = new Set(known.map(key));
  const fresh = more.filter((e) => !seen.has(key(e)));
  if (fresh.length === 0) return known;
  return [...known, ...fresh].sort((a, b) => b.time_us - a.time_us).slice(0, maxEvents);
}
