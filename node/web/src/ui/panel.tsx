// Panels, and what stands in them in place of content.

import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { Icon, type IconName } from "./icon";

interface SectionProps {
  title: string;
  /** A number or a short note beside the title. */
  count?: ComponentChildren;
  /** Controls at the right of the title. */
  extra?: ComponentChildren;
  /** Draws a line below the title. */
  ruled?: boolean;
  class?: string;
  children: ComponentChildren;
}

/** A panel with a heading. */
export function Section({ title, count, extra, ruled, class: more = "", children }: SectionProps) {
  const id = useId();
  return (
    <section class={`panel ${more}`} aria-labelledby={id}>
      <div class={ruled ? "head ruled" : "head"}>
        <h2 id={id}>{title}</h2>
        {count !== undefined && <span class="count">{count}</span>}
        {extra && <span class="end" />}
        {extra}
      </div>
      {children}
    </section>
  );
}

/** The part of a panel that scrolls, also by keyboard. */
export function Scroll({
  label,
  class: more = "",
  children,
}: {
  label: string;
  class?: string;
  children: ComponentChildren;
}) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the arrow keys scroll it
    // biome-ignore lint/a11y/useSemanticElements: it is no group of fields
    <div class={`scroll ${more}`} tabIndex={0} role="group" aria-label={label}>
      {children}
    </div>
  );
}

/** A figure with its name, in a dl of the class "figures". */
export function Figure({ name, class: more, children }: { name: string; class?: string; children: ComponentChildren }) {
  return (
    <div class={more}>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}

/** Says why a panel is empty. children are what to do about it. */
export function Empty({ title, children }: { title: ComponentChildren; children?: ComponentChildren }) {
  return (
    <div class="empty">
      <b>{title}</b>
      {children}
    </div>
  );
}

/** Stands for content that is being loaded. */
export function Loading() {
  return (
    <div class="skeletons" role="img" aria-label="Loading">
      <div class="skeleton" />
      <div class="skeleton" />
      <div class="skeleton" />
    </div>
  );
}

interface NoticeProps {
  tone?: "plain" | "good" | "warn" | "danger";
  icon?: IconName;
  title?: ComponentChildren;
  /** Makes screen readers read it at once. */
  alert?: boolean;
  children?: ComponentChildren;
}

/** A fact or a problem, with what to do about it. */
export function Notice({ tone = "plain", icon, title, alert, children }: NoticeProps) {
  return (
    <div class={`notice ${tone}`} role={alert ? "alert" : undefined}>
      <Icon name={icon ?? (tone === "plain" ? "info" : tone === "good" ? "check" : "warn")} />
      <p>
        {title && <b>{title}</b>}
        {children}
      </p>
    </div>
  );
}
