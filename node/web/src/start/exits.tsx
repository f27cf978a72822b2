// What forms know about exits beyond their fields: those that a script declares, and the fees that a stop must exceed.

import * as api from "../api";
import type { ScriptExits, Strategy } from "../api.gen";
import { type Draft, faultOf } from "../draft";
import { Notice, useAnswer } from "../ui";
import { useLoaded } from "../workbench/load";
import * as requests from "../workbench/requests";
import { nearStop } from "./plan";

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

/** Warns if a stop, which is a fraction, is nearer than the account's fees. */
export function NearStop({ stop }: { stop: string | null }) {
  const text = nearStop(stop, useAnswer(api.account)?.fees);
  return text && <Notice tone="warn">{text}</Notice>;
}
