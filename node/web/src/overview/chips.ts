// The symbols in the card of a node.

import type { ClusterSymbol } from "../api.gen";
import type { Moved } from "../takeover";

export interface Chip {
  symbol: string;
  /** moved: it has come from another node; gone: it has left this node, or is not traded on it. */
  look: "" | "moved" | "gone";
}

/** The number of chips that fit into a card. */
const room = 4;

/**
 * Returns the chips of a node, and how many more there are. If not all fit, those that have moved come first. trades
 * tells whether the node can trade.
 */
export function chipsOf(node: string, trades: boolean, symbols: ClusterSymbol[], moves: ReadonlyMap<string, Moved>) {
  const own: Chip[] = [];
  const changed: Chip[] = [];
  for (const { symbol, node: owner } of symbols) {
    const move = moves.get(symbol);
    if (owner !== node) {
      if (move?.from === node && move.reason === "failure") changed.push({ symbol, look: "gone" });
    } else if (!trades) own.push({ symbol, look: "gone" });
    else if (move?.node === node) changed.push({ symbol, look: "moved" });
    else own.push({ symbol, look: "" });
  }
  if (own.length + changed.length <= room) return { chips: [...own, ...changed], more: 0 };
  const gone = trades ? [] : changed.filter((c) => c.look === "gone"); // they must not hide what the node trades
  const order = [...changed.filter((c) => c.look === "moved"), ...own, ...gone];
  if (order.length <= room) return { chips: order, more: 0 };
  return { chips: order.slice(0, room - 1), more: order.length - (room - 1) };
}
