// The name of the open strategy, and the list from which another is chosen.

import { useState } from "preact/hooks";
import type { Strategy } from "../api.gen";
import { strategyPath } from "../route";
import { canTrade } from "../start/plan";
import { Badge, Button, Choice, DialogForm, Icon, Input, openDialog, Popover } from "../ui";
import { booksOf, catalog, examples, nameFault, nameOf, scriptName, versionOf, versions } from "./catalog";
import { drafts, writeDraft } from "./saved";
import type { Trial } from "./trial";

export function Chooser({ trial: t }: { trial: Trial }) {
  const fits = (s: Strategy) => canTrade(s, t.market.setup.symbol);
  const state = t.changed
    ? "Draft"
    : t.stored?.added_us
      ? `Version ${versionOf(t.stored.name)}`
      : t.stored
        ? "Built in"
        : "Example";
  return (
    <>
      <h1 class="unseen">{t.name}</h1>
      <Popover
        label={`Strategy: ${t.name}`}
        class="row title"
        button={
          <>
            <span class="cut">{t.name}</span>
            <Icon name="down" class="dim" />
          </>
        }
      >
        {(close) => (
          <>
            <div class="choices">
              <Button
                kind="quiet"
                icon="plus"
                need="trade"
                onClick={() => {
                  close();
                  openDialog(() => <NewForm />);
                }}
              >
                New strategy…
              </Button>
            </div>
            <Links title="Your own" links={own(fits)} close={close} />
            <Links
              title="Built in"
              links={catalog.value
                .filter((s) => !s.added_us && fits(s))
                .map((s) => ({ ...s, id: s.name, where: whereOf(s.name) }))}
              close={close}
            />
            <ExampleLinks close={close} />
          </>
        )}
      </Popover>
      <Badge>{state}</Badge>
    </>
  );
}

interface Link {
  id: string;
  name: string;
  summary?: string | undefined;
  state?: string;
  where?: string;
}

/** Returns the latest version of each saved script that fits, and the drafts of this browser. */
function own(fits: (s: Strategy) => boolean): Link[] {
  const names = new Set(catalog.value.filter((s) => s.added_us && fits(s)).map((s) => nameOf(s.name)));
  const saved = [...names].map((name): Link => {
    const latest = versions(name)[0]!;
    return {
      id: latest.name,
      name,
      summary: latest.summary,
      state: `version ${versionOf(latest.name)}`,
      where: whereOf(name),
    };
  });
  const changed = drafts().map((id) => ({
    id,
    name: nameOf(id),
    state: versionOf(id) > 0 ? `draft of version ${versionOf(id)}` : "draft",
  }));
  return [...changed, ...saved].sort((a, b) => a.name.localeCompare(b.name));
}

/** Returns the symbols that a strategy trades, with its version there. */
function whereOf(name: string): string {
  const books = booksOf(name).filter((b) => b.status !== "off");
  const first = books
    .slice(0, 3)
    .map((b) => (b.strategy.added_us ? `${b.symbol} (version ${versionOf(b.strategy.name)})` : b.symbol));
  return first.join(", ") + (books.length > 3 ? ` and ${books.length - 3} more` : "");
}

export function ExampleLinks({ close }: { close: () => void }) {
  return <Links title="Examples" links={examples.value.map((e) => ({ ...e, id: `${e.name}.star` }))} close={close} />;
}

function Links({ title, links, close }: { title: string; links: Link[]; close: () => void }) {
  if (links.length === 0) return null;
  return (
    <div class="choices">
      <h2>{title}</h2>
      <ul aria-label={title}>
        {links.map((l) => (
          <li key={l.id}>
            <a href={strategyPath(l.id)} onClick={close}>
              {l.name} <span class="count">{l.state}</span>
              <small class="dim">{l.summary}</small>
              {l.where && <small class="soft">Trades {l.where}</small>}
            </a>
          </li>
        ))}
      </ul>
    </div>
  );
}

/** The field for the name of a script. It says how the text is converted. */
export function NameInput({
  text,
  set,
  fault,
  help,
}: {
  text: string;
  set: (text: string) => void;
  fault: string;
  help: string;
}) {
  const name = scriptName(text);
  return (
    <Input
      label="Name"
      value={text}
      set={set}
      error={text !== "" ? fault : ""}
      help={`${name !== text ? `Its name will be ${name}. ` : ""}${help}`}
    />
  );
}

const beginnings = ["A complete example", "An empty editor"] as const;

function NewForm() {
  const [text, setText] = useState("");
  const [begin, setBegin] = useState<(typeof beginnings)[number]>(beginnings[0]);
  const name = scriptName(text);
  const taken = versions(name).length > 0 || drafts().includes(name);
  const fault = taken ? `A strategy named ${name} already exists: choose another name` : nameFault(name);
  return (
    <DialogForm
      title="New strategy"
      action="Create"
      ready={fault === ""}
      run={async () => {
        writeDraft(name, { source: begin === beginnings[0] ? (examples.value[0]?.source ?? "") : "", params: {} });
        location.hash = strategyPath(name);
        return `${name} is a draft in this browser until you save it`;
      }}
    >
      <NameInput text={text} set={setText} fault={fault} help="Only this browser has the draft until you save it." />
      <div class="field">
        <span>Begin with</span>
        <Choice legend="Start from" options={beginnings} name={(b) => b} chosen={begin} choose={setBegin} />
      </div>
    </DialogForm>
  );
}
