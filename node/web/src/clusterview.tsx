// The view of the cluster: its nodes with their symbols, and the latest events.

import { useState } from "preact/hooks";
import * as api from "./api";
import { clock, count, span } from "./format";
import { symbolPath } from "./route";
import { arrived, cluster, events, missing, now, status, symbols } from "./store";
import { EventText, KindBadge } from "./eventsview";
import { Badge, Button, Choice, DialogForm, Figure, Preview, Section, confirm, openDialog } from "./ui";
import type { Book, ClusterNode, ClusterSymbol, Settings, SymbolStatus } from "./api.gen";

export function ClusterView() {
  const c = cluster.value;
  if (!c) return <p class="empty">Loading …</p>;
  const nodes = c.nodes ?? [];
  const owned = symbols.value ?? [];
  const unowned = owned.filter((s) => s.node === "");
  return (
    <>
      <h1 class="unseen">Cluster</h1>
      <Summary />
      <div class="nodes">
        {nodes.map((n) => (
          <NodeCard key={n.name} node={n} symbols={owned.filter((s) => s.node === n.name)} leader={c.leader} />
        ))}
        {unowned.length > 0 && (
          <section class="panel node" aria-label="Symbols without a node">
            <div class="panel-head">
              <h2>No node</h2>
              <Badge tone="warn">not assigned yet</Badge>
            </div>
            <Chips symbols={unowned} />
          </section>
        )}
      </div>
      <Section title="Latest events" extra={<a href="#/events">All events</a>}>
          <div role="log" aria-label="Latest events">
          <ol class="feed">
            {events.value.slice(0, 12).map((e) => (
              <li key={`${e.time_us} ${e.kind} ${e.node} ${e.symbol} ${e.text}`} class={now.value - e.time_us / 1000 < 6000 ? "fresh" : ""}>
                <time>{clock(e.time_us)}</time> <KindBadge kind={e.kind} /> <EventText event={e} />
              </li>
            ))}
          </ol>
          </div>
      </Section>
    </>
  );
}

function Summary() {
  const c = cluster.value!;
  const nodes = c.nodes ?? [];
  const alive = nodes.filter((n) => n.state === "alive").length;
  const trading = (status.value?.symbols ?? []).filter((s) => tradingOf(s) !== "off").length;
  return (
    <dl class="figures">
      <Figure name="Nodes alive">
        {alive} <span class="unit">of {nodes.length}</span>
      </Figure>
      <Figure name="Leader">
        {c.leader || "none"} <span class="unit">term {c.term}</span>
      </Figure>
      <Figure name="Quorum">{c.quorum ? "Yes" : <span class="loss">No</span>}</Figure>
      <Figure name="Symbols traded">
        {trading} <span class="unit">of {symbols.value?.length ?? 0} assigned</span>
      </Figure>
      <Figure name="Assignment">
        <Button small need="admin" onClick={rebalance}>Rebalance</Button>
      </Figure>
    </dl>
  );
}

function NodeCard({ node: n, symbols: owned, leader }: { node: ClusterNode; symbols: ClusterSymbol[]; leader: string }) {
  const alive = n.state === "alive";
  const load = owned.reduce((total, s) => total + s.weight, 0);
  const lease = leaseOf(owned);
  return (
    <section class={`panel node ${alive ? "" : "down"}`} aria-label={`Node ${n.name}`} data-node={n.name}>
      <div class="panel-head">
        <h2>{n.name}</h2>
        <span class="badges">
          {n.name === leader && <Badge tone="busy">leader</Badge>}
          {n.role !== "leader" && n.role !== "none" && <Badge>{n.role}</Badge>}
          {n.draining && <Badge tone="warn">draining</Badge>}
          {lease === 0 && alive && <Badge tone="warn">no lease</Badge>}
          {alive && missing.value.includes(n.name) && <Badge tone="warn">no answer</Badge>}
          <Badge tone={alive ? "good" : "bad"}>{alive ? "● alive" : `✕ ${n.state}`}</Badge>
        </span>
      </div>
      <dl class="facts">
        <div>
          <dt>Load</dt>
          <dd>
            {count(owned.length, "symbol")}
            {load !== owned.length && `, weight ${load}`}
          </dd>
        </div>
        {lease !== null && lease > 0 && (
          <div title="The node may send orders for this long. It renews the lease several times a second.">
            <dt>Lease</dt>
            <dd>{(lease / 1000).toFixed(1)}&nbsp;s</dd>
          </div>
        )}
        <div>
          <dt>{alive ? "Up" : "Since"}</dt>
          <dd>{alive ? span(n.uptime_seconds) : clock(n.since_us)}</dd>
        </div>
        <div>
          <dt>Version</dt>
          <dd>{n.release ?? n.version}</dd>
        </div>
        {n.zone && (
          <div>
            <dt>Zone</dt>
            <dd>{n.zone}</dd>
          </div>
        )}
        {n.weight !== 1 && (
          <div>
            <dt>Weight</dt>
            <dd>{n.weight}</dd>
          </div>
        )}
      </dl>
      <Chips symbols={owned} />
      <NodeActions node={n} leader={leader} />
    </section>
  );
}

/**
 * Returns the remaining time of a node's lease in milliseconds, given the symbols that it owns. Returns null
 * if there is no status of any of them.
 */
function leaseOf(owned: ClusterSymbol[]): number | null {
  const known = (status.value?.symbols ?? []).filter((s) => owned.some((o) => o.symbol === s.symbol && o.node === s.node));
  return known.length === 0 ? null : Math.max(...known.map((s) => s.lease_ms ?? 0));
}

function NodeActions({ node: n, leader }: { node: ClusterNode; leader: string }) {
  const alive = n.state === "alive";
  const act = (what: Parameters<typeof api.changeNode>[0], title: string, action: string, text: string, danger = false) => () =>
    confirm({
      title,
      text,
      action,
      danger,
      ...(what === "transfer-leader" ? {} : { plan: () => api.changeNode(what, n.name, true) }),
      run: async () => {
        await api.changeNode(what, n.name, false);
        return `${action}: ${n.name}`;
      },
    });
  return (
    <div class="buttons start">
      {alive && n.name !== leader && n.role === "voter" && (
        <Button small need="admin" label={`Make leader: ${n.name}`}
          onClick={act("transfer-leader", `Make ${n.name} the leader?`, "Make leader", "Trading continues during the change.")}>
          Make leader
        </Button>
      )}
      {n.draining ? (
        <Button small need="admin" label={`Undrain ${n.name}`}
          onClick={act("undrain", `Undrain ${n.name}?`, "Undrain", "It can run symbols again.")}>
          Undrain
        </Button>
      ) : (
        alive && (
          <Button small need="admin" label={`Drain ${n.name}`}
            onClick={act("drain", `Drain ${n.name}?`, "Drain", "Its symbols move to other nodes. It gets no new ones until you undrain it.")}>
            Drain
          </Button>
        )
      )}
      {!alive && (
        <Button small kind="danger" need="admin" label={`Remove ${n.name}`}
          onClick={act("remove", `Remove ${n.name}?`, "Remove", "Its symbols move to the other nodes. It can join again after: hedgehog cluster readmit.", true)}>
          Remove
        </Button>
      )}
    </div>
  );
}

function Chips({ symbols: owned }: { symbols: ClusterSymbol[] }) {
  const settings = new Map((status.value?.symbols ?? []).map((s) => [s.symbol, s]));
  if (owned.length === 0) return <p class="empty">No symbols.</p>;
  return (
    <ul class="chips">
      {owned.map((s) => {
        const fresh = arrived.value.has(s.symbol);
        const of = settings.get(s.symbol);
        return (
          <li key={s.symbol}>
            <a href={symbolPath(s.symbol)} class={`chip ${fresh ? "fresh" : ""}`} data-symbol={s.symbol}>
              <TradingSign settings={of} />
              {s.symbol}
              {s.pin && <span title={`pinned to ${s.pin}`}> pinned</span>}
              {s.next && <span class="next"> → {s.next}</span>}
              {fresh && <span class="new"> moved</span>}
            </a>
          </li>
        );
      })}
    </ul>
  );
}

/** Returns the most active status of a symbol's books. */
export function tradingOf(s: Settings | undefined): Book["status"] {
  return (["on", "shutdown", "stopping"] as const).find((status) => s?.books.some((b) => b.status === status)) ?? "off";
}

function TradingSign({ settings }: { settings: SymbolStatus | undefined }) {
  switch (tradingOf(settings)) {
    case "on":
      return <span class="dot on" role="img" aria-label="traded" title="traded" />;
    case "shutdown":
    case "stopping":
      return <span class="dot half" role="img" aria-label="shutting down" title="shutting down" />;
    default:
      return <span class="dot" role="img" aria-label="not traded" title="not traded" />;
  }
}

/** Returns the state of a symbol in one word. */
export function stateOf(s: SymbolStatus | undefined): Book["status"] | "halted" | "problem" | "streaming" {
  if (s?.halted) return "halted";
  if (s?.trading_error) return "problem";
  const trading = tradingOf(s);
  return trading === "off" && s?.streaming ? "streaming" : trading;
}

export function TradingBadge({ settings }: { settings: SymbolStatus | undefined }) {
  const state = stateOf(settings);
  switch (state) {
    case "halted":
      return <Badge tone="warn">halted</Badge>;
    case "problem":
      return <Badge tone="bad">problem</Badge>;
    case "streaming":
      return <Badge>streaming</Badge>;
    default:
      return <StatusBadge status={state} />;
  }
}

/** The status of a book. */
export function StatusBadge({ status }: { status: Book["status"] }) {
  switch (status) {
    case "on":
      return <Badge tone="good">trading</Badge>;
    case "shutdown":
      return <Badge tone="warn">shutting down</Badge>;
    case "stopping":
      return <Badge tone="warn">stopping</Badge>;
    case "off":
      return <Badge>off</Badge>;
  }
}

function rebalance(): void {
  confirm({
    title: "Rebalance the cluster?",
    text: "This distributes all symbols as evenly as their weights allow. Many symbols may move.",
    action: "Rebalance",
    plan: () => api.rebalance(true),
    run: async () => `Rebalanced: ${count((await api.rebalance(false)).moves.length, "symbol")} moving`,
  });
}

const pinnings = ["now", "always"] as const;

/** Opens the form to move a symbol to another node, or to pin it. */
export function move(s: ClusterSymbol): void {
  openDialog(() => <MoveForm symbol={s} />);
}

function MoveForm({ symbol: s }: { symbol: ClusterSymbol }) {
  const nodes = (cluster.value?.nodes ?? []).filter((n) => n.state === "alive" && n.role !== "none");
  const [node, setNode] = useState(s.pin ?? nodes.find((n) => n.name !== s.node)?.name ?? "");
  const [pinning, setPinning] = useState<(typeof pinnings)[number]>(s.pin ? "always" : "now");
  const plan = (dryRun: boolean) => {
    if (node === "" || pinning === "always") return api.pin(s.symbol, node, dryRun);
    return api.assign({ symbols: [s.symbol], node }, dryRun);
  };
  return (
    <DialogForm
      title={`Move ${s.symbol}`}
      action={node === "" ? "Unpin" : "Move"}
      run={async () => {
        if (s.pin && pinning === "now" && node !== "") await api.pin(s.symbol, "", false);
        await plan(false);
        return node === "" ? `${s.symbol} is no longer pinned` : `${s.symbol} moves to ${node}`;
      }}
    >
      <p>The new node takes over its orders and positions.</p>
      <label class="field">
        <span>Node</span>
        <select value={node} onChange={(e) => setNode(e.currentTarget.value)}>
          {nodes.map((n) => (
            <option key={n.name} value={n.name} disabled={n.draining}>
              {n.name}{n.name === s.node ? " (owns it now)" : ""}{n.draining ? " (draining)" : ""}
            </option>
          ))}
          {s.pin && <option value="">any node</option>}
        </select>
      </label>
      {node !== "" && (
        <Choice legend="For how long" options={pinnings} chosen={pinning} choose={setPinning}
          name={(p) => (p === "now" ? "Move it now" : "Pin it there")} />
      )}
      <Preview plan={() => plan(true)} on={`${node} ${pinning}`} />
    </DialogForm>
  );
}
