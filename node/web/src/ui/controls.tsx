// Buttons, segmented choices and tabs.

import type { ComponentChildren } from "preact";
import { may, type Role, role } from "../store";
import { Icon, type IconName } from "./icon";

/** Returns why the user may not do what needs a role, or undefined if the user may. */
export function refusal(need: Role = "none"): string | undefined {
  return may(need) ? undefined : `needs the ${need} role; yours is ${role.value}`;
}

interface ButtonProps {
  /** The role that the action requires. */
  need?: Role;
  kind?: "primary" | "danger" | "primary danger" | "quiet" | "plain";
  small?: boolean;
  large?: boolean;
  /** An icon before the text. Without a text the button is square, and needs a label. */
  icon?: IconName;
  class?: string;
  disabled?: boolean;
  onClick?: () => void;
  submit?: boolean;
  label?: string;
  children?: ComponentChildren;
}

/** A button. It is disabled if the user's role does not allow the action; its tooltip then says why. */
export function Button(p: ButtonProps) {
  const refused = refusal(p.need);
  const square = p.children === undefined;
  return (
    <button
      type={p.submit ? "submit" : "button"}
      class={["button", p.kind, p.small && "small", p.large && "large", square && "square", p.class]
        .filter(Boolean)
        .join(" ")}
      disabled={p.disabled || refused !== undefined}
      title={refused ?? (square ? p.label : undefined)}
      aria-label={p.label}
      onClick={p.onClick}
    >
      {p.icon && <Icon name={p.icon} />}
      {p.children}
    </button>
  );
}

interface ChoiceProps<T> {
  legend: string;
  options: readonly T[];
  name: (option: T) => ComponentChildren;
  chosen: T;
  choose: (option: T) => void;
  class?: string;
}

/** A row of buttons to choose one of a few options. */
export function Choice<T extends string | number>(p: ChoiceProps<T>) {
  return (
    // biome-ignore lint/a11y/useSemanticElements: these are buttons, not fields
    <div class={`segments ${p.class ?? ""}`} role="group" aria-label={p.legend}>
      {p.options.map((o) => (
        <button key={o} type="button" aria-pressed={o === p.chosen} onClick={() => p.choose(o)}>
          {p.name(o)}
        </button>
      ))}
    </div>
  );
}

/** Moves the focus among the visible buttons of an element if the key is back, forth, Home or End. It returns the button. */
export function moveFocus(e: KeyboardEvent, back: string, forth: string): HTMLElement | undefined {
  const all = [...(e.currentTarget as HTMLElement).querySelectorAll<HTMLElement>("button:enabled")].filter(
    (b) => b.offsetWidth > 0,
  );
  const at = all.indexOf(document.activeElement as HTMLElement);
  const to = { [back]: Math.max(at, 0) - 1, [forth]: (at + 1) % all.length, Home: 0, End: -1 }[e.key];
  if (to === undefined) return undefined;
  e.preventDefault();
  all.at(to)?.focus();
  return all.at(to);
}

export interface Tab<T> {
  id: T;
  name: ComponentChildren;
  count?: number | undefined;
  /** "wide" or "narrow" shows the tab only on such screens. */
  class?: string;
}

/** The tabs in the head of a panel. The arrow keys change between them. */
export function Tabs<T extends string>(p: {
  label: string;
  tabs: readonly Tab<T>[];
  chosen: T;
  choose: (id: T) => void;
}) {
  return (
    <div
      class="tabs"
      role="tablist"
      aria-label={p.label}
      onKeyDown={(e) => moveFocus(e, "ArrowLeft", "ArrowRight")?.click()}
    >
      {p.tabs.map((t) => (
        <button
          key={t.id}
          type="button"
          role="tab"
          class={t.class}
          aria-selected={t.id === p.chosen}
          tabIndex={t.id === p.chosen ? 0 : -1}
          onClick={() => p.choose(t.id)}
        >
          {t.name} {t.count !== undefined && <span class="count">{t.count}</span>}
        </button>
      ))}
    </div>
  );
}
