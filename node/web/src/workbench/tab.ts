// The tabs of the workbench's right side.

import { signal } from "@preact/signals";

export const tabs = ["Backtest", "Optimize", "Saved", "Live", "Data"] as const;
export type Tab = (typeof tabs)[number];

/** The tab that the user has chosen, with the name of the strategy. It stays when another version opens. */
export const tab = signal<{ name: string; tab: Tab } | null>(null);

/** What the tab Live shows: the strategy that the user has last started or chosen. */
export const liveChoice = signal<{ symbol: string; book: string } | null>(null);
