// The sliders for the parameters of a strategy.

import { useId } from "preact/hooks";
import { compare } from "../decimal";
import { faultOf, numberOf, shown } from "../draft";
import { FieldInput } from "../start/fields";
import type { Param } from "../api.gen";

interface Props {
  params: Param[];
  /** The text of every parameter. */
  texts: Record<string, string>;
  set: (name: string, text: string) => void;
}

export function Sliders({ params, texts, set }: Props) {
  if (params.length === 0) return <p class="empty">A line such as <code>n = param("n", 20, low = 2, high = 100)</code> gets a slider here.</p>;
  return (
    <div class="sliders">
      {params.map((p) => {
        const Input = p.unit === "minutes" || p.unit === "price" || compare(p.low, p.high) === 0 ? FieldInput : Slider;
        return <Input key={p.name} field={p} text={texts[p.name]!} set={(text) => set(p.name, text)} />;
      })}
    </div>
  );
}

function Slider({ field: p, text, set }: { field: Param; text: string; set: (text: string) => void }) {
  const id = useId();
  const value = numberOf(text, p.unit === "fraction");
  return (
    <div class="slider">
      <label for={id}>
        <b>{p.name}</b> <small>{p.help}{p.unit === "fraction" && value !== null && ` (${shown(p, text)})`}</small>
      </label>
      <input
        type="range" aria-label={`Slider for ${p.name}`} min={p.low} max={p.high} step={stepOf(p)} value={value ?? p.default}
        onInput={(e) => set(e.currentTarget.value)}
      />
      <input id={id} inputMode="decimal" autoComplete="off" value={text} aria-invalid={faultOf(p, text) !== ""} onInput={(e) => set(e.currentTarget.value.trim())} />
    </div>
  );
}

/** Returns the step of a slider: 1 for whole numbers, and otherwise a power of ten that gives 100 to 1,000 positions. */
function stepOf(p: Param): string {
  return p.unit === "count" ? "1" : `1e${Math.floor(Math.log10(Number(p.high) - Number(p.low))) - 2}`;
}
