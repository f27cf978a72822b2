// The answer to "Is anything wrong?".

import {
  type ClusterNode,
  type ClusterStatus,
  type ClusterSymbol,
  type Issue,
  issueKinds,
  type Overview,
  type Protection,
  phrases,
} from "../api.gen";
import { isSingle, isUp, leaderOf, membersOf, spareVoters } from "../cluster/facts";
import { count, minute, span } from "../format";
import { type Moved, pauseText } from "../takeover";
import { patternOf, reword } from "../wording";

export interface Verdict {
  tone: "danger" | "warn" | "plain" | "good";
  title: string;
  /** What has happened, and what to do. */
  text: string;
  /** The symbol whose view tells more. */
  symbol?: string;
}

/** What the page knows about the cluster. */
export interface Known {
  overview: Overview;
  cluster: ClusterStatus;
  symbols: ClusterSymbol[];
  moves: Moved[];
  /** The protection of each position that holds something. */
  protections: Protection[];
  /** In milliseconds. */
  now: number;
  /** The nodes that do not answer. */
  missing: string[];
  /** Whether the node of the page still answers. */
  current: boolean;
}

const list = new Intl.ListFormat("en-GB");

/** Describes moves from one node. Their time is that of the longest pause, once all are measured. */
function takeoverText(moves: Moved[], whose: string): string {
  const nodes = list.format([...new Set(moves.map((m) => m.node))].sort());
  const pauses = moves.flatMap((m) => m.pause_ms ?? []);
  const took = pauses.length === moves.length ? ` in ${pauseText(Math.max(...pauses))}` : "";
  const at = minute(Math.max(...moves.map((m) => m.time_us)));
  return `${nodes} took over ${whose} ${moves.length === 1 ? "symbol" : "symbols"}${took}, at ${at}.`;
}

function nodeDown(n: ClusterNode, k: Known): Verdict {
  const what = { alive: "does not answer", failed: "failed", left: "was stopped" }[n.state];
  const moves = k.moves.filter((m) => m.from === n.name);
  const waiting = k.symbols.filter((s) => s.node === n.name).length;
  if (n.state === "alive" && waiting > 0) {
    return {
      tone: "warn",
      title: `${n.name} does not answer.`,
      text: "Its data is missing here. If it has failed, other nodes take over its symbols.",
    };
  }
  const story =
    waiting > 0
      ? `Waiting for other nodes to take over ${count(waiting, "symbol")}.`
      : moves.length > 0
        ? takeoverText(moves, "its")
        : "";
  const reported = k.overview.issues.find((i) => i.kind === issueKinds.node && i.node === n.name);
  const cause = reported?.text.match(`^Node \\S+ ${patternOf(phrases.endedWithError)}: .*\\.(?= )`)?.[0];
  const remedy = `Restart ${n.name}${spareVoters(k.cluster, k.missing) > 0 ? "." : ": another failure would stop trading."}`;
  return {
    tone: "warn",
    title: `${n.name} ${what}.${waiting > 0 ? "" : " Trading continues."}`,
    text: [cause, story, remedy].filter(Boolean).join(" "),
  };
}

function noQuorum({ cluster, missing }: Known): Verdict {
  if (cluster.isolated)
    return {
      tone: "danger",
      title: `${cluster.node} is isolated`,
      text: "If the other nodes are running, they continue without it. If they are down, trading has stopped: restart them.",
    };
  const nodes = membersOf(cluster);
  const down = nodes.filter((n) => !isUp(n, missing)).length;
  const needed = Math.floor(nodes.length / 2) + 1 - (nodes.length - down);
  const why =
    needed > 0
      ? `${down} of ${nodes.length} nodes ${down === 1 ? "does" : "do"} not answer. Restart ${needed === 1 ? "one" : needed}.`
      : `${isSingle(cluster) ? "The node is not ready" : "The nodes have no leader"}. If this persists, run 'hedgehog doctor'.`;
  return { tone: "danger", title: "Nothing is traded", text: `${why} Orders at the exchange stay in place.` };
}

const tones = { critical: "danger", warning: "warn", notice: "plain" } as const;

function ofIssue({ severity, kind, text, symbol }: Issue): Verdict {
  const title = kind === issueKinds.key ? "API key" : kind[0]!.toUpperCase() + kind.slice(1);
  // Such a position can have a nearer stop from its settings.
  const mistyped = kind === issueKinds.unprotected && text.includes(phrases.stopTooLow);
  // The symbol of a limit is an asset.
  return {
    tone: tones[severity],
    title: mistyped ? "Stop too low" : title,
    text: reword(text),
    ...(symbol && kind !== issueKinds.limit ? { symbol } : {}),
  };
}

/** The kinds of issues that the page describes itself, from what it knows sooner. */
const ownKinds = ["halted", "no leader", "node down"];

/** How long a position may lack a node before that is a problem, in milliseconds. A takeover is shorter. */
const takeoverTime = 10_000;

const inTakeover = (p: Protection, now: number) =>
  p.reason === phrases.noNode && now - (p.since_us ?? 0) / 1000 < takeoverTime;

/** Returns the current problems, the worst first. */
export function problemsOf(k: Known): Verdict[] {
  const { account } = k.overview;
  const issues = k.overview.issues.filter((i) => !ownKinds.includes(i.kind));
  const reported = (severity: Issue["severity"]) => issues.filter((i) => i.severity === severity).map(ofIssue);
  const unprotected = k.protections.filter((p) => p.state === "unprotected" && !inTakeover(p, k.now)).length;
  const all: Verdict[] = [];
  if (!k.current)
    all.push({
      tone: "warn",
      title: "The current state is unknown",
      text: `${k.cluster.node} does not answer. The data may be out of date.`,
    });
  if (!k.cluster.quorum) all.push(noQuorum(k));
  // The node reports them only after a minute.
  if (unprotected > 0 && !issues.some((i) => i.kind === issueKinds.unprotected)) {
    all.push({
      tone: "danger",
      title: `${count(unprotected, "position")} unprotected`,
      text: "A stop-loss is set, but no node is watching it. If this persists, close the position.",
    });
  }
  all.push(...reported("critical"));
  if (account.halt.level !== "")
    all.push({ tone: "danger", title: "Trading is halted", text: "Nothing is bought until you resume." });
  if (k.cluster.quorum)
    all.push(
      ...membersOf(k.cluster)
        .filter((n) => !isUp(n, k.missing))
        .map((n) => nodeDown(n, k)),
    );
  return [...all, ...reported("warning"), ...reported("notice")];
}

/** Says what a failure would do. It is for several nodes without problems, and claims nothing about positions. */
export function resilienceOf(k: Known): Verdict {
  const nodes = membersOf(k.cluster).length;
  if (spareVoters(k.cluster, k.missing) < 1)
    return {
      tone: "plain",
      title: `${nodes} nodes are up`,
      text:
        nodes > 2 && k.cluster.needed
          ? `Trading stops without ${k.cluster.needed.join(" or ")}.`
          : "A failure can stop trading. A takeover needs three voters.",
    };
  const failures = k.moves.filter((m) => m.reason === "failure").sort((a, b) => b.time_us - a.time_us);
  const from = failures[0]?.from;
  const text = from
    ? takeoverText(
        failures.filter((m) => m.from === from),
        `${from}'s`,
      )
    : "If one fails, the others take over its symbols.";
  return { tone: "good", title: `All ${nodes} nodes are up`, text };
}

/** Returns the word beside the name of a node. */
export function nodeNote(n: ClusterNode, { cluster, missing }: Known): string {
  if (n.state === "left") return "stopped";
  if (!isUp(n, missing)) return n.state === "failed" && cluster.quorum ? "failed" : "silent";
  if (!cluster.quorum && cluster.nodes.filter((other) => isUp(other, missing)).length === 1) return "alone";
  if (n.faults?.length) return n.excluded ? "excluded" : "unhealthy";
  if (n.draining) return "draining";
  return n.name === leaderOf(cluster) ? "leader" : `up ${span(n.uptime_seconds).split(" ")[0]}`;
}
