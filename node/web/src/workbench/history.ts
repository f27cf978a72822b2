// The history that the node has of a symbol, and its download.

import { useState } from "preact/hooks";
import * as api from "../api";
import type { DownloadRequest, Result, History as Stored } from "../api.gen";
import { dayUS } from "../format";
import { lengths } from "../series";
import { useLoaded } from "./load";
import * as requests from "./requests";
import type { Setup } from "./saved";

export type History = ReturnType<typeof useHistory>;

/** Returns the history available to a backtest: stored on this node or on other nodes. */
export const available = (h: Stored | null) => [...(h?.stored ?? []), ...(h?.elsewhere ?? [])];

/** Returns what the node has of a symbol, and follows its latest download. */
export function useHistory(symbol: string) {
  const history = useLoaded(symbol, () => api.history(symbol), {
    again: (h) => (available(h).length > 0 && h?.download?.state !== "running" ? 0 : 5000),
  });
  const known = history.busy || history.error ? null : history.data;
  const latest = known?.download;
  const running = latest?.state === "running";
  // Counting the stored rows is slow, so only the download is asked for often.
  const follow = async () => {
    const now = await requests.downloadState(symbol);
    if (now.state !== "running") history.reload();
    return now;
  };
  const progress = useLoaded(running ? JSON.stringify([symbol, latest.from_us, latest.to_us]) : null, follow, {
    again: (d) => (d?.state === "running" ? 400 : 3000),
  });
  const [refused, setRefused] = useState({ symbol, error: "" });
  const send = (request: Promise<unknown>) => {
    setRefused({ symbol, error: "" });
    request.then(history.reload, (e: Error) => setRefused({ symbol, error: e.message }));
  };
  return {
    known,
    error: history.error,
    reload: history.reload,
    download: running && !progress.busy && progress.data?.state === "running" ? progress.data : latest,
    /** Why the node has not started or canceled a download, or "". */
    refusal: refused.symbol === symbol ? refused.error : "",
    start: (r: DownloadRequest) => send(api.download(r)),
    cancel: () => send(requests.cancelDownload(symbol)),
  };
}

/** Returns the request for candles of a length, or for trades with 0. Without a start it is for a year of candles, or a week of trades. */
export function requestFor({ symbol, from, to }: Setup, minutes: number): DownloadRequest & { to_us: number } {
  const end = Math.min(to || Infinity, Date.now() * 1000);
  return { symbol, minutes, from_us: from || end - (minutes === 0 ? 7 : 365) * dayUS, to_us: end };
}

/** A backtest on fewer candles, or on less than a day, says little about a strategy. */
const minCandles = 500;

/**
 * Returns the download that would make a backtest valid or long enough, or null. minutes is the strategy's timeframe, or 0
 * for trades.
 */
export function missingHistory(setup: Setup, minutes: number, known: Stored, r: Result): DownloadRequest | null {
  const wanted = requestFor(setup, minutes);
  const candleUS = minutes * 60e6;
  const startsLate = r.from - wanted.from_us > Math.max(dayUS, candleUS);
  const short = startsLate && (setup.from > 0 || r.to - r.from < Math.max(dayUS, minCandles * candleUS));
  if (minutes > 0 && r.flaws?.some((f) => f.kind === "long_candles")) {
    // The node uses the shortest candles that cover the most time, so the new ones must start as early as the old ones.
    const covering = available(known).filter((s) => s.from_us <= r.from && s.to_us >= r.to - dayUS);
    const used = Math.min(...covering.map((s) => s.minutes || Infinity));
    const shorter = requestFor(setup, lengths.filter((m) => minutes % m === 0 && m < used).at(-1) ?? 0);
    return short || !shorter.minutes ? shorter : { ...shorter, from_us: r.from - (r.from % dayUS) };
  }
  const d = known.download;
  const exhausted = d?.state === "done" && !d.minutes === !minutes && d.from_us <= wanted.from_us;
  return short && known.listed && !exhausted ? wanted : null;
}
