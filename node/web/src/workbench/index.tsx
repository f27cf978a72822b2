// The workbench: strategies, their editor and their backtests. The page loads it when one of its views opens.

import { useLayoutEffect } from "preact/hooks";
import { type Route, strategyPath } from "../route";
import { Bench } from "./bench";
import { catalog, examples, loadCatalog, versions } from "./catalog";
import { Divider } from "./divider";
import { KeptView } from "./keptview";
import { useLoaded } from "./load";
import * as requests from "./requests";
import { readDraft, readLatest, writeLatest } from "./saved";
import { Waiting } from "./waiting";
import "./workbench.css";

export function Workbench({ route: r }: { route: Route }) {
  const all = useLoaded("", loadCatalog, { again: () => 5000 });
  const gallery = useLoaded("", async () => (examples.value = await requests.examples()), {
    again: (data) => (data ? 0 : 5000),
  });
  const kept = r.view === "backtest" ? r.id.split(",") : r.view === "backtests" ? [] : undefined;
  if (kept?.length === 1)
    return (
      <>
        <KeptView key={kept[0]} id={kept[0]!} />
        <Divider />
      </>
    );
  if (!all.data || !gallery.data) return <Waiting title="Workbench" error={all.error || gallery.error} />;
  const id = r.view === "strategy" ? r.id : usual();
  return <Opened key={id} id={id} kept={kept} />;
}

/** Finds what an id stands for: a built-in strategy, a version, the latest version of a name, an example, or only a draft. */
function find(id: string) {
  const stored = catalog.value.find((s) => s.name === id) ?? versions(id)[0];
  const example = examples.value.find((e) => `${e.name}.star` === id);
  return stored || example || readDraft(id).source !== undefined ? { stored, example } : null;
}

/** Returns the strategy to open if the address names none: the one that was open last, or else the first example. */
function usual(): string {
  return [readLatest(), `${examples.value[0]?.name}.star`].find(find) ?? catalog.value[0]?.name ?? "";
}

function Opened({ id, kept }: { id: string; kept: string[] | undefined }) {
  const found = find(id);
  const version = found?.stored?.added_us ? found.stored.name : null;
  const script = useLoaded(version, () => requests.strategy(version!));
  const exists = found !== null;
  useLayoutEffect(() => {
    if (exists) writeLatest(id);
  }, [id, exists]);
  if (!found) {
    return (
      <Waiting
        title="No such strategy"
        error={`There is no stored strategy ${id}, and this browser has no draft of it.`}
      >
        <a class="button" href={strategyPath(usual())}>
          Open another
        </a>
      </Waiting>
    );
  }
  if (version && script.data?.name !== version) return <Waiting title="Workbench" error={script.error} />;
  return (
    <>
      <Bench
        id={id}
        stored={found.stored}
        original={version ? script.data?.source : found.example?.source}
        kept={kept}
      />
      <Divider />
    </>
  );
}
