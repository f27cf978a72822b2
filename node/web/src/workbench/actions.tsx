// What the user can do with the strategy on the bench: keep its backtest, store it, and trade with it.

import { useState } from "preact/hooks";
import * as api from "../api";
import { faultsOf, settingsOf } from "../draft";
import { strategyPath } from "../route";
import { BookFields } from "../start/fields";
import { moneyName, overview } from "../store";
import { Button, DialogForm, closeDialog, confirm, openDialog } from "../ui";
import { loadCatalog, nameFault, versionOf, versions } from "./catalog";
import { useLoaded } from "./load";
import * as requests from "./requests";
import { readDraft, writeDraft } from "./saved";
import type { Trial } from "./trial";
import type { Account } from "../api.gen";

/** The label of the button that starts trading, and what it trades with, by the cluster's kind of money. */
const starts: Record<Account["money"], [label: string, money: string]> = {
  paper: ["Start on paper", "real prices and play money."],
  simulated: ["Start on paper", "generated prices and play money."],
  test: ["Start with test money", "the orders go to the exchange's demo or test account."],
  real: ["Start with real money", "the orders go to your account, and this can lose money."],
  "": ["Start", "the cluster has not reached its account yet, so the money may be real."],
};

const money = () => overview.value?.account.money ?? "";

export function Actions({ trial: t, kept, started }: { trial: Trial; kept: () => void; started: () => void }) {
  const valid = t.sound && t.faults.length === 0;
  return (
    <div class="buttons">
      {t.changed && <Button onClick={() => discard(t)}>Discard draft</Button>}
      {!t.changed && t.stored?.added_us && <Button need="admin" onClick={() => remove(t.stored!.name)}>Remove version</Button>}
      <Button need="trade" disabled={!valid || t.market.rows.length === 0} onClick={() => openDialog(() => <KeepForm trial={t} done={kept} />)}>Keep backtest</Button>
      {t.unstored && <Button need="admin" disabled={!t.sound} onClick={() => openDialog(() => <StoreForm trial={t} />)}>Store</Button>}
      {money() === "real" && <Button onClick={() => openDialog(PaperHelp)}>Start on paper</Button>}
      <Button kind={money() === "real" ? "danger" : "primary"} need={t.unstored ? "admin" : "trade"} disabled={!valid} onClick={() => openDialog(() => <StartForm trial={t} done={started} />)}>
        {starts[money()][0]}
      </Button>
    </div>
  );
}

function discard(t: Trial): void {
  confirm({
    title: `Discard the draft of ${t.name}?`,
    text: "Your changes are only in this browser. Kept backtests keep their copy of the script.",
    action: "Discard",
    danger: true,
    run: async () => {
      if (t.stored || t.id.endsWith(".star")) t.discard();
      else {
        writeDraft(t.id, { params: {} });
        location.hash = "#/strategies";
      }
      return `The draft of ${t.name} is discarded`;
    },
  });
}

function remove(id: string): void {
  confirm({
    title: `Remove ${id}?`,
    text: "This version is deleted from the cluster. That works only if no symbol has it.",
    action: "Remove",
    danger: true,
    run: async () => {
      await requests.removeStrategy(id);
      await loadCatalog();
      location.hash = "#/strategies";
      return `${id} is removed`;
    },
  });
}

function KeepForm({ trial: t, done }: { trial: Trial; done: () => void }) {
  const [name, setName] = useState("");
  return (
    <DialogForm
      title="Keep this backtest"
      action="Keep"
      run={async () => {
        await requests.startBacktest({ ...t.request, name: name.trim() });
        done();
        return "The backtest is kept";
      }}
    >
      <p>The node keeps it with its script, settings and period. It gets a link, and you can compare it with others.</p>
      <label class="field">
        <span>Name <small>optional, such as what you have tried</small></span>
        <input autoComplete="off" maxLength={100} value={name} onInput={(e) => setName(e.currentTarget.value)} />
      </label>
    </DialogForm>
  );
}

/** Opens a version that was just stored in place of the draft. The sliders stay where they are. */
async function openStored(t: Trial, id: string): Promise<void> {
  writeDraft(t.id, { params: {} });
  writeDraft(id, { ...readDraft(id), params: t.moved });
  await loadCatalog();
  if (id === t.id) t.discard();
  location.hash = strategyPath(id);
}

const nextVersion = (name: string) => `version ${versionOf(versions(name)[0]?.name ?? "") + 1} of ${name}`;

function StoreForm({ trial: t }: { trial: Trial }) {
  const [name, setName] = useState(t.name);
  const fault = nameFault(name);
  return (
    <DialogForm
      title="Store the script in the cluster"
      action="Store"
      ready={fault === ""}
      run={async () => {
        const stored = await requests.addStrategy(name, t.source!);
        await openStored(t, stored.name);
        return `${stored.name} is stored`;
      }}
    >
      <label class="field">
        <span>Name</span>
        <input autoComplete="off" autoCapitalize="none" value={name} onInput={(e) => setName(e.currentTarget.value.trim().toLowerCase())} />
      </label>
      {fault ? <p class="error">{fault}</p> : <p class="note">This becomes {nextVersion(name)}. Symbols stay on the version that they trade with.</p>}
    </DialogForm>
  );
}

function StartForm({ trial: t, done }: { trial: Trial; done: () => void }) {
  const { symbol } = t.market.setup;
  const [draft, setDraft] = useState(t.draft);
  const settings = useLoaded(symbol, () => api.setting(symbol));
  const before = settings.data?.books.find((b) => b.book === draft.book);
  const faults = [settings.error, ...faultsOf(t.strategy, draft)].filter(Boolean);
  const [label, what] = starts[money()];
  return (
    <DialogForm
      title={`Trade ${symbol} with ${t.name}`}
      action={label}
      kind={money() === "real" ? "danger" : "primary"}
      ready={settings.data !== null && faults.length === 0}
      run={async () => {
        const id = t.unstored ? (await requests.addStrategy(t.name, t.source!)).name : t.strategy.name;
        // The comparison with a backtest needs the stored trades.
        await api.start(symbol, { store: true, book: draft.book, trading: { ...settingsOf(draft), strategy: id } });
        await (t.unstored ? openStored(t, id) : loadCatalog());
        done();
        return `${id} trades ${symbol}`;
      }}
    >
      <p class="notice-line"><b>{moneyName}:</b> {what}</p>
      <BookFields strategies={[t.strategy]} draft={draft} set={setDraft} fixed />
      <label class="field">
        <span>Name <small>of this book of {symbol}</small></span>
        <input autoComplete="off" required value={draft.book} onInput={(e) => setDraft({ ...draft, book: e.currentTarget.value.trim() })} />
      </label>
      {before && <p class="notice-line">{symbol} has this book already, with {before.strategy}. It gets these settings and keeps its positions. Choose another name to trade beside it.</p>}
      <p class="note">{t.unstored && `The script is stored first, as ${nextVersion(t.name)}. `}The trades of {symbol} are stored from now on, so that you can compare with a backtest.</p>
      {faults.map((f) => <p class="error" key={f}>{f}</p>)}
    </DialogForm>
  );
}

function PaperHelp() {
  return (
    <form method="dialog">
      <h2 id="dialog-title">Paper trading needs a node of its own</h2>
      <p>This cluster trades with real money, and a cluster has one kind of money. Start a paper node on your computer. It needs no account:</p>
      <p><code>hedgehog node --exchange paper --data-dir paper</code></p>
      <p>Open the page that it names, and copy the script into a new strategy there. On a machine that runs another node, it needs other ports: see <code>hedgehog node --help</code>.</p>
      <div class="buttons">
        <Button onClick={closeDialog}>Close</Button>
      </div>
    </form>
  );
}
