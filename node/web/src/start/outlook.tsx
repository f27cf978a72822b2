// The consequences of a strategy's settings: how they did in the past, and what a loss costs.

import { CrosshairMode, LineSeries } from "lightweight-charts";
import type { ComponentChildren } from "preact";
import { useEffect, useMemo, useState } from "preact/hooks";
import * as api from "../api";
import type { BacktestChart, BacktestRequest, History, ScriptExits, Warning } from "../api.gen";
import { plain, token, useChart } from "../chart";
import { type Draft, ends, fittingBudget, settingsOf, withoutEnds } from "../draft";
import { assetsOf, change, count, date, dayUS, fixed, sentence } from "../format";
import { isOn, isRequired, timeframeOf } from "../ownparams";
import { assets } from "../prices";
import { addProfit } from "../profitchart";
import { overview } from "../store";
import { Button, Change, Empty, Loading, Meter, Notice } from "../ui";
import { reword } from "../wording";
import { caveatsOf, certaintyOf, isGenerated } from "../workbench/caveats";
import { DownloadButton, DownloadState } from "../workbench/data";
import { Assumptions, Flaws } from "../workbench/figures";
import { Gaps } from "../workbench/gaps";
import { available, symbolsIn, useHistory } from "../workbench/history";
import { useLoaded } from "../workbench/load";
import { preview } from "../workbench/requests";
import { wholeOf } from "../workbench/whole";
import { Loss } from "./loss";
import { byHand, curvesOf, testDays, testedOn } from "./plan";
import type { Tested } from "./suggestion";

export type Period = Pick<BacktestRequest, "from_us" | "to_us" | "slippage">;

interface Props {
  symbol: string;
  draft: Draft;
  /** Whether the draft has no errors. Its budget can still be empty. */
  valid: boolean;
  /** The exits that the script declares. */
  declared: ScriptExits;
  /** What differs from the present settings. */
  changes: string[];
  /** The script, if it is not saved. */
  source: string | undefined;
  period: Period | undefined;
  /** What the backtest runs in place of the draft. */
  tested?: Tested | null;
  /** Whether it is a new strategy of one symbol. */
  fresh?: boolean;
  /** Whether its deals wait for signals, which a backtest here does not have. */
  onSignal?: boolean;
}

/** The outlook for a symbol. With unasked, it downloads missing history itself. */
export function Outlook({ unasked, ...p }: Props & { unasked: boolean }) {
  const { symbol, draft } = p;
  const history = useLoaded(byHand(draft) || p.onSignal ? null : symbol, () => api.history(symbol), {
    again: (h) => (h?.download?.state === "running" ? 500 : 0),
  });
  const known = history.data?.symbol === symbol ? history.data : null;
  const on = known && known.download?.state !== "running" ? testedOn(usable(known, draft)) : null;
  const absent =
    known && !on ? (
      <NoHistory key={symbol} history={known} minutes={minutesOf(draft)} changed={history.reload} unasked={unasked} />
    ) : (
      !byHand(draft) && <Loading />
    );
  return <Consequences {...p} quote={assets(symbol)[1]} slots={1} on={on} failure={history.error} absent={absent} />;
}

const minutesOf = (draft: Draft) => Math.min(15, timeframeOf(draft.strategy, draft.params) ?? 15);

/** Returns the history that a draft can be tested on: no candles that are longer than its own. */
const usable = (history: History, draft: Draft) =>
  available(history).filter((s) => (s.minutes ?? 0) <= (timeframeOf(draft.strategy, draft.params) ?? Infinity));

/** Outlook for a basket. It has no symbols if it trades the most active ones. */
export function BasketOutlook({ symbols, ...p }: Omit<Props, "symbol"> & Shares & { symbols: string[] }) {
  const history = useHistory(symbols[0] ?? "", symbols);
  const symbol = history.known?.symbol ?? symbols[0] ?? "";
  const each = history.all.map((h) => testedOn(usable(h, p.draft)));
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
  const { symbol, draft, valid, changes, source, period, tested } = p;
  const on = p.onSignal ? null : p.on;
  // Without the workbench's period, the prices that end a strategy are meant for today.
  const needsStop = isRequired(draft.strategy, "stop_price");
  const dropsEnds = !tested && !period && !needsStop && ends.some((name) => isOn(draft.common[name]));
  const settings = settingsOf(tested?.draft ?? (dropsEnds ? withoutEnds(draft) : draft), symbol);
  const note = dropsEnds ? "Tested without the stop price and the take-profit price." : tested?.note;
  const fitting = fittingBudget(overview.value?.account.limits, assetsOf(symbol)[1]);
  const request: BacktestRequest = {
    symbol,
    ...on,
    ...period,
    ...(tested && { from_us: Math.max(tested.from_us, on?.from_us ?? 0) }),
    allow_holes: true,
    book: "draft",
    // The figures are percentages, so the backtest need not wait for a budget.
    settings: { ...settings, budget: draft.common.budget || fitting },
    ...(source && { source }),
  };
  const test = useLoaded(on && valid ? JSON.stringify(request) : null, (signal) => preview(request, signal), {
    pause: 300,
  });
  const error = p.failure || test.error || test.data?.findings.find((f) => f.severity === "error")?.message;
  const whole = useMemo(() => test.data && wholeOf(test.data), [test.data]);
  const chart = on && !error && whole?.result.symbol === symbol ? whole : null;
  // The node can refuse the leverage for the tested range, although it suits the form's.
  const namesRange = chart || (needsStop && test.error);
  return (
    <>
      <div class="risk">
        <Loss {...p} chart={chart} />
        <Halt />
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
        {(namesRange && tested?.heading) || "With these settings"}{" "}
        <span class="count">{chart && periodName(chart.result.from, chart.result.to)}</span>
      </h3>
      {namesRange && note && <small class="dim">{note}</small>}
      <Gaps gaps={chart?.gaps} />
      {p.onSignal ? (
        <Notice title="No backtest">
          The result depends on your signals. To test past ones, use <code>hedgehog backtest --signals</code>.
        </Notice>
      ) : chart?.result.flaws ? (
        <Flaws flaws={chart.result.flaws} title="The backtest is invalid" />
      ) : chart ? (
        <Backtest chart={chart} old={test.busy || !valid} />
      ) : error ? (
        <Notice title="No backtest">{sentence(reword(error))}</Notice>
      ) : on && !valid ? (
        <Notice>The backtest waits for valid settings.</Notice>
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

/** Leaves out the advice to fit a range to the tested prices, which follows the colon. A form's range is for future prices. */
const withoutFitting = (w: Warning): Warning =>
  w.kind === "outside_range" ? { ...w, message: w.message.split(": ")[0]! } : w;

function Backtest({ chart, old }: { chart: BacktestChart; old: boolean }) {
  const r = chart.result;
  const { warnings } = caveatsOf({ ...r, warnings: r.warnings?.map(withoutFitting) ?? [] }, chart.notes);
  const open = chart.basket ? (chart.basket.open_positions ?? 0) : r.open.length;
  const won = `${fixed(r.won, 0)} of ${fixed(r.cycles, 0)}${open > 0 ? `, ${open} still open` : ""}`;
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
      {warnings.map((text) => (
        <small key={text} class="warn">
          {text}
        </small>
      ))}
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
        <dt>{r.grid ? "Grid profit" : "Positions won"}</dt>
        <dd>{r.grid ? change(Number(r.grid.profit) / Number(r.settings.budget), 1) : won}</dd>
      </dl>
      {certainty && <small class="dim">{certainty}</small>}
      <small class="dim">
        {sentence(chart.notes.find(isGenerated) ?? "A backtest. Past results do not guarantee a profit.")}
      </small>
      <Assumptions result={r} notes={chart.notes} />
    </div>
  );
}

/** How long a symbol must stay chosen before its candles are downloaded unasked, in milliseconds. */
const downloadDelay = 1000;

/** Offers to download the candles that a backtest needs, and shows the progress. With unasked, it makes the first attempt itself. */
export function NoHistory({
  history,
  minutes,
  days = testDays,
  unasked = false,
  changed,
}: {
  history: History;
  minutes: number;
  days?: number;
  unasked?: boolean;
  changed: () => void;
}) {
  const { symbol, listed, download } = history;
  const [first] = useState(history);
  const [refused, setRefused] = useState("");
  const running = download?.state === "running";
  const starting = unasked && listed && !running && history === first && !refused;
  const start = () => {
    setRefused("");
    api
      .download({ symbol, minutes, from_us: Date.now() * 1000 - days * dayUS })
      .then(changed, (e: Error) => setRefused(e.message));
  };
  // biome-ignore lint/correctness/useExhaustiveDependencies: start depends only on the minutes
  useEffect(() => {
    if (!starting) return undefined;
    const timer = setTimeout(start, downloadDelay);
    return () => clearTimeout(timer);
  }, [minutes]);
  if (running || starting) {
    const progress = running ? download.progress : 0;
    return (
      <Empty title={`Downloading ${symbol}: ${Math.floor(100 * progress)}%`}>
        <Meter used={progress} />
        <small class="dim">{(running && download.waiting) || "You can start without the backtest."}</small>
      </Empty>
    );
  }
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
          The download failed: {reword(error)}
        </small>
      )}
    </Empty>
  );
}

export function Halt() {
  if (!overview.value?.account.halt.level) return null;
  return (
    <Notice tone="danger" icon="halt" title="Trading is halted">
      The strategy opens no position until you resume trading.
    </Notice>
  );
}

export function WhoseMoney() {
  switch (overview.value?.account.money) {
    case "real":
      return <Notice tone="warn">The orders go to your account.</Notice>;
    case "":
      return <Notice tone="warn">The cluster has not reached its account yet, so the money may be real.</Notice>;
    default:
      return null;
  }
}
