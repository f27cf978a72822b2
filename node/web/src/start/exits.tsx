// The exits of a strategy, for forms.

import { useRef } from "preact/hooks";
import type { ScriptExits, Strategy } from "../api.gen";
import { type Draft, ends, exits, type Field, faultOf } from "../draft";
import { isOn, isPerpetualGrid, refusedExits } from "../ownparams";
import { useLoaded } from "../workbench/load";
import * as requests from "../workbench/requests";

/**
 * Returns the exits that a strategy declares with the parameters of a draft. source is that of a script that is not saved.
 * Until the node has answered, it returns the exits of the present book.
 */
export function useScriptExits(s: Strategy, d: Draft, present?: ScriptExits, source?: string): ScriptExits {
  const asks = (source || s.added_us) && s.params.every((f) => !faultOf(f, d.params[f.name]!));
  const { data } = useLoaded(
    asks ? JSON.stringify([s.name, d.params]) : null,
    async (signal) => {
      const script = source ?? (await requests.strategy(s.name)).source!;
      return { name: s.name, ...(await requests.check(script, signal, d.params)) };
    },
    { pause: 300 },
  );
  const answered = data?.name === s.name && !data.findings.some((f) => f.severity === "error");
  return (answered ? data.exits : present) ?? {};
}

/**
 * Returns the exits that a form offers. One that a new strategy does not take is among them once it has had a value.
 * canEnd says that the strategy trades one spot symbol, or is a grid on a perpetual.
 */
export function useOfferedExits(d: Draft, canEnd: boolean): Field[] {
  const seen = useRef<string[]>([]);
  const refused = refusedExits(d.strategy, canEnd);
  const possible = isPerpetualGrid(d.strategy) ? [] : refused; // such a grid has never had one
  seen.current = possible.filter((name) => seen.current.includes(name) || isOn(d.common[name]));
  return exits
    .filter((f) => canEnd || !ends.includes(f.name))
    .filter((f) => !refused.includes(f.name) || seen.current.includes(f.name));
}
