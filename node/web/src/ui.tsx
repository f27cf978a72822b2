// The components that all views use.

import type { ComponentChildren } from "preact";
import { useEffect, useId, useRef, useState } from "preact/hooks";
import { signal } from "@preact/signals";
import { sign } from "./decimal";
import { gain, money } from "./format";
import { may, role, route, say, type Role } from "./store";
import type { Plan } from "./api.gen";

type Tone = "good" | "bad" | "warn" | "busy" | "plain";

/** A short text with a coloured background. The colour must not carry information that the text lacks. */
export function Badge({ tone = "plain", children }: { tone?: Tone; children: ComponentChildren }) {
  return <span class={`badge ${tone}`}>{children}</span>;
}

/** A gain or a loss, with its sign and colour. */
export function Gain({ amount, asset, unit = false }: { amount: string; asset: string; unit?: boolean }) {
  const s = sign(amount);
  return (
    <span class={`amount ${s > 0 ? "gain" : s < 0 ? "loss" : ""}`} title={`${amount} ${asset}`}>
      {gain(amount, asset)}
      {unit && <span class="unit"> {asset}</span>}
    </span>
  );
}

export function Money({ amount, asset, unit = false }: { amount: string; asset: string; unit?: boolean }) {
  return (
    <span class="amount" title={`${amount} ${asset}`}>
      {money(amount, asset)}
      {unit && <span class="unit"> {asset}</span>}
    </span>
  );
}

/** The side of an order, shown by text, symbol and colour. */
export function Side({ side }: { side: "BUY" | "SELL" }) {
  return side === "BUY" ? <span class="buy">▲&nbsp;Buy</span> : <span class="sell">▼&nbsp;Sell</span>;
}

interface ButtonProps {
  /** The role that the action requires. */
  need?: Role;
  kind?: "primary" | "danger" | "plain";
  small?: boolean;
  disabled?: boolean;
  onClick?: () => void;
  submit?: boolean;
  label?: string;
  children: ComponentChildren;
}

/** A button. It is disabled if the user's role does not allow the action; its tooltip then says why. */
export function Button({ need = "none", kind = "plain", small, disabled, onClick, submit, label, children }: ButtonProps) {
  const allowed = may(need);
  return (
    <button
      type={submit ? "submit" : "button"}
      class={`button ${kind}${small ? " small" : ""}`}
      disabled={disabled || !allowed}
      title={allowed ? undefined : `needs the role ${need}; yours is ${role.value}`}
      aria-label={label}
      onClick={onClick}
    >
      {children}
    </button>
  );
}

export interface Column<T> {
  head: string;
  cell: (row: T) => ComponentChildren;
  /** Aligns the column to the right, for numbers. */
  end?: boolean;
  /** Hides the column on narrow screens. */
  wide?: boolean;
  /** Gives its cells a line of their own on narrow screens. */
  long?: boolean;
  /** Makes the cells of the column row headers. */
  main?: boolean;
  /** The value to sort by. Columns without it cannot be sorted. */
  sort?: (row: T) => string | number;
}

interface TableProps<T> {
  caption: string;
  columns: Column<T>[];
  rows: T[];
  id: (row: T) => string | number;
  empty: ComponentChildren;
  mark?: (row: T) => string;
  /** Keeps the table layout on narrow screens. */
  flat?: boolean;
  /** The number of rows to show until the user asks for all. */
  page?: number;
}

/** Returns the rows sorted by a column, without changing the original. */
export function sorted<T>(rows: T[], value: (row: T) => string | number, down: boolean): T[] {
  const keyed = rows.map((row) => ({ row, key: value(row) }));
  keyed.sort((a, b) => (a.key < b.key ? -1 : a.key > b.key ? 1 : 0) * (down ? -1 : 1));
  return keyed.map(({ row }) => row);
}

/** A table. On narrow screens each row is shown as a card; the ARIA roles keep the table semantics there. */
export function Table<T>({ caption, columns, rows, id, empty, mark, flat, page = Infinity }: TableProps<T>) {
  const [by, setBy] = useState<{ head: string; down: boolean } | null>(null);
  const [all, setAll] = useState(false);
  if (rows.length === 0) return <p class="empty">{empty}</p>;
  const side = (c: Column<T>) => `${c.end ? "end" : ""}${c.wide ? " wide" : ""}${c.long ? " long" : ""}${c.main ? " main" : ""}`;
  const value = columns.find((c) => c.head === by?.head)?.sort;
  const inOrder = by && value ? sorted(rows, value, by.down) : rows;
  // The first click on a column of numbers sorts the largest first.
  const sortBy = (c: Column<T>) => setBy({ head: c.head, down: by?.head === c.head ? !by.down : c.end === true });
  const direction = (c: Column<T>) => (by?.head !== c.head ? undefined : by.down ? "descending" : "ascending");
  return (
    <>
    <table role="table" class={`${flat ? "" : "cards"}${columns.some((c) => c.sort) ? " sortable" : ""}`}>
      <caption class="unseen">{caption}</caption>
      <thead role="rowgroup">
        <tr role="row">
          {columns.map((c) => (
            <th key={c.head} role="columnheader" scope="col" class={side(c)} aria-sort={direction(c)}>
              {c.sort ? <button type="button" class="sort" onClick={() => sortBy(c)}>{c.head}</button> : c.head || <span class="unseen">Actions</span>}
            </th>
          ))}
        </tr>
      </thead>
      <tbody role="rowgroup">
        {inOrder.slice(0, all ? undefined : page).map((row) => (
          <tr key={id(row)} role="row" class={mark?.(row) ?? ""}>
            {columns.map((c) =>
              c.main ? (
                <th key={c.head} role="rowheader" scope="row" class={side(c)}>
                  {c.cell(row)}
                </th>
              ) : (
                <td key={c.head} role="cell" class={side(c)} data-head={c.head}>
                  <div>{c.cell(row)}</div>
                </td>
              ),
            )}
          </tr>
        ))}
      </tbody>
    </table>
    {!all && rows.length > page && (
      <div class="buttons start">
        <Button small onClick={() => setAll(true)}>Show all {rows.length}</Button>
      </div>
    )}
    </>
  );
}

/**
 * Returns the latest response to a request, or null before the first. The request is repeated when a value in
 * "on" changes.
 */
export function useAnswer<T>(ask: () => Promise<T>, ...on: unknown[]): T | null {
  const [answer, setAnswer] = useState<T | null>(null);
  useEffect(() => {
    let current = true;
    void ask().then((a) => current && setAnswer(a), () => undefined); // the banner shows that the node does not answer
    return () => {
      current = false;
    };
  }, on);
  return answer;
}

/** A section of a view with a heading. */
export function Section({ title, extra, children }: { title: string; extra?: ComponentChildren; children: ComponentChildren }) {
  const id = useId();
  return (
    <section class="panel" aria-labelledby={id}>
      <div class="panel-head">
        <h2 id={id}>{title}</h2>
        {extra}
      </div>
      {children}
    </section>
  );
}

/** A figure with its name. */
export function Figure({ name, children }: { name: string; children: ComponentChildren }) {
  return (
    <div class="figure">
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** A group of radio buttons to choose one of a few options. */
export function Choice<T extends string | number>(p: {
  legend: string;
  options: readonly T[];
  name: (option: T) => string;
  chosen: T;
  choose: (option: T) => void;
}) {
  const group = useId();
  return (
    <fieldset class="choice">
      <legend class="unseen">{p.legend}</legend>
      {p.options.map((o) => (
        <label key={o}>
          <input type="radio" name={group} checked={o === p.chosen} onChange={() => p.choose(o)} />
          <span>{p.name(o)}</span>
        </label>
      ))}
    </fieldset>
  );
}

/** The content of the open dialog. Only one dialog can be open. */
const shown = signal<{ content: () => ComponentChildren } | null>(null);

export function openDialog(content: () => ComponentChildren): void {
  shown.value = { content };
}

export function closeDialog(): void {
  shown.value = null;
}

/** Renders the open dialog. */
export function DialogPlace() {
  const dialog = useRef<HTMLDialogElement>(null);
  const what = shown.value;
  useEffect(() => {
    if (what) dialog.current?.showModal();
  }, [what]);
  // Close the dialog when the user navigates, for example with the browser's back button, and when the
  // user's role changes, for example because the session has ended.
  useEffect(() => closeDialog, [route.value, role.value]);
  if (!what) return null;
  const Content = what.content;
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={closeDialog}>
      <Content />
    </dialog>
  );
}

interface FormProps {
  title: string;
  action: string;
  kind?: "primary" | "danger";
  ready?: boolean;
  /**
   * Called on submit. The returned text is shown as a notice; the message of an error is shown in the dialog.
   */
  run: () => Promise<string>;
  children: ComponentChildren;
}

/** The form of a dialog, with buttons to submit and to cancel it. */
export function DialogForm({ title, action, kind = "primary", ready = true, run, children }: FormProps) {
  const [error, setError] = useState("");
  const [busy, setBusy] = useState(false);
  const submit = async (e: Event) => {
    e.preventDefault();
    setBusy(true);
    setError("");
    try {
      const done = await run();
      closeDialog();
      say(done);
    } catch (e) {
      setError((e as Error).message);
      setBusy(false);
    }
  };
  return (
    <form onSubmit={submit}>
      <h2 id="dialog-title">{title}</h2>
      {children}
      {error !== "" && (
        <p class="error" role="alert">
          {error}
        </p>
      )}
      <div class="buttons">
        <Button onClick={closeDialog}>Cancel</Button>
        <Button submit kind={kind} disabled={busy || !ready}>
          {busy ? "Working …" : action}
        </Button>
      </div>
    </form>
  );
}

/**
 * Shows which symbols a planned change of the cluster would move. The plan is loaded again when "on" changes.
 */
export function Preview({ plan, on }: { plan: () => Promise<Plan>; on: unknown }) {
  const [found, setFound] = useState<Plan | string | null>(null);
  useEffect(() => {
    let current = true;
    setFound(null);
    plan().then(
      (p) => current && setFound(p),
      (e: Error) => current && setFound(e.message),
    );
    return () => {
      current = false;
    };
  }, [on]);
  if (found === null) return <p class="empty">Loading the plan …</p>;
  if (typeof found === "string") return <p class="error">{found}</p>;
  if (found.moves.length === 0) return <p class="empty">No symbols move.</p>;
  return (
    <ul class="moves" aria-label="Planned moves">
      {found.moves.map((m) => (
        <li key={m.symbol}>
          <b>{m.symbol}</b> {m.from || "no node"} → {m.to || "no node"}
        </li>
      ))}
    </ul>
  );
}

/** Opens a dialog in which the user confirms or cancels an action. */
export function confirm(p: {
  title: string;
  text: ComponentChildren;
  action: string;
  danger?: boolean;
  plan?: () => Promise<Plan>;
  run: () => Promise<string>;
}): void {
  openDialog(() => (
    <DialogForm title={p.title} action={p.action} kind={p.danger ? "danger" : "primary"} run={p.run}>
      <p>{p.text}</p>
      {p.plan && <Preview plan={p.plan} on={p.title} />}
    </DialogForm>
  ));
}
