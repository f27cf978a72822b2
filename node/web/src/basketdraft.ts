// The fields that only the form of a basket has, and the requests that baskets and portfolios make of a change.

import type { Basket, BasketChange, Book, Settings } from "./api.gen";
import { differing } from "./draft";
import { assetsOf, isPerpetual } from "./format";
import { hasWeights } from "./portfolio/draft";

/** The text of the fields that only baskets have. */
export type Rule = Record<"symbols" | "top" | "hold" | "quote" | "without", string>;

export const ruleOf = (b?: Basket, quote = "USDT"): Rule => ({
  symbols: b?.symbols?.filter((s) => !b.without.includes(s)).join(", ") ?? "",
  top: String(b?.top ?? 20),
  hold: String(b?.hold ?? 5),
  quote: b?.quote ?? quote,
  without: b?.without.join(", ") ?? "",
});

/** Returns the assets or symbols in a list as people type it. */
export const namesOf = (text: string) =>
  text
    .toUpperCase()
    .split(/[\s,;]+/)
    .filter(Boolean);

/** Returns the symbols in a list of assets or symbols. Assets get the quote asset of the list's symbols, or else the usual one. */
export function symbolsOf(text: string, usual: string): string[] {
  const names = namesOf(text.replace(/[/_]/g, ""));
  const quotes = names.map((name) => assetsOf(name, usual)[1]);
  // WBTC looks like a symbol in BTC, which it is only if that is the list's quote asset.
  const isQuote = (q: string) =>
    q !== "" && (q === usual || !/^(BTC|ETH|BNB)$/.test(q) || quotes.every((other) => other === q));
  const quote = quotes.find(isQuote) ?? usual;
  const complete = (name: string) => (isPerpetual(name) ? `${name.slice(0, -2)}${quote}.P` : name + quote);
  return [...new Set(names.map((name, i) => (isQuote(quotes[i]!) ? name : complete(name))))];
}

export const countFault = (text: string) =>
  /^\s*[1-9]\d{0,5}\s*$/.test(text) ? "" : "Enter a whole number of 1 or more.";

function valuesOf(r: Rule): BasketChange {
  const symbols = namesOf(r.symbols);
  return {
    ...(symbols.length > 0 ? { symbols } : { top: Number(r.top), without: namesOf(r.without) }),
    hold: Number(r.hold),
    quote: r.quote.trim().toUpperCase(),
  };
}

/** Returns the fields that differ from a basket's, so that the form does not undo what others have changed meanwhile. */
export const ruleChange = (r: Rule, basket?: Basket): BasketChange =>
  differing(valuesOf(r), basket ? valuesOf(ruleOf(basket)) : {});

/** Reports whether a change has no field. */
export const isEmpty = ({ trading, ...rest }: BasketChange): boolean =>
  Object.keys({ ...rest, ...(trading as object) }).length === 0;

/** Reports whether only a start can make a change. */
export const needsStart = (b: Basket, { trading, ...rest }: BasketChange): boolean =>
  !isEmpty(rest) || (hasWeights(b) && (trading as Partial<Book>).budget !== undefined);

/** Returns what a start of a basket would start again: its name, or else its stopped members. symbols have their books. */
export function stoppedIn(b: Basket, symbols: Pick<Settings, "symbol" | "books">[] = []): string[] {
  if (b.status !== "on") return [b.name];
  const running = new Map(symbols.map((s) => [s.symbol, s.books.find((book) => book.book === b.name)?.status]));
  return b.members
    .filter((m) => m.state !== "leaving" && m.state !== "delisted")
    .filter((m) => m.state === "stopped" || (running.get(m.symbol) ?? "on") !== "on")
    .map((m) => m.symbol);
}
