// The view Cluster: its nodes with their symbols, and its events.

import { useState } from "preact/hooks";
import type { ClusterEvent, ClusterStatus } from "../api.gen";
import { clock, moment } from "../format";
import { symbolPath } from "../route";
import { cluster, events, missing, status, symbols } from "../store";
import { Button, Figure, Loading, Nothing, Scroll, Search, Section } from "../ui";
import { rebalance } from "./actions";
import { canTrade, leaderOf, spareVoters, tradingOf } from "./facts";
import { NodePanel, Unassigned } from "./node";
import "./cluster.css";

export function ClusterView() {
  const c = cluster.value;
  return (
    <>
      <h1 class="unseen">Cluster</h1>
      {c ? <Summary cluster={c} /> : <div class="panel ticker" />}
      {c ? (
        <Members cluster={c} />
      ) : (
        <div class="panel">
          <Loading />
        </div>
      )}
      <Events />
    </>
  );
}

function Summary({ cluster: c }: { cluster: ClusterStatus }) {
  const members = c.nodes.filter((n) => n.state !== "left");
  const traded = status.value?.symbols.filter((s) => tradingOf(s) !== "off" && canTrade(c, s)).length ?? 0;
  return (
    <section class="panel ticker" aria-label="Summary">
      <dl class="figures">
        <Figure name="Nodes up">
          {members.filter((n) => n.state === "alive").length} <small class="dim">of {members.length}</small>
        </Figure>
        <Figure name="Quorum">{c.quorum ? "Yes" : <span class="danger">No</span>}</Figure>
        <Figure name="Leader">{leaderOf(c) || <Nothing />}</Figure>
        <Figure name="Symbols traded">
          {traded} <small class="dim">of {symbols.value?.length ?? 0}</small>
        </Figure>
        <Figure name="Nodes that may fail">
          {c.quorum ? Math.max(0, spareVoters(c, missing.value)) : <Nothing />}
        </Figure>
      </dl>
      {members.length > 1 && (
        <Button class="end" need="admin" disabled={!c.quorum} onClick={rebalance}>
          Rebalance…
        </Button>
      )}
    </section>
  );
}

function Members({ cluster: c }: { cluster: ClusterStatus }) {
  return (
    <div class="stack">
      <div class="members">
        {c.nodes.map((n) => (
          <NodePanel key={n.name} cluster={c} node={n} />
        ))}
        <Unassigned />
      </div>
    </div>
  );
}

/** The number of events that are listed. The search finds older ones. */
const listed = 100;

const words = (e: ClusterEvent) => `${e.kind} ${e.symbol ?? ""} ${e.node ?? ""} ${e.text}`;

/** The events as the cluster records them, with terms and epochs. */
function Events() {
  const [search, setSearch] = useState("");
  const sought = search.trim().toLowerCase();
  const found = events.value.filter((e) => words(e).toLowerCase().includes(sought)).slice(0, listed);
  return (
    <Section title="Events" class="events" extra={<Search label="Search the events" value={search} set={setSearch} />}>
      <Scroll label="Cluster events" class="long">
        <div role="log" aria-label="Latest events">
          <ol class="feed">
            {found.map((e) => (
              <li key={`${e.time_us} ${words(e)}`}>
                <time title={moment(e.time_us)}>{clock(e.time_us)}</time>
                <p>
                  {e.symbol && (
                    <a class="subject" href={symbolPath(e.symbol)}>
                      {e.symbol}
                    </a>
                  )}
                  {e.symbol && e.node && " on "}
                  <b>{e.node}</b>
                  {e.symbol ? ": " : " "}
                  {e.text}
                </p>
                <span class="dim">{e.kind}</span>
              </li>
            ))}
          </ol>
        </div>
        {found.length === 0 && (
          <p class="empty dim">{sought ? "No events found." : "No events since the node started."}</p>
        )}
      </Scroll>
    </Section>
  );
}
