// What keeps the strategies of a symbol from trading.

import { nonBlockingPurposes, type SymbolStatus } from "./api.gen";

const nonBlocking: string[] = Object.values(nonBlockingPurposes);

/** Returns the failures that keep a symbol's strategies from trading, each after its name, or those of one strategy. */
export function tradingError(status: SymbolStatus | undefined, book?: string): string | undefined {
  const texts = (status?.failures ?? [])
    .filter((f) => !nonBlocking.includes(f.purpose))
    .filter((f) => !book || !f.book || f.book === book)
    .map((f) => (f.book && !book ? `${f.book}: ${f.text}` : f.text));
  return [...new Set(texts)].join("; ") || undefined;
}
