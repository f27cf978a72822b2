// Data that a component loads.

import { useEffect, useState } from "preact/hooks";

/**
 * Returns the latest response to a request, or null before the first. The request is repeated when a value in
 * "on" changes.
 */
export function useAnswer<T>(ask: () => Promise<T>, ...on: unknown[]): T | null {
  const [answer, setAnswer] = useState<T | null>(null);
  useEffect(() => {
    let current = true;
    void ask().then(
      (a) => current && setAnswer(a),
      () => undefined,
    ); // the banner shows that the node is not responding
    return () => {
      current = false;
    };
    // biome-ignore lint/correctness/useExhaustiveDependencies: the caller names them
  }, on);
  return answer;
}
