// Buttons that open a menu or a small form beside them.

import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { Role } from "../store";
import { moveFocus, refusal } from "./controls";
import { Icon } from "./icon";

interface OpenerProps {
  /** The name of the button and of what it opens. */
  label: string;
  /** The content of the button. The default is "…". */
  button?: ComponentChildren;
  /** The classes of the button. */
  class?: string;
}

/** The least distance between a popover and the edge of the window, in pixels. */
const margin = 8;

/** Puts a popover below its button, or above it if it only fits there. */
function place(popover: HTMLElement, button: HTMLElement): void {
  const b = button.getBoundingClientRect();
  const [above, below] = [b.top - margin, innerHeight - b.bottom - margin];
  const up = popover.offsetHeight > below && above > below;
  const left = b.left + popover.offsetWidth > innerWidth - margin ? b.right - popover.offsetWidth : b.left;
  popover.style.left = `${Math.max(margin, left)}px`;
  popover.style.maxHeight = `${up ? above : below}px`;
  if (up) popover.style.bottom = `${innerHeight - b.top + 4}px`;
  else popover.style.top = `${b.bottom + 4}px`;
}

/** A button that opens content beside it. Escape, a click elsewhere and leaving it by keyboard close it. */
export function Popover(
  p: OpenerProps & { role?: "menu" | "dialog"; children: (close: () => void) => ComponentChildren },
) {
  const { role = "dialog" } = p;
  const [open, setOpen] = useState(false);
  const button = useRef<HTMLButtonElement>(null);
  const popover = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    const [box, opener] = [popover.current, button.current];
    if (!open || !box || !opener) return;
    box.showPopover();
    place(box, opener);
    box.querySelector<HTMLElement>(":is(button, input, select):enabled, a")?.focus({ preventScroll: true });
    const leave = (e: Event) => {
      if (![box, opener].some((part) => part.contains(e.target as Node))) setOpen(false);
    };
    const done = new AbortController();
    for (const type of ["pointerdown", "focusin", "wheel"])
      document.addEventListener(type, leave, { signal: done.signal });
    return () => done.abort();
  }, [open]);
  const close = () => {
    button.current?.focus();
    setOpen(false);
  };
  const onKey = (e: KeyboardEvent) => {
    if (role === "menu") moveFocus(e, "ArrowUp", "ArrowDown");
    if (e.key !== "Escape" || !open) return;
    e.preventDefault(); // or a dialog around it closes too
    close();
  };
  return (
    <>
      <button
        ref={button}
        type="button"
        class={p.class ?? (p.button ? "button" : "button quiet square")}
        aria-label={p.label}
        aria-haspopup={role}
        aria-expanded={open}
        onClick={() => setOpen(!open)}
        onKeyDown={(e) => e.key === "Escape" && onKey(e)}
      >
        {p.button ?? <Icon name="more" />}
      </button>
      {open && (
        // biome-ignore lint/a11y: the role is menu or dialog
        <div ref={popover} class="menu" popover="manual" role={role} aria-label={p.label} onKeyDown={onKey}>
          {p.children(close)}
        </div>
      )}
    </>
  );
}

/** An icon that opens the caveats of some figures. */
export function Notes({ label, notes, warns }: { label: string; notes: string[]; warns?: boolean }) {
  const icon = warns ? <Icon name="warn" class="warn" /> : <Icon name="info" class="dim" />;
  return (
    <Popover label={label} class="button quiet square small" button={icon}>
      {() => (
        <ul class="form">
          {notes.map((text) => (
            <li key={text}>{text}</li>
          ))}
        </ul>
      )}
    </Popover>
  );
}

export interface MenuItem {
  name: string;
  /** What it does, in a second line. */
  help?: string;
  danger?: boolean;
  /** The role that the action requires. */
  need?: Role;
  disabled?: boolean;
  run: () => void;
}

/** A button that opens a list of actions. Items that are false are left out. */
export function Menu({ items, ...opener }: OpenerProps & { items: (MenuItem | false)[] }) {
  return (
    <Popover {...opener} role="menu">
      {(close) =>
        items
          .filter((i) => i !== false)
          .map((i) => (
            <button
              key={i.name}
              type="button"
              role="menuitem"
              class={i.danger ? "danger" : undefined}
              disabled={i.disabled || refusal(i.need) !== undefined}
              title={refusal(i.need)}
              onClick={() => {
                close();
                i.run();
              }}
            >
              {i.name}
              {i.help && <small>{i.help}</small>}
            </button>
          ))
      }
    </Popover>
  );
}
