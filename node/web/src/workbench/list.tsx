// The list of strategies: the user's own, the built-in ones and the gallery.

import { useState } from "preact/hooks";
import { moment } from "../format";
import { strategyPath, symbolPath } from "../route";
import { Badge, Button, Choice, DialogForm, Section, Table, openDialog } from "../ui";
import { booksOf, catalog, nameFault, nameOf, versionOf, versions } from "./catalog";
import { KeptRuns } from "./runs";
import { drafts, writeDraft } from "./saved";
import type { Example } from "../api.gen";

export function StrategyList({ examples }: { examples: Example[] }) {
  return (
    <>
      <div class="head">
        <h1>Strategies</h1>
        <div class="buttons">
          <Button kind="primary" need="trade" onClick={() => openDialog(() => <NewForm template={examples[0]?.source ?? ""} />)}>New strategy</Button>
        </div>
      </div>
      <Own />
      <Section title="Built in">
        <ul class="tiles">
          {catalog.value.filter((s) => !s.added_us).map((s) => (
            <li key={s.name}>
              <a href={strategyPath(s.name)}>{s.name}</a>
              <p>{s.summary}</p>
              <Where name={s.name} />
            </li>
          ))}
        </ul>
      </Section>
      <Section title="Gallery" extra={<span class="unit">short scripts to read, change and store</span>}>
        <ul class="tiles">
          {examples.map((e) => (
            <li key={e.name}>
              <a href={strategyPath(`${e.name}.star`)}>{e.name}</a>
              <p>{e.summary}</p>
            </li>
          ))}
        </ul>
      </Section>
      <KeptRuns />
    </>
  );
}

/** The stored scripts, and the drafts of this browser. */
function Own() {
  const changed = drafts();
  const names = new Set([...catalog.value.filter((s) => s.added_us).map((s) => s.name), ...changed].map(nameOf));
  const rows = [...names].sort().map((name) => {
    const [stored, own] = [versions(name), changed.filter((id) => nameOf(id) === name)];
    return { name, stored, own, id: stored[0]?.name ?? own[0]! };
  });
  return (
    <Section title="Your own">
      <Table
        caption="Your own strategies"
        rows={rows}
        id={(r) => r.name}
        empty="None yet. Write a new one, or open one from the gallery and change it."
        columns={[
          {
            head: "Strategy",
            main: true,
            cell: (r) => (
              <>
                <a href={strategyPath(r.id)}>{r.name}</a> <span class="unit issue">{r.stored[0]?.summary}</span>
              </>
            ),
          },
          {
            head: "Versions",
            cell: (r) => (
              <span class="badges">
                {r.own.map((id) => <a key={id} class="chip" href={strategyPath(id)}>draft{versionOf(id) > 0 && ` of ${versionOf(id)}`}</a>)}
                {r.stored.slice(0, 5).map((s) => <a key={s.name} class="chip" href={strategyPath(s.name)} aria-label={s.name}>{versionOf(s.name)}</a>)}
                {r.stored.length > 5 && "…"}
              </span>
            ),
          },
          { head: "Stored", wide: true, cell: (r) => (r.stored[0] ? <time>{moment(r.stored[0].added_us!)}</time> : "only in this browser") },
          { head: "Symbols", cell: (r) => <Where name={r.name} otherwise="–" /> },
        ]}
      />
    </Section>
  );
}

/** The symbols that a strategy trades, with its version there. */
export function Where({ name, otherwise }: { name: string; otherwise?: string }) {
  const books = booksOf(name).filter((b) => b.status !== "off");
  if (books.length === 0) return <>{otherwise}</>;
  return (
    <span class="badges">
      {books.slice(0, 8).map((b) => (
        <a key={`${b.symbol} ${b.book}`} class="chip" href={symbolPath(b.symbol)}>
          <span class={`dot ${b.status === "on" ? "on" : "half"}`} aria-hidden="true" />
          {b.symbol}
          {versionOf(b.strategy.name) > 0 && <span class="unit">version {versionOf(b.strategy.name)}</span>}
        </a>
      ))}
      {books.length > 8 && <Badge>and {books.length - 8} more</Badge>}
    </span>
  );
}

const beginnings = ["A complete example", "An empty editor"] as const;

function NewForm({ template }: { template: string }) {
  const [name, setName] = useState("");
  const [begin, setBegin] = useState<(typeof beginnings)[number]>(beginnings[0]);
  const taken = versions(name).length > 0 || drafts().includes(name);
  const fault = taken ? `There is a strategy ${name} already: choose another name` : nameFault(name);
  return (
    <DialogForm
      title="New strategy"
      action="Create"
      ready={fault === ""}
      run={async () => {
        writeDraft(name, { source: begin === beginnings[0] ? template : "", params: {} });
        location.hash = strategyPath(name);
        return `${name} is a draft in this browser until you store it`;
      }}
    >
      <label class="field">
        <span>Name</span>
        <input autoComplete="off" autoCapitalize="none" value={name} onInput={(e) => setName(e.currentTarget.value.trim().toLowerCase())} />
      </label>
      {name !== "" && fault !== "" && <p class="error">{fault}</p>}
      <Choice legend="Begin with" options={beginnings} name={(b) => b} chosen={begin} choose={setBegin} />
    </DialogForm>
  );
}
