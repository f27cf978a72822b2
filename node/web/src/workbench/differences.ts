// Compares the settings of several backtests.

import type { Book } from "../api.gen";
import { settingText } from "./words";

const ignored = new Set(["book", "strategy", "status", "reason", "params", "script_exits", "reinvest_from"]);

/** Returns, for each book, the settings that are not the same in all books, such as "levels 20". */
export function differences(books: Book[]): string[][] {
  const all = books.map((b) => {
    const settings = { ...b, reinvest: b.reinvest ? "1" : "0" };
    const exits = Object.entries(settings).filter(([name]) => !ignored.has(name)) as [string, string][];
    return new Map([...Object.entries(b.params ?? {}), ...exits]);
  });
  const names = new Set(all.flatMap((settings) => [...settings.keys()]));
  const different = [...names].filter((name) => new Set(all.map((settings) => settings.get(name))).size > 1);
  return all.map((settings, i) =>
    different
      .filter((name) => settings.has(name))
      .map((name) => settingText(name, settings.get(name)!, books[i]!.strategy)),
  );
}

/**
 * Returns unique names. Equal names are extended by the first kind of detail in which they differ, or else by a
 * number. Each kind of detail has one text for each name.
 */
export function distinct(names: string[], ...details: string[][]): string[] {
  return names.map((name, i) => {
    const equal = names.flatMap((other, j) => (other === name ? [j] : []));
    if (equal.length === 1) return name;
    const detail = details.find((texts) => new Set(equal.map((j) => texts[j])).size === equal.length);
    return `${name} (${detail?.[i] || equal.indexOf(i) + 1})`;
  });
}
