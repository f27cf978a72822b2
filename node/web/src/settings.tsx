// The dialogs to change the settings of a symbol: its data, and the strategies that trade it.

import { useEffect, useState } from "preact/hooks";
import * as api from "./api";
import { budget, changesOf, draftOf, exits, faultOf, faultsOf, numberOf, settingsOf, shown, type Draft, type Field } from "./draft";
import { lengthName } from "./format";
import { lengths } from "./series";
import { moneyName } from "./store";
import { Button, DialogForm, closeDialog, confirm, openDialog } from "./ui";
import type { Book, Change, Settings, Strategy } from "./api.gen";

/** Opens the form to start a book with its settings. Without a name, the form creates a new book. */
export const startTrading = (symbol: string, book?: string) => openBook(symbol, book, true);

/** Opens the form to change the settings of a book. */
export const changeBook = (symbol: string, book: string) => openBook(symbol, book, false);

function openBook(symbol: string, book: string | undefined, start: boolean): void {
  openDialog(() => (
    <Loaded title={symbol} load={() => api.setting(symbol)}>
      {(settings, strategies) => <BookForm settings={settings} strategies={strategies} book={settings.books.find((b) => b.book === book)} start={start} />}
    </Loaded>
  ));
}

/**
 * Asks for confirmation, and then ends trading. With "shutdown" the strategy first sells what it holds as
 * planned; with "stopping" it ends immediately.
 */
export function stopTrading(symbol: string, book: string, to: "shutdown" | "stopping"): void {
  confirm({
    title: to === "shutdown" ? `Shut down ${book} on ${symbol}?` : `Stop ${book} on ${symbol}?`,
    text:
      to === "shutdown"
        ? "It buys nothing more and sells what it holds as planned. When the last position has ended, it is off."
        : "Its buy orders are cancelled. What it holds keeps its sell orders, its stop-loss and other exits.",
    action: to === "shutdown" ? "Shut down" : "Stop",
    danger: to === "stopping",
    run: async () => {
      await api.change(symbol, { book, trading: { status: to } });
      return to === "shutdown" ? `${book} on ${symbol} is shutting down` : `${book} on ${symbol} is stopping`;
    },
  });
}

/** Asks for confirmation, and then removes a book. */
export function removeBook(symbol: string, book: string): void {
  confirm({
    title: `Remove ${book} from ${symbol}?`,
    text: "Its settings are deleted. Its orders and profits stay in the history.",
    action: "Remove",
    danger: true,
    run: async () => {
      await api.change(symbol, { book, remove_book: true });
      return `${book} is removed from ${symbol}`;
    },
  });
}

/** Loads what a dialog changes and the strategies, and renders children with them. */
export function Loaded<T>({ title, load, children }: { title: string; load: () => Promise<T>; children: (loaded: T, all: Strategy[]) => preact.ComponentChildren }) {
  const [found, setFound] = useState<[T, Strategy[]] | string | null>(null);
  useEffect(() => {
    let current = true;
    Promise.all([load(), api.strategies()]).then(
      (all) => current && setFound(all),
      (e: Error) => current && setFound(e.message),
    );
    return () => {
      current = false;
    };
  }, [title]);
  if (found && typeof found !== "string") return <>{children(...found)}</>;
  return (
    <>
      <h2 id="dialog-title">{title}</h2>
      {found ? <p class="error" role="alert">{found}</p> : <p class="empty">Loading …</p>}
      <div class="buttons">
        <Button onClick={closeDialog}>Close</Button>
      </div>
    </>
  );
}

interface BookFormProps {
  settings: Settings;
  strategies: Strategy[];
  /** The book to change or start; missing for a new one. */
  book: Book | undefined;
  start: boolean;
}

function BookForm({ settings: { symbol, books }, strategies, book, start }: BookFormProps) {
  const taken = (name: string) => books.some((b) => b.book === name);
  const [draft, setDraft] = useState<Draft>(() => {
    const free = strategies.filter((s) => !taken(s.name));
    const strategy = book ? strategies.find((s) => s.name === book.strategy) : (free.find((s) => s.name === "naive") ?? free[0]);
    return draftOf(strategy ?? strategies[0]!, book);
  });
  const [keep, setKeep] = useState(true);
  const strategy = strategies.find((s) => s.name === draft.strategy)!;
  const faults = faultsOf(strategy, draft);
  if (!book && taken(draft.book)) faults.push(`${symbol} already has ${draft.book}: choose another name`);
  const { trading, list } = book ? changesOf(strategy, book, draft) : { trading: settingsOf(draft), list: [] };
  return (
    <DialogForm
      title={start ? `Start trading ${symbol}` : `Settings of ${draft.book} on ${symbol}`}
      action={start ? "Start trading" : list.length === 0 ? "Nothing changed" : `Save ${list.length === 1 ? "1 change" : `${list.length} changes`}`}
      ready={(start || list.length > 0) && faults.length === 0}
      run={async () => {
        const change = { book: draft.book, trading };
        await (start ? api.start(symbol, keep ? change : { ...change, store: false }) : api.change(symbol, change));
        return start ? `${draft.book} trades ${symbol}` : `${symbol}: ${list.join("; ")}`;
      }}
    >
      <BookFields strategies={strategies} draft={draft} set={setDraft} fixed={book !== undefined} />
      {!book && (
        <label class="field">
          <span>
            Name <small>must be unique for the symbol</small>
          </span>
          <input autoComplete="off" value={draft.book} onInput={(e) => setDraft({ ...draft, book: e.currentTarget.value.trim() })} />
        </label>
      )}
      {start && (
        <label class="check">
          <input type="checkbox" checked={keep} onChange={(e) => setKeep(e.currentTarget.checked)} />
          <span>Store trades and orders, and build candles, if this is the symbol's first strategy and it stores nothing yet</span>
        </label>
      )}
      {faults.map((f) => <p class="error" key={f}>{f}</p>)}
      {list.length > 0 && (
        <ul class="moves" aria-label="What will change">
          {list.map((c) => (
            <li key={c}>{c}</li>
          ))}
        </ul>
      )}
      {start && <p class="note"><b>{moneyName}:</b> this can lose money.</p>}
    </DialogForm>
  );
}

/**
 * The inputs for the strategy, budget, parameters and exits of a draft. If fixed, the strategy cannot be
 * changed.
 */
export function BookFields({ strategies, draft, set, fixed }: { strategies: Strategy[]; draft: Draft; set: (d: Draft) => void; fixed: boolean }) {
  const strategy = strategies.find((s) => s.name === draft.strategy)!;
  const common = (f: Field) => (
    <FieldInput key={f.name} field={f} text={draft.common[f.name]!} set={(text) => set({ ...draft, common: { ...draft.common, [f.name]: text } })} />
  );
  const active = exits.filter((f) => /[1-9]/.test(draft.common[f.name]!) && f.name !== "pause");
  return (
    <>
      {!fixed && (
        <label class="field">
          <span>Strategy</span>
          <select value={draft.strategy} onChange={(e) => set(draftOf(strategies.find((s) => s.name === e.currentTarget.value)!))}>
            {strategies.map((s) => (
              <option key={s.name}>{s.name}</option>
            ))}
          </select>
        </label>
      )}
      {strategy.summary && <p class="note">{strategy.summary}.</p>}
      {common(budget)}
      {strategy.params.map((p) => (
        <FieldInput key={p.name} field={p} text={draft.params[p.name]!} set={(text) => set({ ...draft, params: { ...draft.params, [p.name]: text } })} />
      ))}
      <details>
        <summary>Exits: {active.map((f) => `${title(f.name).toLowerCase()} ${shown(f, draft.common[f.name]!)}`).join(", ") || "none"}</summary>
        {exits.map(common)}
      </details>
    </>
  );
}

const title = (name: string) => name[0]!.toUpperCase() + name.slice(1).replace(/_/g, " ");

/** An input for a field, with its help. */
export function FieldInput({ field: f, text, set }: { field: Field; text: string; set: (text: string) => void }) {
  return (
    <label class="field">
      <span>
        {title(f.name)} <small>{f.help}</small>
      </span>
      {f.unit === "minutes" ? (
        <select value={text} onChange={(e) => set(e.currentTarget.value)}>
          {lengths.map((l) => (
            <option key={l} value={l}>
              {lengthName(l)}
            </option>
          ))}
        </select>
      ) : (
        <span class="with-hint">
          <input inputMode={f.unit === "duration" || f.unit === "fraction" ? "text" : "decimal"} autoComplete="off" value={text} onInput={(e) => set(e.currentTarget.value.trim())} aria-invalid={faultOf(f, text) !== ""} />
          {f.unit === "fraction" && numberOf(text, true) !== null && <output>{shown(f, text)}</output>}
        </span>
      )}
    </label>
  );
}

const switches = {
  streaming: "Stream trades from the exchange",
  aggregating: "Build candles",
  collect_trade_events: "Store trades",
  collect_orders: "Store orders",
  collect_ohlc: "Store candles",
};

/** Opens the form to change which data of a symbol is streamed and stored. */
export function changeData(symbol: string): void {
  openDialog(() => <Loaded title={symbol} load={() => api.setting(symbol)}>{(s) => <DataForm settings={s} />}</Loaded>);
}

function DataForm({ settings: s }: { settings: Settings }) {
  const [change, setChange] = useState<Change>({});
  const now = {
    streaming: s.streaming,
    aggregating: s.aggregating,
    collect_trade_events: s.collecting.trade_events,
    collect_orders: s.collecting.orders,
    collect_ohlc: s.collecting.ohlc,
    ...change,
  };
  return (
    <DialogForm
      title={`Data of ${s.symbol}`}
      action="Save"
      ready={Object.keys(change).length > 0}
      run={async () => {
        await api.change(s.symbol, change);
        return `The data settings of ${s.symbol} are saved`;
      }}
    >
      {(Object.keys(switches) as (keyof typeof switches)[]).map((key) => (
        <label class="check" key={key}>
          <input type="checkbox" checked={now[key]} onChange={(e) => setChange({ ...change, [key]: e.currentTarget.checked })} />
          <span>{switches[key]}</span>
        </label>
      ))}
    </DialogForm>
  );
}
