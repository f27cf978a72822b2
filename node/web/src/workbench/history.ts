// The history that the node has of a symbol, and its download.

import { useRef, useState } from "preact/hooks";
import * as api from "../api";
import type { Download, DownloadRequest, Result, History as Stored } from "../api.gen";
import { dayUS } from "../format";
import { lengths } from "../series";
import { useLoaded } from "./load";
import * as requests from "./requests";
import type { Setup } from "./saved";

export type History = ReturnType<typeof useHistory>;

/** Returns the history available to a backtest: stored on this node or on other nodes. */
export const available = (h: Stored | null) => [...(h?.stored ?? []), ...(h?.elsewhere ?? [])];

/** Returns what the node has of a symbol, and of the basket that it is in. It follows their latest download. */
export function useHistory(symbol: string, basket: string[] = []) {
  const symbols = basket.length > 0 ? basket : [symbol];
  const key = symbols.join();
  const load = async (signal: AbortSignal) => {
    const all: Stored[] = [];
    for (const s of symbols) if (!signal.aborted) all.push(await api.history(s));
    return all;
  };
  const history = useLoaded(key || null, load, {
    again: (all) => (all?.every((h) => available(h).length > 0 && h.download?.state !== "running") ? 0 : 5000),
    pause: basket.length > 0 ? 300 : 0,
  });
  const all = history.busy || history.error || !key ? [] : (history.data ?? []);
  const known = all[symbols.indexOf(symbol)] ?? null;
  const inState = (state: Download["state"]) => all.find((h) => h.download?.state === state)?.download;
  const latest = inState("running") ?? inState("failed") ?? known?.download;
  const running = latest?.state === "running";
  // Counting the stored rows is slow, so only the download is asked for often.
  const follow = async () => {
    const now = await requests.downloadState(latest!.symbol);
    if (now.state !== "running") history.reload();
    return now;
  };
  const progress = useLoaded(running ? JSON.stringify([latest.symbol, latest.from_us, latest.to_us]) : null, follow, {
    again: (d) => (d?.state === "running" ? 400 : 3000),
  });
  const [refused, setRefused] = useState({ key, error: "" });
  const send = (request: Promise<unknown>) => {
    setRefused({ key, error: "" });
    request.catch((e: Error) => setRefused({ key, error: e.message })).then(history.reload);
  };
  const queue = useQueue();
  const download =
    queue.current ?? (running && !progress.busy && progress.data?.state === "running" ? progress.data : latest);
  return {
    known,
    /** What is known of each symbol, in their order. It is empty until then. */
    all,
    error: history.error,
    reload: history.reload,
    download,
    /** Why the node has not started or canceled a download, or "". */
    refusal: refused.key === key ? refused.error : "",
    /** In a basket, it downloads the same for all listed symbols, or for some. */
    start: (r: DownloadRequest, some = all) =>
      send(
        basket.length > 0
          ? queue.run(some.filter((h) => h.listed).map((h) => ({ ...r, symbol: h.symbol })))
          : api.download(r),
      ),
    cancel: () => {
      queue.clear();
      send(requests.cancelDownload(download?.symbol ?? symbol));
    },
  };
}

/** Runs downloads one after the other, since a node takes only a few at once. */
function useQueue() {
  const [current, setCurrent] = useState<Download | null>(null);
  const waiting = useRef<DownloadRequest[]>([]);
  const run = async (all: DownloadRequest[]) => {
    waiting.current = all;
    try {
      for (let r = all.shift(); r; r = all.shift()) {
        for (let d = await api.download(r); d.state === "running"; d = await requests.downloadState(r.symbol)) {
          setCurrent(d);
          await new Promise((resolve) => setTimeout(resolve, 400));
        }
      }
    } finally {
      setCurrent(null);
    }
  };
  return { current, run, clear: () => waiting.current.splice(0) };
}

export const symbolsIn = (some: Stored[]) => some.map((h) => h.symbol).join(", ");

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
