// The short texts that describe a symbol's strategies and orders.

import type { Book, Order, Position, PositionOrder, Strategy } from "../api.gen";
import { sign } from "../decimal";
import { fieldIn, labelOf, shown } from "../draft";
import { count, percent, quantity } from "../format";
import { hasEffect, isOn, isPerpetualGrid, isUnused, nameIn } from "../ownparams";

/** Returns the parameters of a book: "15m, fast 48, slow 192". Prices of 0 and unused parameters are left out. */
export function settingsText(b: Book, s: Strategy): string {
  const params = s.params.flatMap((f) => {
    const text = b.params?.[f.name] ?? f.default;
    if (f.unit === "price" && sign(text) === 0) return [];
    if (isUnused(b.strategy, b.params ?? {}, f.name)) return [];
    if (!hasEffect(b.strategy, b.params ?? {}, f.name)) return [];
    const own = nameIn(b.strategy, f.name);
    if (own) return [`${own} ${shown(fieldIn(b.strategy, f), text)}`];
    return [f.unit === "minutes" ? shown(f, text) : `${labelOf(f)} ${shown(f, text)}`];
  });
  return [...(b.strategy === b.book ? [] : [b.strategy]), ...params].join(", ");
}

/** Returns the stop-loss of a book with the weakest protection of the positions that it holds, and the class of its colour. */
export function stopText(b: Book, held: Position[], perpetual = false): { text: string; tone: string } {
  const from = b.trailing_from ? ` from +${percent(b.trailing_from)}` : "";
  const set = [
    sign(b.stop_loss) > 0 && percent(b.stop_loss),
    sign(b.trailing_stop) > 0 && `${percent(b.trailing_stop)} trailing${from}`,
    isOn(b.stop_price) && quantity(b.stop_price!),
    perpetual && (held.some((p) => p.replaced_stop) ? "tightened by the margin stop" : "margin stop"),
  ].filter(Boolean);
  const some = (state: string) => held.some((p) => p.protection?.state === state);
  const text = (more: string) => [...set, more].filter(Boolean).join(", ");
  if (some("unprotected")) return { text: text("unprotected"), tone: "danger" };
  if (set.length === 0 && !some("node") && !some("exchange")) return { text: "None", tone: "warn" };
  if (some("none")) return { text: text("not active"), tone: "warn" };
  return { text: text(some("node") ? "watched by a node" : some("exchange") ? "at the exchange" : ""), tone: "" };
}

/** Says how many of a grid's lots that hold something have their stop at the exchange. brief leaves out what happens to others. */
export function protectedLots(held: Position[], brief = false): string {
  const lots = (state: string) => held.filter((p) => p.protection?.state === state).length;
  if (lots("none") === held.length) return "No lot has a stop.";
  const [resting, unprotected] = [lots("exchange"), lots("unprotected")];
  const others = [
    unprotected > 0 && `${unprotected} ${unprotected === 1 ? "is" : "are"} unprotected now.`,
    lots("node") > 0 && "The others are sold only while a node runs.",
    "A purchase that fills while no node runs has no stop until one returns.",
  ];
  const head = `${resting} of ${count(held.length, "lot")} ${resting === 1 ? "has its" : "have their"} stop at the exchange.`;
  return brief ? head : [head, ...others].filter(Boolean).join(" ");
}

const statuses: Record<string, string> = {
  PENDING_NEW: "Being placed",
  NEW: "Open",
  PARTIALLY_FILLED: "Partly filled",
  CANCELED: "Cancelled",
};

/** Returns the state of an order. own is the order as its position has it. */
export function orderState(o: Order, own: PositionOrder | undefined): string {
  if (own?.state === "pending") return "Being placed";
  if (own?.state === "unknown") return "Being checked";
  if (own?.state === "open" && own.canceling) return "Being cancelled";
  return statuses[o.status] ?? o.status[0] + o.status.slice(1).toLowerCase().replace(/_/g, " ");
}

/** Says what a running strategy does after the user has closed a position. */
export function nextEntry(b: Book): string {
  if (isPerpetualGrid(b.strategy))
    return "After its pause, the grid opens the lots again for all levels that the price has passed. To prevent that, stop the grid.";
  return b.strategy === "grid" && b.params?.buy_above === "1"
    ? "After its pause, the grid buys this lot again, unless the price is above its level. To prevent that, stop the grid."
    : "The strategy then pauses, as after any exit, before its next entry.";
}
