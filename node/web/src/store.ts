// The state of the page as signals. A view is rendered again when a signal that it reads changes.

import { computed, signal } from "@preact/signals";
import * as api from "./api";
import type { ClusterEvent, ClusterStatus, ClusterSymbol, Overview, Session, Status } from "./api.gen";
import { isSingle } from "./cluster/facts";
import { unread, warn } from "./effects";
import { moneyLabel } from "./format";
import { type Frame, Live, type Socket, type State } from "./live";
import { parseRoute } from "./route";
import { store, stored } from "./stored";
import { mergeEvents, recentMoves } from "./takeover";

/** The user's session; null until the node has answered. */
export const session = signal<Session | null>(null);
export const connection = signal<State>({ is: "connecting" });
export const cluster = signal<ClusterStatus | null>(null);
/** Whether the page shows what concerns several nodes. It does not for a single node, or before the nodes are known. */
export const clustered = computed(() => cluster.value !== null && !isSingle(cluster.value));
export const symbols = signal<ClusterSymbol[] | null>(null);
export const status = signal<Status | null>(null);
/** The money of the account and current problems; null until the node has answered. */
export const overview = signal<Overview | null>(null);
/** Whether the latest request for the overview has failed. */
export const outdated = signal(false);
/** The label of the account's kind of money, such as "Real money". */
export const moneyName = computed(() => moneyLabel(overview.value?.account.money ?? ""));
/** The nodes that do not answer the node that serves this page. */
export const missing = signal<string[]>([]);
const allEvents = signal<ClusterEvent[]>([]);
/** The events of the cluster, newest first. A single node wins each election and gets each symbol, so those are left out. */
export const events = computed(() =>
  allEvents.value.filter((e) => clustered.value || (e.kind !== "leader" && e.kind !== "owner")),
);
/** The current time in milliseconds, updated every second, to display ages. */
export const now = signal(Date.now());
/** The symbols that have moved to another node in the last ten minutes. */
export const moves = computed(() => recentMoves(status.value?.symbols ?? [], now.value));
/** The currency that the user has chosen for totals, or null. */
const chosenCurrency = signal(stored("currency"));
/** The currency of totals: the chosen one, or else USDT, or else one that is traded in. */
export const currency = computed(() => {
  const assets = overview.value?.assets.map((a) => a.asset).sort() ?? [];
  return chosenCurrency.value ?? (assets.includes("USDT") ? "USDT" : (assets[0] ?? "USDT"));
});
export const route = signal(parseRoute(location.hash));
/** The result of the user's last action. */
export const notice = signal<{ text: string } | null>(null);

export type Role = Session["role"];

export const role = computed<Role>(() => session.value?.role ?? "none");

const order: Role[] = ["none", "read", "trade", "admin"];

/** Reports whether the user has the role or a higher one. */
export function may(needed: Role): boolean {
  return order.indexOf(role.value) >= order.indexOf(needed);
}

/** The number of symbols that are traded again after a takeover. */
export const takenOver = computed(
  () => status.value?.symbols.filter((s) => s.takeover?.pause_ms !== undefined).length ?? 0,
);

function take(f: Frame): void {
  switch (f.kind) {
    case "cluster":
      cluster.value = f.data;
      break;
    case "symbols":
      symbols.value = f.data ?? [];
      break;
    case "status":
      status.value = f.data;
      missing.value = f.missing ?? [];
      break;
    case "events":
      allEvents.value = mergeEvents(allEvents.value, f.data ?? []);
      break;
  }
}

export const live = new Live(
  {
    open: () => new WebSocket(api.liveURL()) as Socket,
    now: () => Date.now(),
    random: () => Math.random(),
    after: (milliseconds, what) => setTimeout(what, milliseconds),
    cancel: (timer) => clearTimeout(timer as number),
  },
  { state: (s) => (connection.value = s), frame: take, refused: () => void meet() },
);

/** Reads the session, and connects if the role allows it. */
async function meet(): Promise<void> {
  try {
    enter(await api.session());
  } catch {
    live.start(); // shows that the node is not responding, and retries
  }
}

let accountChanges = 0;

/** Shows the account from the answer to a change. Reads that began before it would undo that, so they are dropped. */
export function showAccount(account: Overview["account"]): void {
  accountChanges++;
  if (overview.value) overview.value = { ...overview.value, account };
  void refresh();
}

/** Reads the overview again. */
export async function refresh(): Promise<void> {
  if (!may("read")) return;
  try {
    const before = accountChanges;
    const read = await api.overview();
    if (before === accountChanges) overview.value = read;
    outdated.value = false;
  } catch {
    outdated.value = true;
  }
}

/** Connects if the role allows it, and otherwise disconnects. */
export function enter(s: Session): void {
  session.value = s;
  if (s.role === "none") live.stop();
  else live.start();
  void refresh();
}

export async function leave(): Promise<void> {
  try {
    await api.logout();
  } catch (e) {
    warn(`Not logged out: ${(e as Error).message}`);
    return;
  }
  live.stop();
  for (const s of [cluster, symbols, status, overview]) s.value = null;
  allEvents.value = [];
  missing.value = [];
  unread.value = [];
  await meet();
}

export function chooseCurrency(name: string): void {
  chosenCurrency.value = name;
  store("currency", name);
}

/** Shows the result of an action for a few seconds. */
export function say(text: string): void {
  const shown = { text };
  notice.value = shown;
  setTimeout(() => {
    if (notice.value === shown) notice.value = null;
  }, 5000);
}

/** Starts the timers and listeners of the page. */
export function begin(): void {
  window.addEventListener("hashchange", () => (route.value = parseRoute(location.hash)));
  window.addEventListener("online", () => live.retry());
  document.addEventListener("visibilitychange", () => {
    if (document.visibilityState === "visible") live.retry();
  });
  setInterval(() => {
    now.value = Date.now();
  }, 1000);
  setInterval(() => void refresh(), 5000);
  void meet();
}
