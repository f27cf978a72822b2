// What the view Cluster says about the cluster and its nodes.

import type { Book, ClusterNode, ClusterStatus, Settings, SymbolStatus } from "../api.gen";

/** Returns the status of the most active strategy of a symbol. */
export function tradingOf(s: Settings | undefined): Book["status"] {
  return (["on", "shutdown", "stopping"] as const).find((status) => s?.books.some((b) => b.status === status)) ?? "off";
}

/** Returns the nodes of the cluster, without those that have left it for good. */
export const membersOf = (c: ClusterStatus) => c.nodes.filter((n) => n.state !== "left" || n.role !== "none");

/** Reports whether a node is on its own. A second member counts even if it is down, and so does a cluster that the node is joining. */
export function isSingle(c: ClusterStatus): boolean {
  const members = membersOf(c);
  return members.length === 1 && members[0]!.role !== "none";
}

/** Reports whether a node answers. missing are those that have not answered the node of the page. */
export const isUp = (n: ClusterNode, missing: string[]) => n.state === "alive" && !missing.includes(n.name);

/** Returns how many more voters can fail before trading stops. It is negative without a majority. */
export function spareVoters(c: ClusterStatus, missing: string[]): number {
  const voters = c.nodes.filter((n) => n.role === "leader" || n.role === "voter");
  const spare = voters.filter((n) => isUp(n, missing) && !n.excluded).length - (Math.floor(voters.length / 2) + 1);
  return Math.min(spare, c.failure_tolerance); // the node also knows disks and links, and the page who answers it
}

/** Returns the class of a node's dot. Without a quorum, the others count as alive until gossip has noticed their failure. */
export function dotOf(n: ClusterNode, c: ClusterStatus, missing: string[]): string {
  if (!isUp(n, missing)) return "dot failed";
  return c.quorum || n.name === c.node ? "dot" : "dot idle";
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
