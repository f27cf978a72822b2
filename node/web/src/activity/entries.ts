// What has happened, as one list: fills, changes by users, halts, starts and stops, and the events of the cluster.

import { type AuditEntry, type ClusterEvent, type PositionFill, phrases, type TradingEvent } from "../api.gen";

/** An event in the words of the page: "n1 took over" and its symbols. */
export interface Happening {
  mark: "move" | "up" | "failed" | "left" | "info" | "finishing" | "halt";
  lead: string;
  symbols: string[];
  /** What follows the symbols. */
  rest: string;
  /** The strategy of the symbols that it has happened to. lead is then empty. */
  book?: string;
}

export type Entry = { key: string; time_us: number } & (
  | { kind: "orders"; fill: PositionFill }
  | { kind: "changes"; change: AuditEntry }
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
  if (kind === "member" && text === phrases.isAlive) return said("up", `${node} is up`);
  if (kind === "member" && text === phrases.hasFailed) return said("failed", `${node} failed`);
  if (kind === "member" && text === phrases.hasLeft) return said("left", `${node} was stopped`);
  if (kind === "owner" && text.startsWith(phrases.movedHere)) return said("move", `${node} took over`);
  if (kind === "owner" && text.startsWith(phrases.takingOver)) return said("move", `${node} is taking over`);
  if (kind === "owner" && text.startsWith(phrases.assigned)) return said("move", `${node} runs`);
  if (kind === "owner" && text.startsWith(phrases.unassigned)) return said("left", "No node runs");
  return said("info", kind === "rules" ? "The exchange changed" : node, text);
}

const changes = {
  started: ["up", "was started"],
  finishing: ["finishing", "is finishing"],
  stopped: ["left", "was stopped"],
} as const;

function tradingHappening({ kind, symbol = "", book = "", level, by, reason }: TradingEvent): Happening {
  const who = by ? `by ${by}` : "";
  if (kind === "resumed") return { mark: "up", lead: "Trading resumed", symbols: [], rest: who };
  if (kind === "halted") {
    const lead = level === "sell" ? "Halted to sell everything" : "Trading halted";
    return { mark: "halt", lead, symbols: [], rest: [who, reason].filter(Boolean).join(": ") };
  }
  const [mark, rest] = changes[kind];
  return { mark, lead: "", symbols: [symbol], book, rest };
}

/** More symbols than this share one entry if the same happens to them at the same time. */
const fewSymbols = 3;

function grouped(happenings: (Happening & { time_us: number })[]): Entry[] {
  const groups = new Map<string, (Entry & Happening)[]>();
  for (const h of happenings) {
    const same = `${h.time_us} ${h.book ?? h.lead} ${h.rest}`;
    const group = groups.get(same) ?? [];
    group.push({ key: `${same} ${h.symbols}`, kind: "cluster", ...h });
    groups.set(same, group);
  }
  return [...groups.values()].flatMap((group) =>
    group.length > fewSymbols ? [{ ...group[0]!, symbols: group.flatMap((e) => e.symbols).sort() }] : group,
  );
}

/** How far the times of an event and its audit entry can be apart, in microseconds. */
const sameMoment = 3e6;

/** Reports whether one of the audit entries already describes an event. */
export function isRecorded({ time_us, symbol, book }: TradingEvent, log: AuditEntry[]): boolean {
  const describes = ({ action, changes }: AuditEntry) =>
    symbol
      ? changes?.some(
          (c) => c.name === book && c.symbols?.includes(symbol) && c.fields?.some((f) => f.name === "status"),
        )
      : action === "halt" || action === "resume";
  return log.some((e) => Math.abs(e.time_us - time_us) < sameMoment && describes(e));
}

/** Returns fills, events and audit entries as one list, newest first. */
export function entriesOf(
  fills: PositionFill[],
  events: ClusterEvent[],
  trading: TradingEvent[] = [],
  log: AuditEntry[] = [],
): Entry[] {
  const orders = fills.map(
    (fill): Entry => ({ key: fill.client_order_id, time_us: fill.time_us, kind: "orders", fill }),
  );
  const others = grouped([
    ...events.map((e) => ({ ...happening(e), time_us: e.time_us })),
    ...trading.map((e) => ({ ...tradingHappening(e), time_us: e.time_us })),
  ]);
  const recorded = log.map(
    (change): Entry => ({ key: `change ${change.number}`, time_us: change.time_us, kind: "changes", change }),
  );
  return [...orders, ...recorded, ...others].sort((a, b) => b.time_us - a.time_us);
}

/** Reports whether an event has all the words of a search, in any case. */
export function matches(e: Happening, search: string): boolean {
  const text = [e.lead, ...e.symbols, e.book, e.rest].join(" ").toLowerCase();
  return search
    .toLowerCase()
    .split(/\s+/)
    .every((word) => text.includes(word));
}
