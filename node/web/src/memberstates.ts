// The words for the states of a basket's members.

import type { BasketMember } from "./api.gen";

const memberStates: Record<BasketMember["state"], string> = {
  open: "Has a position",
  ready: "Ready",
  waiting: "At max positions",
  blocked: "Blocked",
  leaving: "Leaving",
  stopped: "Stopped",
  failed: "Failed",
  delisted: "Delisted",
};

const signalStates: Record<NonNullable<BasketMember["signal"]>, string> = {
  wait: "Waits for a signal",
  entry: "Has a signal",
  deal: "Has a deal",
  exit: "Closing its deal",
};

/** Returns the state of a member. An obstacle matters more than its signals. */
export function memberState({ state, signal }: BasketMember): string {
  const isFree = state === "open" || state === "ready" || state === "waiting";
  if (!signal || !isFree) return memberStates[state];
  return state === "waiting" && signal === "wait" ? "At max deals" : signalStates[signal];
}
