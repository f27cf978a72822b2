// The dialog that starts a strategy on a symbol, or changes its settings.

import { useEffect, useState } from "preact/hooks";
import * as api from "../api";
import type { Book, Settings, Strategy } from "../api.gen";
import { changesOf, type Draft, draftOf, faultsOf, type Rejection, rejectionOf, settingsOf } from "../draft";
import { isPerpetual, price } from "../format";
import { MoneyBadge } from "../frame/money";
import { assets, decimalsOf } from "../prices";
import { freeToInvest } from "../profit";
import { overview, status } from "../store";
import { useDay } from "../symbol/day";
import { SymbolPicker } from "../symbol/picker";
import { Change, Check, DialogForm, Input, Notice, openDialog, SymbolName, useAnswer } from "../ui";
import { BookFields, Loaded, Picked } from "./fields";
import { Outlook, type Period } from "./outlook";
import { freeName, proposed, strategyOf, withMoney } from "./plan";

/** A strategy as the workbench has it. */
export interface Trial {
  strategy: Strategy;
  draft: Draft;
  /** A script that save stores first. save returns the name of the version, and note announces it. */
  unsaved?: { source: string; note: string; save: () => Promise<string> } | undefined;
  /** The period and the slippage of the backtest. */
  period?: Period | undefined;
  started: (strategy: string, placed: { symbol: string; book: string }) => void | Promise<void>;
}

interface Options {
  /** The symbol that is chosen at first. */
  symbol?: string | undefined;
  /** A strategy that the symbol has already, to start it again. */
  book?: string | undefined;
  trial?: Trial;
}

/** Opens the dialog that starts a strategy. */
export const startStrategy = (o: Options = {}) => open(o, true);

/** Opens the dialog that changes the settings of a symbol's strategy. */
export const changeStrategy = (symbol: string, book: string) => open({ symbol, book }, false);

function open({ symbol, book, trial }: Options, start: boolean): void {
  const first = async () => (status.value?.symbols?.[0] ?? preferred(await api.settings()))?.symbol ?? "BTCUSDT";
  openDialog(() => (
    <Loaded
      title={start ? "Start a strategy" : `Settings for ${book}`}
      load={async () => api.setting(symbol || (await first()))}
    >
      {(settings, all) => {
        const found = settings.books.find((b) => b.book === book);
        const strategies = trial ? [trial.strategy] : found ? [strategyOf(found, all)] : all;
        return <Form first={settings} strategies={strategies} book={found} trial={trial} start={start} />;
      }}
    </Loaded>
  ));
}

const preferred = (all: Settings[]) => all.find((s) => s.symbol === "BTCUSDT") ?? all[0];

interface FormProps {
  /** The settings of the symbol that is chosen at first. */
  first: Settings;
  /** The strategies to choose from. */
  strategies: Strategy[];
  /** The book to change or to start again; missing for a new one. */
  book: Book | undefined;
  trial: Trial | undefined;
  start: boolean;
}

function Form({ first, strategies, book, trial, start }: FormProps) {
  const [{ symbol, books }, setSettings] = useState(first);
  const perpetual = isPerpetual(symbol);
  const fixed = Boolean(book || trial);
  const offered = strategies.filter((s) => fixed || !perpetual || s.perpetuals);
  const [edited, setDraft] = useState(() => trial?.draft ?? draftOf(proposed(offered, books), book));
  // A newly chosen symbol can rule out the chosen strategy.
  const draft = offered.some((s) => s.name === edited.strategy)
    ? edited
    : { ...draftOf(proposed(offered, books)), common: edited.common };
  const [typedName, setName] = useState<string | null>(null);
  const [keep, setKeep] = useState(true);
  const [rejected, setRejected] = useState<Rejection | null>(null);
  const balances = useAnswer(api.balances);
  useEffect(() => {
    if (rejected) document.querySelector<HTMLElement>("dialog [aria-invalid=true]")?.focus();
  }, [rejected]);

  const strategy = strategies.find((s) => s.name === draft.strategy)!;
  const quote = assets(symbol)[1];
  // A script from the workbench takes the place of its earlier version.
  const name = typedName ?? (book || trial ? draft.book : freeName(draft.book, books));
  const taken = book ? undefined : books.find((b) => b.book === name);
  const nameError =
    name === "" ? "Enter a name." : taken && !trial ? `${symbol} already has ${name}: choose another name.` : "";
  const rival = perpetual && books.find((b) => b.book !== name);
  const valid = faultsOf(strategy, draft).length === 0;
  const { trading, list } = book ? changesOf(strategy, book, draft) : { trading: settingsOf(draft, symbol), list: [] };

  const send = async () => {
    if (!start) {
      const { warnings } = await api.change(symbol, { book: name, trading });
      return { text: `${symbol}: ${list.join("; ")}`, warnings };
    }
    if (trial) {
      const id = (await trial.unsaved?.save()) ?? strategy.name;
      // The comparison with a backtest needs the stored trades.
      const warnings = await api.start(symbol, { store: true, book: name, trading: { ...trading, strategy: id } });
      await trial.started(id, { symbol, book: name });
      return { text: `${id} trades ${symbol}`, warnings };
    }
    const warnings = await api.start(symbol, { book: name, trading, ...(!keep && { store: false }) });
    return { text: `${name} trades ${symbol}`, warnings };
  };
  const reject = (e: Error): never => {
    const found = rejectionOf(draft, e.message);
    setRejected(found);
    throw found ? new Error("") : e; // the field shows it
  };

  const naming = !book && (
    <>
      <Input
        label="Name"
        value={name}
        set={(text) => setName(text.trim())}
        help="Distinguishes it from the symbol's other strategies."
        error={nameError}
      />
      {trial ? (
        <Notice>
          {taken &&
            `${symbol} has ${name} already, with ${taken.strategy}. It gets these settings and keeps its positions. ${perpetual ? "" : "Choose another name to trade beside it. "}`}
          The trades of {symbol} are stored from the start, so that you can compare with a backtest.
        </Notice>
      ) : (
        <Check checked={keep} set={setKeep}>
          Store trades and orders, and build candles, if this is the symbol's first strategy and it stores nothing yet
        </Check>
      )}
    </>
  );
  return (
    <DialogForm
      title={!start ? `Settings for ${name}` : book ? `Start ${name}` : "Start a strategy"}
      action={
        start
          ? withMoney("Start", overview.value?.account.money ?? "")
          : list.length === 0
            ? "Save"
            : `Save ${list.length} change${list.length === 1 ? "" : "s"}`
      }
      ready={valid && !rival && nameError === "" && (start || list.length > 0)}
      run={() => send().catch(reject)}
      note={
        <>
          <MoneyBadge />
          <span class="dim">{trial?.unsaved?.note}</span>
        </>
      }
      outlook={
        <Outlook
          symbol={symbol}
          draft={draft}
          valid={valid}
          changes={list}
          source={trial?.unsaved?.source}
          period={trial?.period}
        />
      }
    >
      {rival && <Notice tone="warn">A perpetual has only one strategy: stop and remove {rival.book} first.</Notice>}
      <BookFields
        strategies={offered}
        perpetual={perpetual}
        draft={draft}
        set={(d) => {
          setDraft(d);
          setRejected(null);
        }}
        fixed={fixed}
        unsaved={Boolean(trial?.unsaved)}
        beside={<SymbolField symbol={symbol} choose={book ? undefined : setSettings} />}
        quote={quote}
        free={freeToInvest(quote, overview.value, balances)}
        rejected={rejected}
        name={naming}
        nameMatters={Boolean(taken)}
      />
    </DialogForm>
  );
}

function SymbolField({ symbol, choose }: { symbol: string; choose: ((s: Settings) => void) | undefined }) {
  const { last, day } = useDay(symbol);
  const help = last && day && (
    <>
      {price(last, decimalsOf(symbol))}, <Change fraction={Number(day.change)} /> in 24 hours
    </>
  );
  return (
    <Picked label="Symbol" help={help}>
      {choose ? (
        <SymbolPicker symbol={symbol} class="input" choose={choose} />
      ) : (
        <span class="input">
          <SymbolName symbol={symbol} />
        </span>
      )}
    </Picked>
  );
}
