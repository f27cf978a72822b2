// Orders and positions, from API responses and from live events, which can arrive in any order.

import type { Order, Position, Protection } from "./api.gen";
import { compare, sign, subtract } from "./decimal";
import { span } from "./format";

const ranks: Record<string, number> = { PENDING_NEW: 1, NEW: 2, PARTIALLY_FILLED: 3 };

const rank = (status: string) => ranks[status] ?? 4;

/** Reports whether an order with this status can still fill. */
export function resting(status: string): boolean {
  return rank(status) < 4;
}

/**
 * Reports whether a is a newer version of the same order than b. The executed quantity never decreases,
 * and an order never returns to an earlier status.
 */
export function supersedes(a: Order, b: Order): boolean {
  const filled = compare(a.executed_quantity, b.executed_quantity);
  if (filled !== 0) return filled > 0 && !(rank(b.status) === 4 && rank(a.status) < 4);
  return rank(a.status) > rank(b.status);
}

/** Stores an order unless a version at least as new is known. Reports whether it did. */
export function note(known: Map<number, Order>, o: Order): boolean {
  const before = known.get(o.order_id);
  if (before && !supersedes(o, before)) return false;
  known.set(o.order_id, o);
  return true;
}

/** Identifies a position of a symbol. */
export const positionKey = (p: Position): string => `${p.book} ${p.number}`;

export const open = (p: Position): boolean => !p.end_time;

/** Reports whether a position is open and holds something. Other open ones wait for a buy order to fill. */
export const holds = (p: Position): boolean => open(p) && sign(p.held) > 0;

/** The words for what has closed a position. */
export const exitNames: Record<NonNullable<Position["exit"]>, string> = {
  stop_loss: "stop-loss",
  trailing_stop: "trailing stop",
  take_profit: "take-profit",
  max_age: "maximum age",
  manual: "manual",
  signal: "signal",
  halt: "halt",
  liquidation: "liquidation",
  exchange: "exchange",
  elsewhere: "sold elsewhere",
};

/** Returns the cost of what a position holds. */
export function investedIn(p: Position): number {
  const [cost, sold] = [subtract(p.cost, p.disposed?.cost ?? "0"), subtract(p.sold, p.disposed?.sold ?? "0")];
  return (Number(cost) * Number(p.held)) / (Number(p.held) + Number(sold));
}

/** Returns the average entry price. A live event lacks the fill prices, which are loaded a moment later. */
export const entryOf = (p: Position): number =>
  Number(p.bought_at ?? (p.leverage ? Number(p.notional) / Number(p.held) : Number(p.cost) / Number(p.bought)));

/** Returns the state of a position's protection. A user's stop below a tenth of the entry is a mistyped percentage, and counts as none. */
export function stopState(p: Position): Protection["state"] | undefined {
  const mistyped = p.user_exits && !p.exit && !p.short && Number(p.stop_price) < entryOf(p) / 10;
  return mistyped ? "none" : p.protection?.state;
}

/** Says who sells a position when the price falls to its stop-loss. now is in milliseconds. */
export function protectionOf({ protection: p }: Position, now: number): string {
  if (!p || (p.state === "none" && !p.reason)) return "–";
  if (p.state === "unprotected") return `UNPROTECTED for ${span(now / 1000 - (p.since_us ?? 0) / 1e6)}: ${p.reason}`;
  return p.reason ? `${p.state} (${p.reason})` : p.state;
}

/** Returns the profit of a closed position. */
export function profitOf(p: Position): string {
  return subtract(p.income, p.cost);
}

/** Sorts positions: the open ones first, by book and lot, then the closed ones, latest first. */
export function inOrder(positions: Iterable<Position>): Position[] {
  return [...positions].sort((a, b) => {
    if (open(a) !== open(b)) return open(a) ? -1 : 1;
    return open(a) ? a.book.localeCompare(b.book) || a.lot - b.lot : b.end_time! - a.end_time!;
  });
}
