// The strategies of the cluster, their versions, and the books that trade with them.

import { signal } from "@preact/signals";
import * as api from "../api";
import type { Example, Strategy, StrategyBook } from "../api.gen";

/** The built-in strategies and all versions of the scripts. */
export const catalog = signal<Strategy[]>([]);

/** The scripts that come with the node. */
export const examples = signal<Example[]>([]);

export async function loadCatalog(): Promise<Strategy[]> {
  catalog.value = await api.strategies();
  return catalog.value;
}

/** Returns the name in an id: cross for the version cross@3, and for the example cross.star. */
export const nameOf = (id: string) => id.replace(/@\d+$|\.star$/, "");

export const versionOf = (id: string) => Number(id.split("@")[1] ?? 0);

/** Returns the stored versions of a script, the latest first. */
export function versions(name: string): Strategy[] {
  return catalog.value
    .filter((s) => s.added_us && nameOf(s.name) === name)
    .sort((a, b) => versionOf(b.name) - versionOf(a.name));
}

/** Returns the name of a script for a text, converted like the name of a file: my-cross for "My Cross". */
export const scriptName = (text: string) =>
  text
    .trim()
    .toLowerCase()
    .replace(/\.star$/, "")
    .split(/\s+/)
    .join("-");

/** Returns why a script cannot have a name, or "" if it can. */
export function nameFault(name: string): string {
  if (catalog.value.some((s) => !s.added_us && s.name === name)) return `${name} is built in: choose another name`;
  return /^[a-z][a-z0-9_-]{0,31}$/.test(name) ? "" : "The name needs 1 to 32 of a-z, 0-9, - and _, the first a letter";
}

export type PlacedBook = StrategyBook & { strategy: Strategy };

/** Returns the books that have any version of a strategy. */
export function booksOf(name: string): PlacedBook[] {
  return catalog.value
    .filter((s) => nameOf(s.name) === name)
    .flatMap((strategy) => (strategy.books ?? []).map((b) => ({ ...b, strategy })));
}
