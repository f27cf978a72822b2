// The view Activity: fills, the audit log and the cluster's events. The node searches all stored fills and changes.

import { useEffect, useMemo, useState } from "preact/hooks";
import * as api from "../api";
import { polled } from "../polled";
import { events } from "../store";
import { Choice, Search } from "../ui";
import { type Entry, entriesOf, isRecorded, matches } from "./entries";
import { ActivityList, kindName, trading } from "./list";

const kinds = ["all", "orders", "changes", "cluster"] as const;

type Kind = (typeof kinds)[number];

const rows = 200;
/** The time after the last key until a search starts, in milliseconds. */
const typingPause = 250;

async function load(kind: Kind, search: string, signal: AbortSignal) {
  let problem = "";
  const failed = (error: Error) => {
    problem = error.message;
    return [];
  };
  // Signals would hide the other changes.
  const auditKinds = kind === "changes" && !search ? "settings,safety,orders,cluster,access" : "";
  const [fills, changes] = await Promise.all([
    kind === "all" || kind === "orders" ? api.positionFills(rows, search, signal).catch(failed) : [],
    kind === "all" || kind === "changes" ? api.auditLog(rows, search, auditKinds, signal).catch(failed) : [],
  ]);
  return { fills, changes, problem };
}

export function ActivityView() {
  const [kind, setKind] = useState<Kind>("all");
  const [typed, setTyped] = useState("");
  const [search, setSearch] = useState("");
  useEffect(() => {
    const timer = setTimeout(() => setSearch(typed.trim()), typingPause);
    return () => clearTimeout(timer);
  }, [typed]);
  const stored = useMemo(() => polled((signal) => load(kind, search, signal)), [kind, search]).value;
  const unrecorded = (trading.value ?? []).filter((e) => !isRecorded(e, stored?.changes ?? []));
  const isShown = (e: Entry) => (kind === "all" || e.kind === kind) && (e.kind !== "cluster" || matches(e, search));
  const found =
    stored && entriesOf(stored.fills, events.value, unrecorded, stored.changes).filter(isShown).slice(0, rows);
  return (
    <section class="panel" aria-label="Activity">
      <div class="head filters">
        <h1>Activity</h1>
        <span class="count">{found?.length === rows ? `latest ${rows}` : found?.length}</span>
        <Choice class="end" legend="Kind of activity" options={kinds} name={kindName} chosen={kind} choose={setKind} />
        <Search label="Search all history for a symbol, strategy, setting or user" value={typed} set={setTyped} />
      </div>
      {stored?.problem && <p class="incomplete dim">Incomplete: {stored.problem}</p>}
      <ActivityList
        entries={found}
        label="Fills, changes and events, latest first"
        empty={search || kind !== "all" ? "Nothing found." : "Nothing has happened yet."}
        detailed
      />
    </section>
  );
}
