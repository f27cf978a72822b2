// History that other nodes have: its fetch before a backtest, and what is still missing afterwards.

import * as api from "../api";
import type { History, HistoryGap } from "../api.gen";
import { sentence } from "../format";
import { Empty, Loading, Notice } from "../ui";
import { useLoaded } from "./load";
import { whole } from "./words";

export const gapsText = (gaps: HistoryGap[]) => gaps.map((g) => sentence(g.text)).join(" ");

/** The number of gaps that a notice has room for. The notes of a backtest have more. */
const maxShown = 2;

export function Gaps({ gaps }: { gaps: HistoryGap[] | undefined }) {
  if (!gaps) return null;
  return (
    <Notice tone="warn" title="Incomplete history">
      {gapsText(gaps.slice(0, maxShown))} {gaps.length > maxShown && `Further gaps: ${gaps.length - maxShown}.`}
    </Notice>
  );
}

/** Stands for the first result of a backtest, and counts the rows that arrive from other nodes meanwhile. */
export function Fetching({ before }: { before: History | null }) {
  const symbol = before?.elsewhere ? before.symbol : null;
  const now = useLoaded(symbol, () => api.history(symbol ?? ""), { again: () => 2000 }).data;
  const rows = (h: History) => h.stored.reduce((sum, s) => sum + s.count, 0);
  const copied = before && now?.symbol === symbol ? rows(now) - rows(before) : 0;
  if (copied <= 0) return <Loading />;
  return (
    <Empty title="Fetching history from other nodes">
      <p class="soft">{whole(copied)} rows copied</p>
    </Empty>
  );
}
