// The small input for the value of a setting.

import { useState } from "preact/hooks";
import { type Field, faultOf, inputOf, textOf } from "../draft";

interface Props {
  field: Field;
  text: string;
  set: (text: string) => void;
  id?: string;
  disabled?: boolean;
  class?: string;
}

/** A fraction is typed in percent. */
export function ValueInput({ field: f, text, set, id, disabled, class: more = "" }: Props) {
  // What is typed stays as it is, such as "0." on the way to 0.5.
  const [typed, setTyped] = useState<string | null>(null);
  const invalid = faultOf(f, text) !== "";
  return (
    <span class={`input small ${more}${invalid ? " invalid" : ""}`}>
      <input
        id={id}
        inputMode="decimal"
        autoComplete="off"
        disabled={disabled}
        aria-invalid={invalid}
        aria-description={f.help}
        value={typed !== null && textOf(f, typed) === text ? typed : inputOf(f, text)}
        onInput={(e) => {
          setTyped(e.currentTarget.value);
          set(textOf(f, e.currentTarget.value));
        }}
      />
      {f.unit === "fraction" && <span class="dim">%</span>}
    </span>
  );
}
