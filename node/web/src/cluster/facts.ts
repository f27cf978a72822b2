// What the view Cluster says about the cluster and its nodes.

import type { Book, ClusterStatus, Settings, SymbolStatus } from "../api.gen";

/** Returns the status of the most active strategy of a symbol. */
export function tradingOf(s: Settings | undefined): Book["status"] {
  return (["on", "shutdown", "stopping"] as const).find((status) => s?.books.some((b) => b.status === status)) ?? "off";
}

/** Returns the leader, or "" if there is none. A node can remember a leader that has lost its quorum. */
export function leaderOf(c: ClusterStatus): string {
  return c.quorum ? c.leader : "";
}

/** Reports whether orders of a symbol can be sent. That needs a quorum, and an owner that is up and has a lease. */
export function canTrade(c: ClusterStatus, s: SymbolStatus): boolean {
  return c.quorum && (s.lease_ms ?? 0) > 0 && c.nodes.some((n) => n.name === s.node && n.state === "alive");
}

/** Returns the remaining time of a node's lease in milliseconds, or null if no symbol of the node tells it. */
export function leaseOf(node: string, symbols: SymbolStatus[]): number | null {
  const own = symbols.filter((s) => s.node === node);
  return own.length === 0 ? null : Math.max(...own.map((s) => s.lease_ms ?? 0));
}
