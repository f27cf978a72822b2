// The warnings and effects in the answers to changes, which the page shows in one place.

import { signal } from "@preact/signals";
import type { DryRun, Effects } from "./api.gen";
import { isPerpetual, sentence } from "./format";

export interface Line {
  /** A note says what the forecast could not find out. */
  kind: "warning" | "effect" | "note";
  text: string;
}

/** The fields of an answer that the user must see. */
export interface Remarks {
  effects?: Effects;
  warnings?: string[];
  settings?: Remarks[];
}

/** Returns each text once, and the warnings first. */
function tidy(lines: Line[]): Line[] {
  const sorted = ["warning", "effect", "note"].flatMap((kind) => lines.filter((l) => l.kind === kind));
  return [...new Map(sorted.map((l) => [l.text, l])).values()];
}

/** Returns the lines of an answer. Nodes repeat effects among the warnings, for earlier clients. */
export function linesOf({ effects, warnings = [], settings }: Remarks): Line[] {
  return tidy([
    ...(effects?.books ?? []).map((b): Line => ({ kind: b.concerns ? "warning" : "effect", text: b.text })),
    ...warnings.map((text): Line => ({ kind: "warning", text })),
    ...(Array.isArray(settings) ? settings.flatMap(linesOf) : []),
    ...(effects?.unknown ?? []).map((text): Line => ({ kind: "note", text: sentence(text) })),
  ]);
}

/** The lines that the user has not dismissed. */
export const unread = signal<Line[]>([]);

/** How long effects are shown if no warning or note comes with them, in milliseconds. */
const readingTime = 15_000;

/** Shows lines above those that are still unread. */
export function report(lines: Line[]): void {
  if (lines.length === 0) return;
  unread.value = tidy([...lines, ...unread.value]);
  if (lines.some((l) => l.kind !== "effect")) return;
  setTimeout(() => {
    unread.value = unread.value.filter((l) => !lines.includes(l));
  }, readingTime);
}

/** Shows a warning of the page until the user dismisses it. */
export const warn = (text: string) => report([{ kind: "warning", text }]);

/** Reports whether a note is about a strategy that the node could not ask. */
const namesBook = (note: string) => note.includes("may trade at once");

/** Returns what a forecast warns of, without the amounts, which follow the price. */
const concernsOf = ({ effects, warnings = [] }: DryRun) => [
  ...effects.books.flatMap((b) => (b.concerns ?? []).map((c) => `${b.symbol}/${b.book} ${c} ${Boolean(b.sells)}`)),
  ...[...warnings, ...(effects.unknown ?? []).filter(namesBook)].map((text) => text.replace(/[\d.]+/g, "")),
];

/** Reports whether a forecast warns of something that the one which the user has seen did not. */
export function warnsAnew(forecast: DryRun, seen: DryRun | null): boolean {
  const known = new Set(seen && concernsOf(seen));
  return concernsOf(forecast).some((c) => !known.has(c));
}

/** Returns the text of the button that accepts a forecast: "Save and sell" or "Save anyway" for "Save 1 change". */
export function acceptance(action: string, { effects }: DryRun): string {
  const [verb] = action.split(" ");
  const selling = effects.books.filter((b) => b.sells);
  if (selling.length === 0) return `${verb} anyway`;
  if (/\b(sell|close)$/i.test(action)) return `${action} now`;
  return `${verb} and ${selling.every((b) => isPerpetual(b.symbol)) ? "close" : "sell"}`;
}
