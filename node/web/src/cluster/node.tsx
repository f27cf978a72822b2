// The panel of a node, with its symbols.

import type { ClusterNode, ClusterStatus, ClusterSymbol } from "../api.gen";
import { age, assetsOf, isPerpetual, stamp } from "../format";
import { statuses } from "../prices";
import { symbolPath } from "../route";
import { clustered, missing, moves, now, status, symbols } from "../store";
import { Badge, Menu, Nothing, Scroll, Section } from "../ui";
import { nodeItems } from "./actions";
import { dotOf, leaderOf, leaseOf, tradingOf } from "./facts";

const ownedBy = (node: string) => symbols.value?.filter((s) => s.node === node) ?? [];

export function NodePanel({ cluster: c, node: n }: { cluster: ClusterStatus; node: ClusterNode }) {
  const alive = n.state === "alive";
  const owned = ownedBy(n.name);
  const load = owned.reduce((total, s) => total + s.weight, 0);
  const lease = leaseOf(n.name, status.value?.symbols ?? []);
  const items = nodeItems(c, n);
  return (
    <section class={`panel member ${n.state}`} aria-label={`Node ${n.name}`} data-node={n.name}>
      <div class="head">
        <i class={n.state === "left" ? "dot off" : dotOf(n, c, missing.value)} />
        <h2>{n.name}</h2>
        <small class={n.state === "failed" ? "danger" : "dim"} data-state={n.state}>
          {alive ? `up ${age(n.uptime_seconds)}` : <Down node={n} />}
        </small>
        <span class="end" />
        {items.length > 0 && <Menu label={`Actions for ${n.name}`} items={items} />}
      </div>
      <div class="row">
        {clustered.value && (
          <Badge tone={n.name === leaderOf(c) ? "accent" : "plain"}>
            {n.name === leaderOf(c)
              ? "Leader"
              : { leader: "Voter", voter: "Voter", "non-voter": "Non-voter", none: "Not a member" }[n.role]}
          </Badge>
        )}
        {n.faults && <Badge tone="warn">{n.excluded ? "Excluded" : "Unhealthy"}</Badge>}
        {n.draining && <Badge tone="warn">Draining</Badge>}
        {alive && lease === 0 && <Badge tone="warn">Cannot trade</Badge>}
        {alive && missing.value.includes(n.name) && <Badge tone="warn">No answer</Badge>}
      </div>
      {n.faults?.map((f) => (
        <p key={f.kind} class="fault small">
          {f.text.charAt(0).toUpperCase() + f.text.slice(1)}
        </p>
      ))}
      <dl class="pairs small">
        <dt>Symbols</dt>
        <dd>
          {owned.length}
          {load !== owned.length && <span class="dim">, weight {load}</span>}
        </dd>
        <dt>Version</dt>
        <dd>
          <span class="sign">{n.release ?? (n.version || <Nothing />)}</span>
        </dd>
        {clustered.value && (
          <>
            <dt>Address</dt>
            <dd>{n.address || <Nothing />}</dd>
          </>
        )}
        {c.nodes.some((o) => o.zone) && (
          <>
            <dt>Zone</dt>
            <dd>{n.zone || <Nothing />}</dd>
          </>
        )}
        {c.nodes.some((o) => o.weight !== 1) && (
          <>
            <dt>Weight</dt>
            <dd>{n.weight}</dd>
          </>
        )}
      </dl>
      <Symbols label={`Symbols of ${n.name}`} owned={owned} trades={alive && c.quorum} />
    </section>
  );
}

function Down({ node: n }: { node: ClusterNode }) {
  return (
    <>
      {n.state === "failed" ? "failed" : "stopped"} {stamp(n.since_us, now.value)}
    </>
  );
}

/** The symbols that wait for a node, if there are any. */
export function Unassigned() {
  const owned = ownedBy("");
  if (owned.length === 0) return null;
  return (
    <Section title="No node" class="member" extra={<Badge tone="warn">Not assigned yet</Badge>}>
      <Symbols label="Symbols without a node" owned={owned} trades={false} />
    </Section>
  );
}

/** Symbols as chips, those that have moved first. trades tells whether their node can send orders. */
function Symbols({ label, owned, trades }: { label: string; owned: ClusterSymbol[]; trades: boolean }) {
  if (owned.length === 0) return <p class="empty dim">No symbols.</p>;
  const moved = (s: ClusterSymbol) => moves.value.get(s.symbol)?.node === s.node;
  return (
    <Scroll label={label}>
      <ul class="chips">
        {[...owned.filter(moved), ...owned.filter((s) => !moved(s))].map((s) => {
          const [dot, state] = signs[trades ? tradingOf(statuses.value.get(s.symbol)) : "off"];
          const [base, quote] = assetsOf(s.symbol);
          const notes = [s.pin && "pinned", s.next && `to ${s.next}`, moved(s) && "moved"].filter(Boolean).join(", ");
          return (
            <li key={s.symbol} class={notes ? "noted" : undefined}>
              <a href={symbolPath(s.symbol)} class={moved(s) ? "chip moved" : "chip"} data-symbol={s.symbol}>
                <i class={`dot ${dot}`} role="img" aria-label={state} title={state} />
                <span>
                  {base}
                  <span class="soft">
                    {quote}
                    {isPerpetual(s.symbol) && ".P"}
                  </span>
                </span>
                {notes && <span class="end soft">{notes}</span>}
              </a>
            </li>
          );
        })}
      </ul>
    </Scroll>
  );
}

const signs = {
  on: ["", "traded"],
  shutdown: ["half", "finishing"],
  stopping: ["half", "stopping"],
  off: ["off", "not traded"],
} as const;
