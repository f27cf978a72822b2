// The consequences of a strategy's settings: how they did in the past, and what a loss costs.

import { CrosshairMode, LineSeries } from "lightweight-charts";
import type { ComponentChildren } from "preact";
import { useMemo, useState } from "preact/hooks";
import * as api from "../api";
import type { BacktestChart, BacktestRequest, History, ScriptExits } from "../api.gen";
import { plain, token, useChart } from "../chart";
import { type Draft, numberOf, settingsOf } from "../draft";
import { change, count, date, dayUS, fixed, isPerpetual, percent, rough, sentence } from "../format";
import { assets } from "../prices";
import { addProfit } from "../profitchart";
import { overview } from "../store";
import { Button, Change, Empty, Loading, Meter, Notice } from "../ui";
import { reword } from "../wording";
import { certaintyOf, isAssumption } from "../workbench/caveats";
import { DownloadButton, DownloadState } from "../workbench/data";
import { Assumptions, Flaws } from "../workbench/figures";
import { Gaps } from "../workbench/gaps";
import { available, symbolsIn, useHistory } from "../workbench/history";
import { useLoaded } from "../workbench/load";
import { preview } from "../workbench/requests";
import { wholeOf } from "../workbench/whole";
import { part } from "../workbench/words";
import { byHand, curvesOf, stopOf, testDays, testedOn } from "./plan";

export type Period = Pick<BacktestRequest, "from_us" | "to_us" | "slippage">;

interface Props {
  symbol: string;
  draft: Draft;
  /** Whether the draft has no errors. */
  valid: boolean;
  /** The exits that the script declares. */
  declared: ScriptExits;
  /** What differs from the present settings. */
  changes: string[];
  /** The script, if it is not saved. */
  source: string | undefined;
  period: Period | undefined;
}

export function Outlook(p: Props) {
  const { symbol, draft } = p;
  const history = useLoaded(byHand(draft) ? null : symbol, () => api.history(symbol), {
    again: (h) => (h?.download?.state === "running" ? 500 : 0),
  });
  const known = history.data?.symbol === symbol ? history.data : null;
  const on = known && known.download?.state !== "running" ? testedOn(available(known)) : null;
  const absent =
    known && !on ? (
      <NoHistory history={known} minutes={minutesOf(draft)} changed={history.reload} />
    ) : (
      !byHand(draft) && <Loading />
    );
  return <Consequences {...p} quote={assets(symbol)[1]} slots={1} on={on} failure={history.error} absent={absent} />;
}

const minutesOf = (draft: Draft) => Math.min(15, Number(draft.params.minutes ?? 15));

/** Outlook for a basket. It has no symbols if it trades the most active ones. */
export function BasketOutlook({ symbols, ...p }: Omit<Props, "symbol"> & Shares & { symbols: string[] }) {
  const history = useHistory(symbols[0] ?? "", symbols);
  const symbol = history.known?.symbol ?? symbols[0] ?? "";
  const each = history.all.map((h) => testedOn(available(h)));
  const lacking = history.all.filter((_, i) => !each[i] || (!each[i].candles && each.some((on) => on?.candles)));
  const ready = each[0] && lacking.length === 0 && history.download?.state !== "running";
  const on = ready ? { ...each[0], symbols: history.all.map((h) => h.symbol), hold: p.slots } : null;
  const request = { symbol, minutes: minutesOf(p.draft), from_us: Date.now() * 1000 - testDays * dayUS };
  const absent =
    symbols.length === 0 ? (
      <Notice title="No backtest">
        Enter a symbol list to see one here. For the most active symbols, use <code>hedgehog backtest --top</code>.
      </Notice>
    ) : lacking.length > 0 ? (
      <Empty title={`No history for ${symbolsIn(lacking)} yet`}>
        <DownloadButton history={history} request={request} only={lacking}>
          Download {testDays} days
        </DownloadButton>
        {history.download?.state !== "done" && <DownloadState history={history} />}
      </Empty>
    ) : (
      <Loading />
    );
  return <Consequences {...p} symbol={symbol} on={on} failure={history.error} absent={absent} />;
}

interface Shares {
  quote: string;
  /** The number of equal parts of the budget. */
  slots: number;
}

interface Basis {
  /** What the backtest runs on, or null if there is none. */
  on: Partial<BacktestRequest> | null;
  /** Why the history is not known, or "". */
  failure: string;
  /** What stands in the place of a missing backtest. */
  absent: ComponentChildren;
}

function Consequences(p: Props & Shares & Basis) {
  const { symbol, draft, valid, changes, source, period, on } = p;
  const request: BacktestRequest = {
    symbol,
    ...on,
    ...period,
    allow_holes: true,
    book: "draft",
    settings: settingsOf(draft, symbol),
    ...(source && { source }),
  };
  const test = useLoaded(on && valid ? JSON.stringify(request) : null, (signal) => preview(request, signal), {
    pause: 300,
  });
  const error = p.failure || test.error || test.data?.findings.find((f) => f.severity === "error")?.message;
  const whole = useMemo(() => test.data && wholeOf(test.data), [test.data]);
  const chart = on && !error && whole?.result.symbol === symbol ? whole : null;
  return (
    <>
      <div class="risk">
        <Loss {...p} chart={chart} />
        <WhoseMoney />
        {changes.length > 0 && (
          <ul aria-label="What will change">
            {changes.map((c) => (
              <li key={c}>{c}</li>
            ))}
          </ul>
        )}
      </div>
      <h3>
        With these settings <span class="count">{chart && periodName(chart.result.from, chart.result.to)}</span>
      </h3>
      <Gaps gaps={chart?.gaps} />
      {chart?.result.flaws ? (
        <Flaws flaws={chart.result.flaws} title="The backtest is invalid" />
      ) : chart ? (
        <Backtest chart={chart} old={test.busy || !valid} />
      ) : error ? (
        <Notice title="No backtest">{sentence(error)}</Notice>
      ) : (
        p.absent
      )}
    </>
  );
}

export function periodName(from: number, to: number): string {
  const recent = Date.now() * 1000 - to < dayUS;
  return recent ? `last ${count(Math.max(1, Math.round((to - from) / dayUS)), "day")}` : `${date(from)} – ${date(to)}`;
}

function Backtest({ chart, old }: { chart: BacktestChart; old: boolean }) {
  const r = chart.result;
  const certainty = certaintyOf(r);
  const place = useChart((c) => {
    const { profit, hold } = curvesOf(chart);
    c.applyOptions({
      rightPriceScale: { visible: false },
      timeScale: { visible: false },
      grid: { horzLines: { visible: false } },
      crosshair: { mode: CrosshairMode.Hidden },
      handleScroll: false,
      handleScale: false,
    });
    c.addSeries(LineSeries, { ...plain, color: token("field") }).setData(hold);
    addProfit(c).setData(profit);
    c.timeScale().fitContent();
  }, chart);
  return (
    <div class="backtest" aria-busy={old}>
      <div class="chart">
        <div ref={place} data-chart role="img" aria-label="Profit over time, compared with buy and hold" />
      </div>
      <dl class="pairs">
        <dt>Profit after fees</dt>
        <dd>
          <Change fraction={Number(r.profit_share)} decimals={1} />
        </dd>
        <dt>
          <span class="sign">
            <i class="key" />
            Buy and hold
          </span>
        </dt>
        <dd>{change(Number(r.buy_and_hold_share), 1)}</dd>
        <dt>Max drawdown</dt>
        <dd>{fixed(100 * Number(r.max_drawdown_share), 1)}%</dd>
        <dt>Positions won</dt>
        <dd>
          {fixed(r.won, 0)} of {fixed(r.cycles, 0)}
        </dd>
      </dl>
      {certainty && <small class="dim">{certainty}</small>}
      <small class="dim">
        {sentence(chart.notes.find((n) => !isAssumption(n)) ?? "A backtest. Past results do not guarantee a profit.")}
      </small>
      <Assumptions result={r} notes={chart.notes} />
      {r.warning && <small class="warn">{sentence(reword(r.warning))}</small>}
    </div>
  );
}

/** Offers to download the candles that a backtest needs, and shows the progress. */
export function NoHistory({
  history: { symbol, listed, download },
  minutes,
  days = testDays,
  changed,
}: {
  history: History;
  minutes: number;
  days?: number;
  changed: () => void;
}) {
  const [refused, setRefused] = useState("");
  if (download?.state === "running") {
    return (
      <Empty title={`Downloading ${symbol}: ${Math.floor(100 * download.progress)}%`}>
        <Meter used={download.progress} />
        <small class="dim">{download.waiting}</small>
      </Empty>
    );
  }
  const start = () => {
    setRefused("");
    api
      .download({ symbol, minutes, from_us: Date.now() * 1000 - days * dayUS })
      .then(changed, (e: Error) => setRefused(e.message));
  };
  const error = refused || download?.error;
  return (
    <Empty title={`No history for ${symbol} yet`}>
      <small class="dim">
        {listed ? "With it, you see how these settings would have done." : "Import it from files in the workbench."}
      </small>
      {listed && (
        <Button need="trade" onClick={start}>
          Download {days} days
        </Button>
      )}
      {error && (
        <small class="danger" role="alert">
          The download failed: {error}
        </small>
      )}
    </Empty>
  );
}

function setsStops({ result: { settings }, trades }: BacktestChart): boolean {
  return Number(settings.stop_loss) === 0 && Number(settings.trailing_stop) === 0 && trades.some((t) => t.stops);
}

/** Says what the stop-loss costs. The chart of the backtest, if there is one, tells the fee and a script's own stops. */
function Loss({ draft, declared, symbol, quote, slots, chart }: Props & Shares & { chart: BacktestChart | null }) {
  const [stop, budget] = [stopOf(draft, declared), numberOf(draft.common.budget ?? "")];
  const costs = (fall: number, leverage = 1) => {
    const cost = (Number(budget) / slots) * leverage * (fall + 2 * Number(chart?.result.commission ?? 0));
    return `costs about ${rough(cost.toFixed(cost >= 10 ? 0 : 8), quote)} ${quote}`;
  };
  if (isPerpetual(symbol)) {
    const leverage = Number(draft.common.leverage);
    const own = stop !== null && Number(stop) <= 0.5 / leverage;
    const move = own ? Number(stop) : 0.5 / leverage;
    return (
      <Notice
        icon="shield"
        tone={own ? "plain" : "warn"}
        title={`One ${own ? "stop-loss" : "margin stop"} ${costs(move, leverage)}`}
      >
        A price move of {part(move)} takes {part(move * leverage)} of the margin.
        {stop !== null && !own && " Your wider stop is never reached."} A gap can liquidate the whole margin.
      </Notice>
    );
  }
  if (stop === null && chart && setsStops(chart)) {
    return (
      <Notice icon="shield" title="The script sets its own stops">
        They rest at the exchange. A stop-loss in the settings also applies if it is higher.
      </Notice>
    );
  }
  if (stop === null) {
    return (
      <Notice tone="warn" icon="none" title="No stop-loss">
        Only the strategy limits a loss. It can lose its whole budget.
      </Notice>
    );
  }
  if (budget === null) return null;
  return (
    <Notice icon="shield" title={`One stop-loss ${costs(Number(stop))}`}>
      {percent(stop)} of {slots > 1 ? "one symbol's share" : "the budget"} if all is invested, plus fees. A sudden fall
      can cost more.
    </Notice>
  );
}

export function WhoseMoney() {
  switch (overview.value?.account.money) {
    case "real":
      return (
        <Notice tone="warn" title="The orders go to your account">
          To try it with play money first, start a node on another machine, and use its web UI:{" "}
          <code>hedgehog node --exchange paper --data-dir paper</code>
        </Notice>
      );
    case "":
      return <Notice tone="warn">The cluster has not reached its account yet, so the money may be real.</Notice>;
    default:
      return null;
  }
}
