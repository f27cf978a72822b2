// The warnings and effects in the answers to changes, which the page shows in one place.

import { signal } from "@preact/signals";
import { type DryRun, type Effect, type Effects, type Position, phrases } from "./api.gen";
import { assetsOf, isPerpetual, outcome, sentence } from "./format";
import { positionName, reword } from "./wording";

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

/** Identifies a message without its amounts, which follow the price. */
const gist = (text: string) => text.replace(/[\d.]+/g, "");

const concernsOf = (b: Effect) => (b.concerns ?? []).map((c) => `${b.symbol}/${b.book} ${c} ${Boolean(b.sells)}`);

/** Returns the text of an effect, with the profit of its sale after the sale's value. */
const textOf = ({ text, profit, symbol }: Effect) =>
  reword(profit ? text.replace(")", `, ${outcome(profit, assetsOf(symbol)[1])})`) : text);

/** Returns the lines of an answer. What the user has accepted in a forecast is no warning any more. */
export function linesOf({ effects, warnings = [], settings }: Remarks, accepted: DryRun | null = null): Line[] {
  const { books = [], unknown = [] } = effects ?? {};
  const known = new Set(accepted && [...questionsOf(accepted), ...(accepted.effects.unknown ?? []).map(gist)]);
  const isNew = (text: string) => !known.has(gist(text));
  const others = [...warnings, ...(Array.isArray(settings) ? settings.flatMap((s) => s.warnings ?? []) : [])];
  return tidy([
    ...books.map(
      (b): Line => ({ kind: concernsOf(b).every((c) => known.has(c)) ? "effect" : "warning", text: textOf(b) }),
    ),
    ...others.filter(isNew).map((text): Line => ({ kind: "warning", text: reword(text) })),
    ...unknown.filter(isNew).map((text): Line => ({ kind: "note", text: reword(sentence(text)) })),
  ]);
}

/** Returns the lines of an answer about a position, with its name. The form of a part has said that it buys nothing more. */
export function positionLines(p: Position): Line[] {
  const warnings = p.warnings?.filter((text) => !text.startsWith(phrases.buysNothingMore)) ?? [];
  return linesOf({ ...p, warnings: warnings.map((text) => `${positionName(p)}: ${text}`) });
}

/** The lines that the user has not dismissed. */
export const unread = signal<Line[]>([]);

/** How long effects are shown, in milliseconds. Warnings and notes stay. */
const readingTime = 15_000;

/** Shows lines above those that are still unread. */
export function report(lines: Line[]): void {
  if (lines.length === 0) return;
  unread.value = tidy([...lines, ...unread.value]);
  setTimeout(() => {
    unread.value = unread.value.filter((l) => l.kind !== "effect" || !lines.includes(l));
  }, readingTime);
}

/** Shows a warning of the page until the user dismisses it. */
export const warn = (text: string) => report([{ kind: "warning", text }]);

/** Reports whether a note is about a strategy that the node could not ask. */
const namesBook = (note: string) => note.includes(phrases.mayTradeAtOnce);

/** Returns what the user must accept in a forecast: its warnings and its purchases. */
const questionsOf = ({ effects, warnings = [] }: DryRun) => [
  ...effects.books.flatMap(concernsOf),
  ...(effects.books.some((b) => b.buys) ? ["buys"] : []),
  ...[...warnings, ...(effects.unknown ?? []).filter(namesBook)].map(gist),
];

/** Reports whether the user must accept a forecast: it is the first and incomplete, or has more than the one that was seen. */
export function asksAnew(forecast: DryRun, seen: DryRun | null): boolean {
  if (!seen && forecast.effects.unknown?.length) return true;
  const known = new Set(seen && questionsOf(seen));
  return questionsOf(forecast).some((c) => !known.has(c));
}

/** Returns the text of the button that accepts a forecast: "Save and sell" or "Save anyway" for "Save 1 change". */
export function acceptance(action: string, { effects }: DryRun): string {
  const [verb] = action.split(" ");
  const selling = effects.books.filter((b) => b.sells);
  const buying = effects.books.filter((b) => b.buys);
  if (selling.length + buying.length === 0) return `${verb} anyway`;
  if (selling.length === 0) return `${verb} and ${buying.every((b) => isPerpetual(b.symbol)) ? "open" : "buy"}`;
  if (/\b(sell|close)$/i.test(action)) return `${action} now`;
  return `${verb} and ${selling.every((b) => isPerpetual(b.symbol)) ? "close" : "sell"}`;
}
