// The view Activity: the latest fills and events of the cluster, with filters.

import { useState } from "preact/hooks";
import { Choice, Search } from "../ui";
import { matches } from "./entries";
import { ActivityList, activity } from "./list";

const kinds = { all: "All", orders: "Orders", cluster: "Cluster" };

type Kind = keyof typeof kinds;

export function ActivityView() {
  const [kind, setKind] = useState<Kind>("all");
  const [search, setSearch] = useState("");
  const found = activity.value?.filter((e) => (kind === "all" || e.kind === kind) && matches(e, search)) ?? null;
  return (
    <section class="panel" aria-label="Activity">
      <div class="head filters">
        <h1>Activity</h1>
        <span class="count">{found && `latest ${found.length}`}</span>
        <Choice
          class="end"
          legend="Kind of activity"
          options={Object.keys(kinds) as Kind[]}
          name={(k) => kinds[k]}
          chosen={kind}
          choose={setKind}
        />
        <Search label="Search for a symbol, a strategy, a node or a word" value={search} set={setSearch} />
      </div>
      <ActivityList
        entries={found}
        label="Fills and events, latest first"
        empty={activity.value?.length ? "Nothing found." : "Nothing has happened yet."}
      />
    </section>
  );
}
