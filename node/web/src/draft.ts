// The settings of a book while the user edits them, and the resulting changes.

import { compare, isDecimal, multiply } from "./decimal";
import { percent } from "./format";
import { exitFields, type Book, type Param, type Strategy } from "./api.gen";

/** A field of the form: a parameter of the strategy, or a setting that all strategies have. */
export interface Field {
  name: string;
  help: string;
  unit: Param["unit"] | "duration";
  default: string;
  initial?: string;
  low?: string;
  high?: string;
}

export const budget: Field = { name: "budget", help: "the most that all positions together may cost, in the quote asset", unit: "number", default: "1000" };

export const exits = exitFields;

const common = [budget, ...exits];

/** The values of the form: the text of each field by name. */
export interface Draft {
  book: string;
  strategy: string;
  common: Record<string, string>;
  params: Record<string, string>;
}

const texts = (fields: Field[], values?: Record<string, unknown>) =>
  Object.fromEntries(fields.map((f) => [f.name, String(values ? (values[f.name] ?? f.default) : (f.initial ?? f.default))]));

/** Returns the draft of a book, or of a new one with the default settings. */
export function draftOf(s: Strategy, b?: Book): Draft {
  return { book: b?.book ?? s.name, strategy: s.name, common: texts(common, b && { ...b }), params: texts(s.params, b && { ...b.params }) };
}

/** Returns all settings of a draft in the form of the API. */
export function settingsOf(d: Draft): Partial<Book> {
  return { strategy: d.strategy, ...d.common, params: d.params };
}

/** Returns the number in a text such as 0.05, 1_000 or, if it may be a fraction, 5%; null if there is none. */
export function numberOf(text: string, fraction = false): string | null {
  const digits = text.replace(/(?<=\d)_(?=\d)/g, "").trim();
  if (fraction && digits.endsWith("%") && isDecimal(digits.slice(0, -1))) return multiply(digits.slice(0, -1), "0.01");
  return isDecimal(digits) ? digits : null;
}

/** Formats the text of a field, with a fraction as a percentage. */
export function shown(f: Field, text: string): string {
  const n = numberOf(text, true);
  return f.unit === "fraction" && n !== null ? percent(n) : text;
}

/** Returns the error in the text of a field, or "" if it is valid. The node reads the text, and does the remaining checks. */
export function faultOf(f: Field, text: string): string {
  if (f.unit === "duration") return /^(0|([\d_.]+ ?[a-z]+ ?)+)$/i.test(text) ? "" : `${f.name} "${text}": want a duration such as 10m, 12h or 3d`;
  const n = numberOf(text, f.unit === "fraction");
  if (n === null) return `${f.name} "${text}": want ${f.unit === "fraction" ? "a percentage such as 1%" : "a number such as 0.01"}`;
  const inRange = (f.low === undefined || compare(n, f.low) >= 0) && (f.high === undefined || compare(n, f.high) <= 0);
  return inRange ? "" : `${f.name} ${shown(f, text)}: want ${shown(f, f.low ?? "")} to ${shown(f, f.high ?? "")}`;
}

/** Returns the errors that prevent a draft from being sent. */
export function faultsOf(s: Strategy, d: Draft): string[] {
  return [...common.map((f) => faultOf(f, d.common[f.name]!)), ...s.params.map((f) => faultOf(f, d.params[f.name]!))].filter(Boolean);
}

/** Returns the differences between a book and its draft, for the API and as text. */
export function changesOf(s: Strategy, b: Book, d: Draft): { trading: Partial<Book>; list: string[] } {
  const before = draftOf(s, b);
  const list: string[] = [];
  const changed = (fields: Field[], old: Record<string, string>, now: Record<string, string>) =>
    fields.flatMap((f) => {
      const [was, text] = [old[f.name]!, now[f.name]!];
      const [a, b] = [numberOf(was), numberOf(text, f.unit === "fraction")];
      if (text === was || (a !== null && b !== null && compare(a, b) === 0)) return [];
      list.push(`${f.name} ${shown(f, was)} → ${shown(f, text)}`);
      return [[f.name, text] as const];
    });
  const trading: Partial<Book> = Object.fromEntries(changed(common, before.common, d.common));
  const params = changed(s.params, before.params, d.params);
  if (params.length > 0) trading.params = Object.fromEntries(params);
  return { trading, list };
}
