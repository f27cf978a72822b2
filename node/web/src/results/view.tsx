// The results of a strategy, a basket or a portfolio: how it is doing, and whether that is what its backtest does.

import { useEffect, useMemo } from "preact/hooks";
import { isGrid } from "../ownparams";
import { OpenPositions } from "../positions";
import { pauseOf, profits } from "../prices";
import { reword } from "../wording";
import { GridLevels, GridSummary } from "./grid";
import { Headline } from "./headline";
import { atPresent, withBacktest } from "./present";
import { useSubject } from "./subject";
import "./results.css";
import * as api from "../api";
import type { Results } from "../api.gen";
import { moment, sentence } from "../format";
import { PeriodFields, periodOr } from "../reports/period";
import { may, notice } from "../store";
import { Badge, Button, Empty, Icon, Loading, Menu, Notice, Popover, Section, State, SymbolName } from "../ui";
import { showWhy } from "../why";
import { useLoaded } from "../workbench/load";
import { zone } from "../zone";
import { ResultsChart } from "./chart";
import { FilteredClosed } from "./closed";
import { Difference, FigureTable, Subtotals, Unmatched } from "./tables";

const preset = "Last 30 days";

/** Returns the milliseconds until results are read again. Without a fill, their curve and drawdown still follow the price. */
const pauseAfter = (r: Results | null) => (r?.earlier_profits ? 60_000 : r && !r.live ? 5000 : 0);

const opener = (text: string) => (
  <>
    {text}
    <Icon name="down" />
  </>
);

/** symbol is missing for a basket or a portfolio. */
export function ResultsView({ book, symbol }: { book: string; symbol?: string | undefined }) {
  const { period, chosen, first, last } = periodOr(preset);
  const periodName = typeof chosen === "string" ? chosen : `${first || "Start"} – ${last || "today"}`;
  const { positions, open, controls, settings } = useSubject(book, symbol);
  const query = { book, ...(symbol && { symbol }), ...period, from_us: period.from_us || 1, timezone: zone };
  const key = JSON.stringify(query);
  const live = useLoaded(key, (signal) => api.results(query, signal), { again: pauseAfter });
  const own = live.busy || live.error ? null : live.data;
  const comparison = useLoaded(own?.live && may("trade") ? key : null, (signal) => api.compareResults(query, signal));
  const compared = own?.live && !comparison.busy && !comparison.error ? comparison.data : null;
  const reload = () => {
    live.reload();
    comparison.reload();
  };
  // biome-ignore lint/correctness/useExhaustiveDependencies: the notice reports an action, and the status a stop
  useEffect(() => {
    if (live.data) reload();
  }, [notice.value, controls?.status]);
  // A fill reloads only the live figures. The comparison takes longer, and would never finish for a busy strategy.
  const alone = settings && symbol;
  const books = profits.value?.filter((p) => p.book === book && p.symbol === (alone ?? p.symbol)) ?? [];
  // biome-ignore lint/correctness/useExhaustiveDependencies: they change with each fill
  useEffect(() => {
    if (live.data) live.reload();
  }, [books.map((p) => `${p.cycles} ${p.held}`).join()]);
  const loaded = useMemo(() => (own && compared ? withBacktest(own, compared) : own), [own, compared]);
  const r = loaded && atPresent(loaded, books);
  return (
    <div class="results">
      <section class="panel whole" aria-label={book}>
        <div class="head filters">
          <h1>{book}</h1>
          {r && r.kind !== "strategy" ? <Badge>{r.kind}</Badge> : symbol && <SymbolName symbol={symbol} link />}
          {controls && (
            <State status={controls.status} holding={open.length} pausedUntil={pauseOf(symbol ?? "", book)} />
          )}
          <span class="row end">
            <Popover label={`Period: ${periodName}`} button={opener(periodName)}>
              {() => <PeriodFields preset={preset} />}
            </Popover>
            <Button class="wide" onClick={reload}>
              Refresh
            </Button>
            <Button onClick={() => (symbol && r?.kind === "strategy" ? showWhy(symbol, book) : showWhy(book))}>
              Why?
            </Button>
            {controls && (
              <>
                <Button need="trade" onClick={controls.change}>
                  Settings
                </Button>
                {controls.status === "on" ? (
                  <Menu label={`Stop ${book}`} button={opener("Stop")} items={controls.items} />
                ) : (
                  <Menu label={`More for ${book}`} items={controls.items} />
                )}
              </>
            )}
          </span>
        </div>
        {controls && <p class="strip">{controls.settings}</p>}
        {settings?.reason && <Notice tone="warn">{sentence(reword(settings.reason))}</Notice>}
        {(live.error ? [live.error] : r?.warnings)?.map((text) => (
          <Notice key={text} tone={live.error ? "danger" : "warn"} alert>
            {sentence(reword(text))}
          </Notice>
        ))}
        {live.busy && <Loading />}
        {r && !r.live && <Empty title="Nothing was traded or held in this period" />}
      </section>
      {symbol && settings && isGrid(settings.strategy) && (
        <>
          <GridSummary symbol={symbol} book={settings} held={open} />
          {(settings.status === "on" || positions.length > 0) && (
            <GridLevels symbol={symbol} book={settings} positions={positions} />
          )}
        </>
      )}
      {r?.live && (
        <>
          <section class="panel" aria-label="Figures">
            <Headline
              name="Profit"
              profit={r.live.profit}
              asset={r.quote_asset}
              base={r.capital}
              baseName={`budget, ${moment(r.from_us)} – ${r.earlier_profits ? "now" : moment(r.to_us)}`}
              notes={r.notes.map(reword)}
            />
            <FigureTable results={r} />
          </section>
          <ResultsChart results={loaded!} />
        </>
      )}
      {!live.busy && open.length > 0 && (
        <Section title="Open positions" count={open.length} class="whole">
          <OpenPositions positions={open} />
        </Section>
      )}
      {r?.live && (
        <>
          <Section title="Difference" count="live minus backtest">
            {compared && r.difference ? (
              <Difference results={compared} difference={r.difference} present={r.live.profit} />
            ) : comparison.busy ? (
              <Loading />
            ) : (
              <Empty title="No comparison">
                <p class="soft">
                  {sentence(reword(comparison.error) || "it runs a backtest, which needs the trade role")}
                </p>
              </Empty>
            )}
          </Section>
          <Subtotals results={r} />
          {r.difference?.unmatched[0] && <Unmatched results={r} difference={r.difference} />}
          <Section title="Closed positions" count={r.live.closed} class="whole">
            <FilteredClosed
              scope={{
                book,
                ...(r.kind === "strategy" && symbol && { symbol }),
                since_us: r.from_us,
                until_us: r.to_us - 1,
              }}
              books={r.live.by_symbol.map((s) => ({ book, symbol: s.name }))}
            />
          </Section>
        </>
      )}
    </div>
  );
}
