// The dialog, its form, and confirmations.

import { signal } from "@preact/signals";
import type { ComponentChildren } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Plan } from "../api.gen";
import { role, route, say } from "../store";
import { Button } from "./controls";
import { Icon } from "./icon";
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
    element.querySelector<HTMLElement>("[autofocus], .form :is(input, select):enabled")?.focus();
    return () => queueMicrotask(() => opener?.focus());
  }, []);
  return (
    <dialog ref={dialog} aria-labelledby="dialog-title" onClose={closeDialog}>
      <Content />
    </dialog>
  );
}

interface FormProps {
  title: string;
  /** The text of the button that submits. Without it, the dialog only informs. */
  action?: string;
  kind?: "primary" | "danger";
  ready?: boolean;
  /** Called on submit. The returned text is shown as a notice; the message of an error is shown in the dialog. */
  run?: () => Promise<string | { text: string; warnings: string[] | undefined }>;
  /** The consequences, at the right of the form. */
  outlook?: ComponentChildren;
  /** What stands at the left of the buttons. */
  note?: ComponentChildren;
  children: ComponentChildren;
}

/** The form of a dialog, with buttons to submit and to cancel it. */
export function DialogForm({ title, action, kind = "primary", ready = true, run, outlook, note, children }: FormProps) {
  const [error, setError] = useState("");
  const [busy, setBusy] = useState(false);
  const submit = async (e: Event) => {
    e.preventDefault();
    if (!run || busy || !ready) return;
    setBusy(true);
    setError("");
    try {
      const done = await run();
      closeDialog();
      if (typeof done === "string") say(done);
      else if (done.warnings?.length) say(`${done.text}. Warning: ${done.warnings.join(" ")}`, true);
      else say(done.text);
    } catch (e) {
      setError((e as Error).message);
      setBusy(false);
    }
  };
  return (
    <form onSubmit={submit}>
      <div class="head ruled">
        <h2 id="dialog-title">{title}</h2>
        <Button kind="quiet" class="end" icon="x" label="Dismiss" onClick={closeDialog} />
      </div>
      <div class="scroll">
        <div class="form">{children}</div>
        {outlook && <div class="outlook">{outlook}</div>}
      </div>
      {error !== "" && (
        <Notice tone="danger" alert>
          {error}
        </Notice>
      )}
      <div class="strip">
        {note}
        <Button large class="end" onClick={closeDialog}>
          {action ? "Cancel" : "Done"}
        </Button>
        {action && (
          <Button large submit kind={kind === "danger" ? "primary danger" : "primary"} disabled={busy || !ready}>
            {busy ? "Working…" : action}
          </Button>
        )}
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

/** Opens a dialog in which the user confirms or cancels an action. */
export function confirm(p: {
  title: string;
  text: ComponentChildren;
  action: string;
  danger?: boolean;
  note?: ComponentChildren;
  plan?: () => Promise<Plan>;
  run: () => Promise<string>;
}): void {
  openDialog(() => (
    <DialogForm title={p.title} action={p.action} kind={p.danger ? "danger" : "primary"} note={p.note} run={p.run}>
      <p>{p.text}</p>
      {p.plan && <Preview plan={p.plan} on={p.title} />}
    </DialogForm>
  ));
}
