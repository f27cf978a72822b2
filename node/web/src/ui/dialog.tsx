// The dialog, its form, and confirmations.

import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useContext, useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Proposal } from "../api";
import type { DryRun, Plan } from "../api.gen";
import { Basis } from "../basis";
import { acceptance, asksAnew, linesOf } from "../effects";
import { sentence } from "../format";
import { role, route, say } from "../store";
import { reword } from "../wording";
import { Button } from "./controls";
import { Icon } from "./icon";
import { Lines } from "./lines";
import { Loading, Notice, Scroll } from "./panel";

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
  // Close the dialog when the user navigates, for example with the browser's back button, and when the
  // user's role changes, for example because the session has ended.
  // biome-ignore lint/correctness/useExhaustiveDependencies: they are signals
  useEffect(() => closeDialog, [route.value, role.value]);
  return shown.value && <Modal content={shown.value.content} />;
}

function Modal({ content: Content }: { content: () => ComponentChildren }) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const [element, opener] = [dialog.current!, document.activeElement as HTMLElement | null];
    element.showModal();
    return () => queueMicrotask(() => opener?.focus());
  }, []);
  // biome-ignore lint/correctness/useExhaustiveDependencies: one dialog can lead to another
  useLayoutEffect(() => {
    dialog.current!.querySelector<HTMLElement>("[autofocus], .form :is(input, select):enabled")?.focus();
  }, [Content]);
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={closeDialog}>
      <Content />
    </dialog>
  );
}

/** Makes a change after its dry run. If that trades, warns or fails, it ends the action, which the user can repeat to accept that. */
export type Send = <T>(change: Proposal<T>) => Promise<T>;

/** How long the button stays disabled after a warning appears, in milliseconds, so that a double click does not accept it. */
const warningPause = 600;

interface FormProps {
  title: string;
  /** The text of the button that submits. Without it, the dialog only informs. */
  action?: string;
  kind?: "primary" | "danger";
  ready?: boolean;
  /** Called on submit. The returned text is shown as a notice; the message of an error is shown in the dialog. */
  run?: (send: Send) => Promise<string>;
  /** Called after a success, when the dialog has closed. It can open the next one. */
  next?: (() => void) | undefined;
  /** The settings that the form changes, as a subject of api.versions. The form must be inside Loaded. */
  settings?: string;
  /** What it shows of the positions that it sells, from useHoldings. */
  seen?: string | undefined;
  /** Says that the subject has ended. It replaces the form, so that nothing can be submitted. */
  ended?: ComponentChildren;
  /** What the user has entered. A change of it discards the forecast. */
  values?: unknown;
  /** What stands directly above the buttons, unless a forecast does. */
  warning?: ComponentChildren;
  /** The consequences, at the right of the form. */
  outlook?: ComponentChildren;
  /** What stands at the left of the buttons. */
  note?: ComponentChildren;
  children?: ComponentChildren;
}

const endedForm = ({ title, ended }: FormProps): FormProps => ({ title, children: <Notice alert>{ended}</Notice> });

/** The form of a dialog, with buttons to submit and to cancel it. */
export function DialogForm(p: FormProps) {
  const [busy, setBusy] = useState(false);
  // The action itself can end the subject.
  const ended = !busy && p.ended;
  const { title, action, kind = "primary", ready = true, run, outlook, note, children } = ended ? endedForm(p) : p;
  const { versions, round } = useContext(Basis);
  const seen = p.settings ? `${p.settings}=${versions[p.settings] ?? ""}` : (p.seen ?? "");
  const [error, setError] = useState("");
  // A forecast for another state of the subject has the wrong amounts, but what it has asked stays accepted.
  const [asked, setAsked] = useState<{ forecast: DryRun; seen: string } | null>(null);
  const accepted = asked?.forecast ?? null;
  const forecast = asked?.seen === seen && !ended ? accepted : null;
  const [paused, setPaused] = useState(false);
  // It counts when the values change and when the form closes. Both withdraw a change that waits for its forecast.
  const edits = useRef(0);
  // biome-ignore lint/correctness/useExhaustiveDependencies: the values are new in every render
  useLayoutEffect(() => {
    setAsked(null);
    return () => void edits.current++;
  }, [JSON.stringify(p.values)]);
  const submit = async (e: Event) => {
    e.preventDefault();
    if (!run || busy || paused || !ready) return;
    setBusy(true);
    setError("");
    const submitted = edits.current;
    const send: Send = async (change) => {
      // An accepted forecast is made again, since the prices have moved.
      const found = await change.forecast();
      if (edits.current !== submitted) throw new Error("Nothing was changed, since you have edited the form.");
      // A stop or a sale must work without a forecast.
      const urgent = kind === "danger";
      const [refusal] = Object.values(found.failed ?? {});
      if (refusal && !urgent) throw new Error(refusal);
      const effects = urgent ? { ...found.effects, unknown: [] } : found.effects;
      // A confirmation has no field to correct, so only its effects hold it up. Its other warnings come with the answer.
      if (asksAnew(p.values === undefined ? { effects } : found, accepted)) {
        setAsked({ forecast: found, seen });
        setPaused(true);
        setTimeout(() => setPaused(false), warningPause);
        throw new Error(""); // the forecast says why
      }
      return change.commit(accepted, seen);
    };
    try {
      const done = await run(send);
      closeDialog();
      say(done);
      p.next?.();
    } catch (e) {
      setError(reword((e as Error).message));
      setBusy(false);
    }
  };
  const lines = forecast ? linesOf(forecast) : [];
  return (
    <form onSubmit={submit}>
      <div class="head ruled">
        <h2 id="dialog-title">{title}</h2>
        <Button kind="quiet" class="end" icon="x" label="Dismiss" onClick={closeDialog} />
      </div>
      <div class="scroll">
        <div class="form">
          {round > 0 && !busy && (
            <Notice tone="warn" alert>
              The settings have changed since you opened this form. It shows the new values, and keeps your other
              entries.
            </Notice>
          )}
          {children}
        </div>
        {outlook && <div class="outlook">{outlook}</div>}
      </div>
      {error !== "" && (
        <Notice tone="danger" alert>
          {sentence(error)}
        </Notice>
      )}
      {forecast ? (
        <div role="alert">
          <Lines label="What this would do" lines={lines} />
        </div>
      ) : (
        p.warning
      )}
      <div class="strip">
        {note}
        <span class="row end fixed">
          <Button large onClick={closeDialog}>
            {action ? "Cancel" : "Done"}
          </Button>
          {action && (
            <Button
              large
              submit
              kind={kind === "danger" || lines[0]?.kind === "warning" ? "primary danger" : "primary"}
              disabled={busy || paused || !ready}
            >
              {busy ? "Working…" : forecast ? acceptance(action, forecast) : action}
            </Button>
          )}
        </span>
      </div>
    </form>
  );
}

/** Shows which symbols a planned change of the cluster would move. The plan is loaded again when "on" changes. */
export function Preview({ plan, on }: { plan: () => Promise<Plan>; on: unknown }) {
  const [found, setFound] = useState<Plan | string | null>(null);
  // biome-ignore lint/correctness/useExhaustiveDependencies: "on" stands for the plan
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
  if (found === null) return <Loading />;
  if (typeof found === "string") return <Notice tone="danger">{found}</Notice>;
  if (found.moves.length === 0) return <Notice>No symbols move.</Notice>;
  return (
    <Scroll label="Planned moves" class="moves">
      <ul>
        {found.moves.map((m) => (
          <li key={m.symbol} class="row">
            <b>{m.symbol}</b> <span class="end soft">{m.from || "no node"}</span> <Icon name="move" class="accent" />
            <span class="unseen">to</span> {m.to || "no node"}
          </li>
        ))}
      </ul>
    </Scroll>
  );
}

interface Question extends Pick<FormProps, "title" | "note" | "seen" | "ended" | "ready"> {
  text: ComponentChildren;
  action: string;
  danger?: boolean;
  /** What stands below the text. */
  detail?: ComponentChildren;
  plan?: () => Promise<Plan>;
  run: (send: Send) => Promise<string>;
}

/** Opens a dialog in which the user confirms or cancels an action. A function is called in each render, so it can follow its subject. */
export function confirm(question: Question | (() => Question)): void {
  openDialog(() => {
    const { text, danger, detail, plan, ...form } = typeof question === "function" ? question() : question;
    return (
      <DialogForm {...form} kind={danger ? "danger" : "primary"}>
        <p>{text}</p>
        {detail}
        {plan && <Preview plan={plan} on={form.title} />}
      </DialogForm>
    );
  });
}
