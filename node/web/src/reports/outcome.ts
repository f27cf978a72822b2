import { useEffect, useState } from "preact/hooks";

/**
 * Returns the answer to a request or its error, and neither while it is under way. A new key cancels and repeats the
 * request. Unlike useAnswer, it never returns the answer for an earlier key.
 */
export function useOutcome<T>(ask: (signal: AbortSignal) => Promise<T>, key: string): { answer?: T; error?: string } {
  const [outcome, setOutcome] = useState<{ key?: string; answer?: T; error?: string }>({});
  // biome-ignore lint/correctness/useExhaustiveDependencies: the key identifies the request
  useEffect(() => {
    const request = new AbortController();
    void ask(request.signal).then(
      (answer) => request.signal.aborted || setOutcome({ key, answer }),
      (e: Error) => request.signal.aborted || setOutcome({ key, error: e.message }),
    );
    return () => request.abort();
  }, [key]);
  return outcome.key === key ? outcome : {};
}
