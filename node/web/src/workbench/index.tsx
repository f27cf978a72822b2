// The workbench: strategies, their editor and their backtests. The page loads it when one of its views opens.

import type { Route } from "../route";
import { Bench } from "./bench";
import { catalog, loadCatalog, versions } from "./catalog";
import { Comparison } from "./comparison";
import { StrategyList } from "./list";
import { useLoaded } from "./load";
import * as requests from "./requests";
import { RunView } from "./run";
import { RunsView } from "./runs";
import { readDraft } from "./saved";
import type { Example } from "../api.gen";
import "./workbench.css";

export function Workbench({ route }: { route: Route }) {
  return <div class="workbench"><View route={route} /></div>;
}

function View({ route: r }: { route: Route }) {
  const all = useLoaded("", loadCatalog, { again: () => 5000 });
  const examples = useLoaded("", requests.examples, { again: (data) => (data ? 0 : 5000) });
  if (r.view === "backtests") return <RunsView />;
  if (r.view === "backtest") return r.id.includes(",") ? <Comparison key={r.id} ids={r.id.split(",")} /> : <RunView key={r.id} id={r.id} />;
  if (!all.data || !examples.data) return <Waiting error={all.error || examples.error} />;
  return r.view === "strategy" ? <Opened key={r.id} id={r.id} examples={examples.data} /> : <StrategyList examples={examples.data} />;
}

/** Finds what an id stands for: a built-in strategy, a version, the latest version of a name, an example, or only a draft. */
function Opened({ id, examples }: { id: string; examples: Example[] }) {
  const stored = catalog.value.find((s) => s.name === id) ?? versions(id)[0];
  const script = useLoaded(stored?.added_us ? stored.name : null, () => requests.strategy(stored!.name));
  if (stored?.added_us && script.data?.name !== stored.name) return <Waiting error={script.error} />;
  const original = stored?.added_us ? script.data!.source : examples.find((e) => `${e.name}.star` === id)?.source;
  if (!stored && original === undefined && readDraft(id).source === undefined) {
    return (
      <>
        <h1>No such strategy</h1>
        <p>The cluster has no strategy {id}, and this browser has no draft of it. See <a href="#/strategies">all strategies</a>.</p>
      </>
    );
  }
  return <Bench id={id} stored={stored} original={original} />;
}

function Waiting({ error }: { error: string }) {
  return error ? <p class="error" role="alert">{error}</p> : <p class="empty">Loading …</p>;
}
