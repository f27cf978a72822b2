// What has happened, as one list: the fills of orders and the events of the cluster.

import type { ClusterEvent, PositionFill } from "../api.gen";

/** An event of the cluster in the words of the page: "n1 took over" and its symbols. */
export interface Happening {
  mark: "move" | "up" | "failed" | "left" | "info";
  lead: string;
  symbols: string[];
  /** What follows the symbols. */
  rest: string;
}

export type Entry = { key: string; time_us: number } & (
  | { kind: "orders"; fill: PositionFill }
  | ({ kind: "cluster" } & Happening)
);

function happening({ kind, node = "", symbol, text }: ClusterEvent): Happening {
  const said = (mark: Happening["mark"], lead: string, rest = "") => ({
    mark,
    lead,
    rest,
    symbols: symbol ? [symbol] : [],
  });
  if (kind === "leader") return said("info", `${node} is the leader`);
  if (kind === "member" && text === "is alive") return said("up", `${node} is up`);
  if (kind === "member" && text === "has failed") return said("failed", `${node} failed`);
  if (kind === "member" && text === "has left") return said("left", `${node} was stopped`);
  if (kind === "owner" && text.startsWith("moved here")) return said("move", `${node} took over`);
  if (kind === "owner" && text.startsWith("is taking over")) return said("move", `${node} is taking over`);
  if (kind === "owner" && text.startsWith("assigned")) return said("move", `${node} runs`);
  if (kind === "owner" && text.startsWith("unassigned")) return said("left", "No node runs");
  return said("info", kind === "rules" ? "The exchange changed" : node, text);
}

/** More symbols than this share one entry if the same happens to them at the same time. */
const fewSymbols = 3;

function clusterEntries(events: ClusterEvent[]): Entry[] {
  const groups = new Map<string, (Entry & Happening)[]>();
  for (const e of events) {
    const h = happening(e);
    const same = `${e.time_us} ${h.lead} ${h.rest}`;
    const group = groups.get(same) ?? [];
    group.push({ key: `${same} ${e.symbol}`, time_us: e.time_us, kind: "cluster", ...h });
    groups.set(same, group);
  }
  return [...groups.values()].flatMap((group) =>
    group.length > fewSymbols ? [{ ...group[0]!, symbols: group.flatMap((e) => e.symbols).sort() }] : group,
  );
}

/** Returns fills and events as one list, newest first. */
export function entriesOf(fills: PositionFill[], events: ClusterEvent[]): Entry[] {
  const orders = fills.map(
    (fill): Entry => ({ key: fill.client_order_id, time_us: fill.time_us, kind: "orders", fill }),
  );
  return [...orders, ...clusterEntries(events)].sort((a, b) => b.time_us - a.time_us);
}

/** Reports whether an entry has all the words of a search, in any case. */
export function matches(e: Entry, search: string): boolean {
  const parts =
    e.kind === "cluster"
      ? [e.lead, ...e.symbols, e.rest]
      : [e.fill.side === "BUY" ? "bought" : "sold", e.fill.symbol, e.fill.book, e.fill.exit?.replace("_", "-")];
  const text = parts.join(" ").toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}
