// What the dialog that starts a strategy proposes and predicts.

import type { UTCTimestamp } from "lightweight-charts";
import type {
  Account,
  BacktestChart,
  BacktestRequest,
  Book,
  Purchase,
  ScriptExits,
  StoredHistory,
  Strategy,
} from "../api.gen";
import { compare, sign } from "../decimal";
import { type Draft, numberOf } from "../draft";
import { dayUS, isPerpetual } from "../format";
import { hasProfitTarget, isDCA, isGrid, isShortDCA, startsByRSI } from "../ownparams";

/** Reports whether b is the book for manual orders. */
export const byHand = (b: Pick<Book, "strategy">): boolean => b.strategy === "manual";

/** Returns a book's budget, or "0" for the manual book, whose budget setting is unused. */
export const budgetOfBook = (b: Pick<Book, "strategy" | "budget">): string => (byHand(b) ? "0" : b.budget);

/** Reports whether settings are those of a portfolio's symbol. */
export const inPortfolio = (b: Pick<Book, "strategy">): boolean => b.strategy === "follow";

/** Returns what the book of a basket belongs to, as the start of a title. */
export const groupOf = (b: Pick<Book, "strategy" | "signal">) =>
  inPortfolio(b) ? "Portfolio" : b.signal ? "Signal basket" : "Basket";

/** Returns the strategy of a book. The node lists none for manual orders. */
export function strategyOf(book: Book, all: Strategy[]): Strategy {
  return (
    all.find((s) => s.name === book.strategy) ?? {
      name: book.strategy,
      summary: byHand(book) ? "Manual orders" : "",
      params: [],
    }
  );
}

/** Reports whether a strategy suits the kind of a symbol. */
export const canTrade = (s: Strategy, symbol: string): boolean =>
  Boolean(isPerpetual(symbol) ? s.perpetuals : !s.only_perpetuals);

/** Returns a strategy that a symbol with these books does not have yet, if there is one. With leverage, dca and the grid must be the user's choice. */
export function proposed(all: Strategy[], books: Book[], perpetual = false): Strategy {
  const unused = all.filter((s) => !books.some((b) => b.book === s.name));
  const suits = ({ name }: Strategy) => (perpetual ? !isDCA(name) && !isGrid(name) : name === "dca");
  return unused.find(suits) ?? unused[0] ?? all[0]!;
}

/** Returns a name, with a number if a book has it already: grid-2. */
export function freeName(name: string, books: Pick<Book, "book">[]): string {
  let free = name;
  for (let n = 2; books.some((b) => b.book === free); n++) free = `${name}-${n}`;
  return free;
}

/** Returns the text of a button that trades with a kind of money: Start with play money. */
export function withMoney(verb: string, money: Account["money"]): string {
  const kind = { simulated: "play", paper: "play", test: "test", real: "real", "": "" }[money];
  return kind ? `${verb} with ${kind} money` : verb;
}

/** Returns the fraction by which a new position falls before an exit sells it, or null if none does. */
export function stopOf(d: Draft, declared?: ScriptExits): string | null {
  const value = (name: "stop_loss" | "trailing_stop" | "trailing_from") => {
    const typed = numberOf(d.common[name] ?? "", true) ?? "0";
    return sign(typed) === 0 ? (declared?.[name] ?? "0") : typed;
  };
  const stops = [value("stop_loss"), sign(value("trailing_from")) > 0 ? "0" : value("trailing_stop")];
  return stops.filter((s) => sign(s) > 0).sort(compare)[0] ?? null;
}

/** Reports whether a draft is of a built-in strategy that decides by itself. A script has a version. */
export const isBuiltIn = (d: Draft): boolean => !d.strategy.includes("@") && !byHand(d) && !inPortfolio(d);

/** Says when a strategy buys again after a stop. It returns "" for manual orders. */
export function resumption(d: Draft): string {
  if (byHand(d)) return "";
  const typed = d.common.pause?.trim() ?? "";
  const isLength = /^[\d.]+[smhd]/.test(typed) && /[1-9]/.test(typed);
  const pause = isLength ? `${typed.replace(/^(\d+)m$/, "$1 min")} after a stop` : "after a stop";
  const buysAtOnce = hasProfitTarget(d.strategy) && !startsByRSI(d.strategy, d.params);
  const when = buysAtOnce
    ? pause
    : d.strategy === "grid"
      ? `${pause}, at the levels below the price`
      : `at the next signal, at the earliest ${pause}`;
  return `${isShortDCA(d.strategy) ? "Shorting" : "Buying"} resumes ${when}, so the loss can repeat.`;
}

/** Reports whether a price that moves against a position reaches its stop before it has passed another price. */
const stopsBefore = (stop: string | undefined, price: string, short = false): boolean =>
  stop !== undefined && compare(stop, price) * (short ? -1 : 1) >= 0;

/** Returns the index of the last purchase that such a price reaches before a stop sells. */
export const lastBeforeStop = (rows: Purchase[], short = false): number =>
  rows.findIndex((r, i) => {
    const next = rows[i + 1];
    return !next || (!next.filled && stopsBefore(r.stop, next.price, short));
  });

/** The number of days that the dialog's backtest covers at most. */
export const testDays = 90;

/**
 * Returns what the dialog's backtest runs on: the latest stored days, as candles if there are any. It returns null
 * with less than a day, which says nothing about a strategy.
 */
export function testedOn(stored: StoredHistory[]): Pick<BacktestRequest, "candles" | "from_us"> | null {
  const long = stored.filter((s) => s.to_us - s.from_us >= dayUS);
  const candles = long.filter((s) => s.kind === "candles");
  const rows = candles.length > 0 ? candles : long;
  if (rows.length === 0) return null;
  const [from, to] = [Math.min(...rows.map((s) => s.from_us)), Math.max(...rows.map((s) => s.to_us))];
  return { candles: candles.length > 0, from_us: Math.max(from, to - testDays * dayUS) };
}

/** The number of points that a curve in the dialog has at most. */
const maxPoints = 300;

/** Returns the profit of a backtest over time, and that of buying for its budget and holding. */
export function curvesOf({ result, equity, candles }: BacktestChart) {
  const budget = Number(result.settings.budget);
  const last = equity.time_us.length - 1;
  const step = Math.ceil(equity.time_us.length / maxPoints);
  const curve = (value: (i: number) => number) =>
    equity.time_us.flatMap((us, i) =>
      (last - i) % step === 0 ? [{ time: (us / 1e6) as UTCTimestamp, value: value(i) }] : [],
    );
  // A value is that at the end of its interval.
  const close = (i: number) =>
    candles.close[Math.ceil(((equity.time_us[i + 1] ?? Infinity) - candles.from_us) / 60e6 / candles.minutes) - 1];
  const held = (i: number) =>
    equity.buy_and_hold?.[i] ?? (budget * (close(i) ?? Number(result.last_price))) / Number(result.first_price);
  return {
    profit: curve((i) => equity.value[i]! - budget),
    hold: curve((i) => held(i) - budget),
  };
}
