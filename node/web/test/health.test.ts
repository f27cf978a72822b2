import { expect, test } from "vitest";
import { entriesOf, matches } from "../src/activity/entries";
import type { ClusterNode, ClusterSymbol, Issue, Overview, PositionFill, SymbolStatus } from "../src/api.gen";
import { dotOf } from "../src/cluster/facts";
import { chipsOf } from "../src/overview/chips";
import { type Known, nodeNote, problemsOf, resilienceOf, type Verdict } from "../src/overview/verdict";
import { type Moved, recentMoves } from "../src/takeover";

const nodes = (...states: ClusterNode["state"][]) =>
  states.map(
    (state, i) =>
      ({ name: `n${i + 1}`, state, role: i === 0 ? "leader" : "voter", uptime_seconds: 1_100_000 }) as ClusterNode,
  );

const owned = (symbol: string, node: string) => ({ symbol, node }) as ClusterSymbol;

const at = Date.UTC(2026, 0, 1, 9, 12) * 1000;

const move = (node: string, more: Partial<Moved> = {}): Moved => ({
  from: "n2",
  node,
  reason: "failure",
  time_us: at,
  ...more,
});

function known({
  level = "",
  unprotected = 0,
  issues = [] as Partial<Issue>[],
  quorum = true,
  all = nodes("alive", "alive", "alive"),
  ...more
}): Known {
  const overview = { account: { halt: { level } }, issues } as unknown as Overview;
  const cluster = { node: "n1", leader: "n1", term: 1, quorum, failure_tolerance: 2, nodes: all };
  const protections = Array(unprotected).fill({ state: "unprotected", reason: "streaming is off" });
  return {
    overview,
    cluster,
    protections,
    now: at / 1000,
    symbols: [],
    moves: [],
    missing: [],
    current: true,
    ...more,
  };
}

const told = (v: Verdict | undefined) => v && `${v.tone}: ${v.title} | ${v.text}`.replaceAll("\u00a0", " ");

test("problems are listed with the worst first", () => {
  const titles = (k: Known) => problemsOf(k).map((p) => `${p.tone}: ${p.title}`.replace("\u00a0", " "));
  const issues = (["critical", "warning", "notice"] as const).map((severity) => ({
    severity,
    kind: severity,
    text: "",
  }));
  expect(titles(known({}))).toEqual([]);
  expect(titles(known({ level: "halt", issues: [{ severity: "critical", kind: "halted" }] }))).toEqual([
    "danger: Trading is halted",
  ]);
  expect(titles(known({ current: false }))).toEqual(["warn: The current state is unknown"]);
  expect(titles(known({ unprotected: 2, issues, all: nodes("alive", "failed", "alive") }))).toEqual([
    "danger: 2 positions unprotected",
    "danger: Critical",
    "warn: n2 failed. Trading continues.",
    "warn: Warning",
    "plain: Notice",
  ]);
});

test("positions without a node are a problem only if the takeover is late", () => {
  const first = (seconds: number) => {
    const protections = [{ state: "unprotected", reason: "no node", since_us: at - seconds * 1e6 }];
    return problemsOf(known({ protections, all: nodes("alive", "failed", "alive") }))[0]?.tone;
  };
  expect([first(4), first(10)]).toEqual(["warn", "danger"]);
});

test("without a quorum, only the node of the page has a green dot", () => {
  const dots = ({ cluster, missing }: Known) => cluster.nodes.map((n) => dotOf(n, cluster, missing));
  expect(dots(known({ quorum: false, missing: ["n3"] }))).toEqual(["dot", "dot idle", "dot failed"]);
  expect(dots(known({}))).toEqual(["dot", "dot", "dot"]);
});

test("halts, starts and stops are in the activity, and those of a basket share an entry", () => {
  const entries = entriesOf(
    [],
    [],
    [
      ...["A", "B", "C", "D"].map((symbol) => ({ time_us: 1, kind: "started" as const, symbol, book: "top" })),
      { time_us: 1, kind: "started", symbol: "A", book: "grid" },
      { time_us: 2, kind: "halted", level: "halt", by: "anna", reason: "news" },
      { time_us: 3, kind: "resumed" },
    ],
  );
  expect(entries).toMatchObject([
    { lead: "Trading resumed" },
    { lead: "Trading halted", rest: "by anna: news" },
    { book: "top", symbols: ["A", "B", "C", "D"], rest: "was started" },
    { book: "grid", symbols: ["A"] },
  ]);
  expect(entries.filter((e) => e.kind === "cluster" && matches(e, "grid started"))).toHaveLength(1);
});

test("a takeover shows its longest pause once that is measured", () => {
  const of = (more: object) => told(problemsOf(known({ all: nodes("alive", "failed", "alive"), ...more }))[0]);
  const remedy = "Restart n2: another failure would stop trading.";
  expect(of({ symbols: [owned("A", "n2")] })).toBe(
    `warn: n2 failed. | Waiting for other nodes to take over 1 symbol. ${remedy}`,
  );
  expect(of({ moves: [move("n3")] })).toBe(
    `warn: n2 failed. Trading continues. | n3 took over its symbol, at 09:12. ${remedy}`,
  );
  expect(of({ moves: [move("n3", { pause_ms: 900 }), move("n1", { pause_ms: 1249 })] })).toContain(
    "n1 and n3 took over its symbols in 1.2 s, at 09:12.",
  );
  expect(of({ moves: [move("n3", { pause_ms: 900 }), move("n1")] })).toContain("its symbols, at 09:12.");
  expect(of({ all: nodes("alive", "failed", "alive", "alive", "alive") })).toMatch(/\| Restart n2\.$/);
});

test("a node that has ended with an error shows it", () => {
  const cause = "Node n2 has ended with an error: sync 1.wal: input/output error.";
  const issues = [{ kind: "node down", node: "n2", text: `${cause} Remove the cause, and restart it.` }];
  expect(problemsOf(known({ all: nodes("alive", "failed", "alive"), issues })).map((p) => p.text)).toEqual([
    `${cause} Restart n2: another failure would stop trading.`,
  ]);
});

test("without a quorum, Health says how many nodes to restart", () => {
  const k = known({ quorum: false, all: nodes("alive", "failed", "alive"), missing: ["n3"] });
  expect(problemsOf(k).map(told)).toEqual([
    "danger: Nothing is traded | 2 of 3 nodes do not answer. Restart one. Orders at the exchange stay in place.",
  ]);
  expect(k.cluster.nodes.map((n) => nodeNote(n, k))).toEqual(["alone", "silent", "silent"]);
  expect(problemsOf(known({ quorum: false }))[0]?.text).toContain("no leader");
});

test("an isolated node does not claim that nothing is traded", () => {
  const k = known({ quorum: false, all: nodes("alive", "failed", "failed") });
  k.cluster.isolated = true;
  expect(problemsOf(k).map((p) => p.title)).toEqual(["n1 is isolated"]);
});

test("a cluster whose nodes are all up can still depend on one", () => {
  const k = known({});
  Object.assign(k.cluster, { failure_tolerance: 0, needed: ["n2"] });
  expect(told(resilienceOf(k))).toBe("plain: 3 nodes are up | Trading stops without n2.");
});

test("only a cluster that survives a failure is called good", () => {
  expect(told(resilienceOf(known({})))).toBe(
    "good: All 3 nodes are up | If one fails, the others take over its symbols.",
  );
  expect(resilienceOf(known({ moves: [move("n1", { pause_ms: 1200 })] })).text).toContain(
    "n1 took over n2's symbol in 1.2",
  );
  expect(resilienceOf(known({ all: nodes("alive", "alive") })).tone).toBe("plain");
});

test("a move is shown for ten minutes", () => {
  const active = [
    { symbol: "A", node: "n1", takeover: move("n1") },
    { symbol: "B", node: "n1" },
  ] as unknown as SymbolStatus[];
  expect([...recentMoves(active, at / 1000 + 599_000).keys()]).toEqual(["A"]);
  expect(recentMoves(active, at / 1000 + 600_000).size).toBe(0);
});

test("moved symbols are marked, struck out only after a failure, and first among many", () => {
  const moves = new Map([
    ["A", move("n1")],
    ["B", move("n3", { reason: "handover" })],
  ]);
  const of = (node: string, symbols: ClusterSymbol[], trades = true) => {
    const { chips, more } = chipsOf(node, trades, symbols, moves);
    return [...chips.map((c) => `${c.symbol} ${c.look}`.trim()), more];
  };
  const few = [owned("A", "n1"), owned("B", "n3"), owned("C", "n1")];
  expect(of("n1", few)).toEqual(["C", "A moved", 0]);
  expect(of("n2", few)).toEqual(["A gone", 0]);
  expect(of("n1", few, false)).toEqual(["A gone", "C gone", 0]);
  expect(of("n1", [..."DEFG"].map((s) => owned(s, "n1")).concat(few))).toEqual(["A moved", "D", "E", 3]);
});

test("activity has fills and events, newest first, and one entry for many symbols that move together", () => {
  const moved = (symbol: string, node: string) => ({
    time_us: 3,
    kind: "owner",
    symbol,
    node,
    text: "moved here from n2 (epoch 2)",
  });
  const events = [
    ...[..."ABCD"].map((s) => moved(s, "n1")),
    moved("E", "n3"),
    { time_us: 1, kind: "member", node: "n2", text: "has failed" },
  ];
  const fill = {
    time_us: 2,
    side: "SELL",
    symbol: "XRPUSDT",
    book: "grid",
    client_order_id: "x",
    exit: "stop_loss",
  } as PositionFill;
  const entries = entriesOf([fill], events);
  expect(
    entries.map((e) =>
      e.kind === "orders" ? e.fill.symbol : e.kind === "cluster" && `${e.lead} ${e.symbols.join("")}`.trim(),
    ),
  ).toEqual(["n1 took over ABCD", "n3 took over E", "XRPUSDT", "n2 failed"]);
});
