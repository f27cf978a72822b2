// The exits that a script declares, for forms.

import type { ScriptExits, Strategy } from "../api.gen";
import { type Draft, faultOf } from "../draft";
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
