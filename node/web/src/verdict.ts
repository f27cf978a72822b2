// The answer to "Is anything wrong?".

import type { Overview } from "./api.gen";

export interface Verdict {
  tone: "good" | "plain" | "warn" | "bad";
  text: string;
}

/** Returns the verdict on an overview. current is true if the node still answers; quorum is true if it has a quorum. */
export function verdictOf({ account, issues, protection }: Overview, current: boolean, quorum: boolean): Verdict {
  const others = issues.filter((i) => i.kind !== "halted");
  const problems = others.filter((i) => i.severity !== "notice").length;
  const all: [boolean, Verdict["tone"], string][] = [
    [account.halt.level !== "", "bad", "Trading is halted"],
    [!quorum, "bad", "No quorum"],
    [(protection.unprotected ?? 0) > 0, "bad", `Unprotected positions: ${protection.unprotected}`], // an issue only after a minute
    [problems > 0, others.some((i) => i.severity === "critical") ? "bad" : "warn", `Problems: ${problems}`],
    [!current, "warn", "The current state is not known"],
    [others.length > problems, "plain", `Notices: ${others.length - problems}`],
  ];
  const found = all.filter(([applies]) => applies);
  return { tone: found[0]?.[1] ?? "good", text: found.map(([, , text]) => text).join(" · ") || "No problems" };
}
