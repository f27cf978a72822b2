// Hooks that load data for a component.

import { useEffect, useState } from "preact/hooks";
import { Refusal } from "../api";

export interface Loaded<T> {
  /** The latest answer, which stays while a newer one is loading and after an error; null before the first. */
  data: T | null;
  /** Why the latest request failed, or "". */
  error: string;
  /** Whether the answer for the current key is still missing. */
  busy: boolean;
  reload: () => void;
}

interface Options<T> {
  /** Milliseconds for which the key must stay the same before a request is sent. The first request does not wait. */
  pause?: number;
  /** Returns the milliseconds after which an answer is loaded again, or 0 for never. It gets null after an error. */
  again?: (data: T | null) => number;
}

/**
 * Calls load whenever key changes, and aborts the previous call. Nothing is loaded while key is null. A node
 * without capacity is asked again.
 */
export function useLoaded<T>(key: string | null, load: (signal: AbortSignal) => Promise<T>, { pause = 0, again }: Options<T> = {}): Loaded<T> {
  const [last, setLast] = useState<{ key: string | null; data: T | null; error: string }>({ key: null, data: null, error: "" });
  const [round, setRound] = useState(0);
  useEffect(() => {
    if (key === null) return undefined;
    const control = new AbortController();
    const ask = async () => {
      let [data, error, overloaded]: [T | null, string, boolean] = [null, "", false];
      try {
        data = await load(control.signal);
      } catch (e) {
        error = (e as Error).message;
        overloaded = e instanceof Refusal && e.status === 503;
      }
      if (control.signal.aborted) return;
      setLast((before) => ({ key, data: data ?? before.data, error }));
      const wait = overloaded ? 2000 : again?.(data);
      if (wait) timer = setTimeout(ask, wait);
    };
    let timer = setTimeout(ask, last.key === null ? 0 : pause);
    return () => {
      clearTimeout(timer);
      control.abort();
    };
  }, [key, round]);
  return { data: last.data, error: key === last.key ? last.error : "", busy: key !== null && key !== last.key, reload: () => setRound((r) => r + 1) };
}
