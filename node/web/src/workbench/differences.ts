// Compares the settings of several backtests.

import type { Book } from "../api.gen";

const ignored = new Set(["book", "strategy", "status", "reason", "params"]);

/** Returns, for each book, the settings that are not the same in all books, such as "levels 20". */
export function differences(books: Book[]): string[][] {
  const all = books.map((b) => {
    const exits = Object.entries(b).filter(([name]) => !ignored.has(name)) as [string, string][];
    return new Map([...Object.entries(b.params ?? {}), ...exits]);
  });
  const names = new Set(all.flatMap((settings) => [...settings.keys()]));
  const different = [...names].filter((name) => new Set(all.map((settings) => settings.get(name))).size > 1);
  return all.map((settings) => different.filter((name) => settings.has(name)).map((name) => `${name.replaceAll("_", " ")} ${settings.get(name)}`));
}
