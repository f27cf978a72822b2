// The fields of forms: the label above, the help or the error below.

import type { ComponentChildren } from "preact";
import { useId } from "preact/hooks";
import { Icon } from "./icon";

interface FieldProps {
  label: string;
  value: string;
  set: (value: string) => void;
  help?: ComponentChildren;
  /** Why the value is not valid. It replaces the help. */
  error?: string | null | undefined;
  /** Why a valid value may be a mistake. It replaces the help. */
  hint?: string;
  disabled?: boolean;
}

/** Puts the label and the help around a control, which gets the attributes that refer to them. */
function Labelled({
  label,
  help,
  error,
  hint,
  control,
}: FieldProps & { control: (attributes: object) => ComponentChildren }) {
  const id = useId();
  const below = error || hint || help;
  return (
    // biome-ignore lint/a11y/noLabelWithoutControl: control returns it
    <label class="field">
      <span id={id}>{label}</span>
      <span class={error ? "input invalid" : "input"}>
        {control({
          "aria-labelledby": id,
          "aria-describedby": below ? `${id}-help` : undefined,
          "aria-invalid": Boolean(error),
        })}
      </span>
      {below && (
        <small id={`${id}-help`} class={hint && !error ? "warn" : undefined}>
          {below}
        </small>
      )}
    </label>
  );
}

interface InputProps extends FieldProps {
  unit?: string;
  placeholder?: string;
  type?: "text" | "password" | "date" | "datetime-local";
  /** Asks phones for the keyboard with digits. */
  decimal?: boolean;
  autoComplete?: string;
  /** The id of a datalist with suggestions. */
  list?: string;
}

export function Input(p: InputProps) {
  const control = (attributes: object) => (
    <>
      <input
        {...attributes}
        type={(p.type ?? "text") as "text"}
        value={p.value}
        placeholder={p.placeholder}
        aria-description={p.unit === "%" ? "in percent" : undefined}
        disabled={p.disabled}
        list={p.list as undefined}
        inputMode={p.decimal ? "decimal" : undefined}
        autoComplete={p.autoComplete ?? "off"}
        spellcheck={false}
        onInput={(e) => p.set(e.currentTarget.value)}
      />
      {p.unit && <span class={p.unit === "%" && p.value ? undefined : "dim"}>{p.unit}</span>}
    </>
  );
  return <Labelled {...p} control={control} />;
}

/** A choice from a list. children are its option elements. */
export function Select(p: FieldProps & { children: ComponentChildren }) {
  const control = (attributes: object) => (
    <>
      <select {...attributes} value={p.value} disabled={p.disabled} onChange={(e) => p.set(e.currentTarget.value)}>
        {p.children}
      </select>
      <Icon name="down" class="dim" />
    </>
  );
  return <Labelled {...p} control={control} />;
}

export function Check(p: {
  checked: boolean;
  set: (checked: boolean) => void;
  disabled?: boolean;
  children: ComponentChildren;
}) {
  return (
    <label class="check">
      <input
        type="checkbox"
        checked={p.checked}
        disabled={p.disabled}
        onChange={(e) => p.set(e.currentTarget.checked)}
      />
      <span>{p.children}</span>
    </label>
  );
}

/** A field in the head of a panel that filters its rows. */
export function Search({ label, value, set }: Pick<FieldProps, "label" | "value" | "set">) {
  return (
    <label class="input search">
      <Icon name="search" class="dim" />
      <input
        type="search"
        aria-label={label}
        placeholder="Search"
        autoComplete="off"
        spellcheck={false}
        value={value}
        onInput={(e) => set(e.currentTarget.value)}
      />
    </label>
  );
}
