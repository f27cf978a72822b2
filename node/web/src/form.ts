// The state of a strategy's form, which is what the user has entered. Each entry is stored with what it belongs to:
//
//   - the budget, the leverage and the exits belong to the form;
//   - a parameter belongs to its strategy, and so does an exit that the strategy refuses, which only an older book can have;
//   - a price belongs to its strategy and its symbol, and one that ends a grid also to its direction.
//
// The draft is computed from the entries for the chosen strategy and symbol, so nothing is reset when the user chooses others.
// The fields, the previews, the backtest and the request all take that draft.

import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Book, Strategy } from "./api.gen";
import { Basis } from "./basis";
import { commonFields, type Draft, differing, ends, type Field, type Rejection, rejectionOf } from "./draft";
import { isDCA, isPerpetualGrid, longGrid, refusedExits, shortGrid } from "./ownparams";

type Texts = Record<string, string>;

/** What a form is about. The symbol of a basket is the list of its symbols. */
export interface Subject {
  strategy: Strategy;
  symbol: string;
  basket?: boolean;
}

export interface Entries {
  /** The texts that all strategies share, by name. */
  shared: Texts;
  /** The other texts, by familyOf their strategy. */
  own: Record<string, Texts>;
}

/** The fields of a draft that the user has entered. */
export type Entered = Pick<Draft, "common" | "params">;

export interface Form {
  draft: Draft;
  /** The draft without the entries. */
  base: Draft;
  entered: Entered;
  /** Enters the fields of a draft that differ from the present one. */
  set: (d: Draft) => void;
  /** Returns fields to their initial values. */
  forget: (fields: Field[]) => void;
}

/** Returns the name that strategies with the same parameters share: the versions of a script, and both directions of dca or a grid. */
export function familyOf({ name }: Strategy): string {
  if (isPerpetualGrid(name)) return longGrid;
  return isDCA(name) ? "dca" : name.split("@")[0]!;
}

const priceKey = (symbol: string, name: string) => `${symbol} ${name}`;
const endKey = (strategy: string, symbol: string, name: string) =>
  `${symbol} ${strategy === shortGrid ? "short " : ""}exit ${name}`;
const refusedKey = (name: string) => `refused exit ${name}`;

/** Returns where the entry of a field is stored. */
function placeOf(f: Field, { strategy, symbol, basket }: Subject): ["shared" | "own", string] {
  if (!commonFields.includes(f)) return ["own", f.unit === "price" ? priceKey(symbol, f.name) : f.name];
  if (ends.includes(f.name)) return ["own", endKey(strategy.name, symbol, f.name)];
  return refusedExits(strategy.name, !basket).includes(f.name) ? ["own", refusedKey(f.name)] : ["shared", f.name];
}

/** Returns the own entries that give a strategy the parameters, the prices and the refused exits of a book in a symbol. */
export function ownEntriesOf(b: Book, symbol: string): Texts {
  // A book does not say which of its parameters are prices, so each is stored in both places.
  const params = Object.entries(b.params ?? {}).flatMap(([name, text]) => [
    [name, text],
    [priceKey(symbol, name), text],
  ]);
  const exits = Object.entries(b).flatMap(([name, text]) => {
    if (ends.includes(name)) return [[endKey(b.strategy, symbol, name), text]];
    return refusedExits(b.strategy, true).includes(name) ? [[refusedKey(name), text]] : [];
  });
  return Object.fromEntries([...params, ...exits]);
}

/**
 * Returns the form of a subject. initial returns the draft that the entries are laid over, which may follow them, as a suggestion
 * does. save gets the changed entries.
 */
export function formOf(
  entries: Entries,
  subject: Subject,
  initial: (entered: Entered) => Draft,
  save: (entries: Entries) => void,
): Form {
  const { strategy } = subject;
  const family = familyOf(strategy);
  const stored = { shared: entries.shared, own: entries.own[family] ?? {} };
  const read = (fields: Field[]): Texts =>
    Object.fromEntries(
      fields.flatMap((f) => {
        const [part, key] = placeOf(f, subject);
        return Object.hasOwn(stored[part], key) ? [[f.name, stored[part][key]!]] : [];
      }),
    );
  const write = (texts: [Field, string | null][]) => {
    const next = { shared: { ...stored.shared }, own: { ...stored.own } };
    for (const [f, text] of texts) {
      const [part, key] = placeOf(f, subject);
      if (text === null) delete next[part][key];
      else next[part][key] = text;
    }
    save({ shared: next.shared, own: { ...entries.own, [family]: next.own } });
  };
  const entered = { common: read(commonFields), params: read(strategy.params) };
  const base = initial(entered);
  const draft = {
    ...base,
    common: { ...base.common, ...entered.common },
    params: { ...base.params, ...entered.params },
  };
  const edits = (fields: Field[], changed: Partial<Texts>) =>
    fields.filter((f) => Object.hasOwn(changed, f.name)).map((f): [Field, string] => [f, changed[f.name]!]);
  return {
    draft,
    base,
    entered,
    set: (d) =>
      write([
        ...edits(commonFields, differing(d.common, draft.common)),
        ...edits(strategy.params, differing(d.params, draft.params)),
      ]),
    forget: (fields) => write(fields.map((f) => [f, null])),
  };
}

/** When a dialog has loaded its settings again, it calls drop with the names of the values that this has changed. */
function useRenewal(values: object, drop: (names: string[]) => void): void {
  const { round } = useContext(Basis);
  const last = useRef({ round, values });
  useLayoutEffect(() => {
    const before = last.current;
    last.current = { round, values };
    if (before.round !== round) drop(Object.keys(differing(values, before.values)));
  });
}

/** Is useState for the other fields of a dialog: it lays the user's entries over the present values. */
export function useEntries<T extends object>(present: T): [T, (entries: Partial<T>) => void] {
  const [entered, setEntered] = useState<Partial<T>>({});
  useRenewal(present, (names) =>
    setEntered(Object.fromEntries(Object.entries(entered).filter(([name]) => !names.includes(name))) as Partial<T>),
  );
  const values = { ...present, ...entered };
  return [values, (entries) => setEntered({ ...entered, ...differing({ ...values, ...entries }, values) })];
}

/** Is formOf for a dialog, which keeps the entries while it is open. Each book that it can change has entries of its own. */
export function useForm(subject: Subject, initial: (entered: Entered) => Draft, book = ""): Form {
  const [all, setAll] = useState<Record<string, Entries>>({});
  const form = formOf(all[book] ?? { shared: {}, own: {} }, subject, initial, (next) =>
    setAll({ ...all, [book]: next }),
  );
  useRenewal({ ...form.base.common, ...form.base.params }, (names) =>
    form.forget([...commonFields, ...subject.strategy.params].filter((f) => names.includes(f.name))),
  );
  return form;
}

/**
 * Keeps what the user has typed, such as "0." on the way to 0.5, for as long as it means the value that the form has. It returns
 * null otherwise, and the field then shows that value.
 */
export function useTyped<T>(means: (typed: T) => boolean): [T | null, (typed: T | null) => void] {
  const [typed, setTyped] = useState<T | null>(null);
  return [typed !== null && means(typed) ? typed : null, setTyped];
}

/** Keeps the node's error about a field until the draft or the other values of the form change. reject takes the error of a request. */
export function useRejection(draft: Draft, others: unknown) {
  const about = JSON.stringify([draft, others]);
  const [last, setLast] = useState<{ about: string; rejected: Rejection } | null>(null);
  useEffect(() => {
    if (last) document.querySelector<HTMLElement>("dialog [aria-invalid=true]")?.focus();
  }, [last]);
  const reject = (e: Error): never => {
    const rejected = rejectionOf(draft, e.message);
    setLast(rejected && { about, rejected });
    throw rejected ? new Error("") : e; // the field shows it
  };
  return { rejected: last?.about === about ? last.rejected : null, reject };
}
