// The results of a strategy, a basket or a portfolio: how it is doing, and whether that is what its backtest does.

import "./results.css";
import * as api from "../api";
import { moment, sentence } from "../format";
import { PeriodFields, periodOr } from "../reports/period";
import { may } from "../store";
import { Badge, Button, Empty, Loading, Notice, Section, SymbolName } from "../ui";
import { showWhy } from "../why";
import { useLoaded } from "../workbench/load";
import { zone } from "../zone";
import { ResultsChart } from "./chart";
import { FilteredClosed } from "./closed";
import { Difference, FigureTable, Subtotals, Unmatched } from "./tables";

const preset = "Last 30 days";

/** symbol is missing for a basket or a portfolio. */
export function ResultsView({ book, symbol }: { book: string; symbol?: string | undefined }) {
  const { period } = periodOr(preset);
  const query = { book, ...(symbol && { symbol }), ...period, from_us: period.from_us || 1, timezone: zone };
  const key = JSON.stringify(query);
  const live = useLoaded(key, (signal) => api.results(query, signal), { again: (r) => (r && !r.live ? 5000 : 0) });
  const own = live.busy || live.error ? null : live.data;
  // The comparison takes longer. It brings its own live figures, so that both sides end at the same moment.
  const compared = useLoaded(own?.live && may("trade") ? `${key} ${own.to_us}` : null, (signal) =>
    api.compareResults(query, signal),
  );
  const r = (own?.live && !compared.busy && !compared.error && compared.data) || own;
  return (
    <div class="results">
      <section class="panel whole" aria-label="Period">
        <div class="head filters">
          <h1>{book}</h1>
          {r && r.kind !== "strategy" ? <Badge>{r.kind}</Badge> : symbol && <SymbolName symbol={symbol} link />}
          <Button
            class="end"
            onClick={() => (symbol && r?.kind === "strategy" ? showWhy(symbol, book) : showWhy(book))}
          >
            Why?
          </Button>
          <Button onClick={live.reload}>Refresh</Button>
        </div>
        <PeriodFields preset={preset} />
        {(live.error ? [live.error] : r?.warnings)?.map((text) => (
          <Notice key={text} tone={live.error ? "danger" : "warn"} alert>
            {sentence(text)}
          </Notice>
        ))}
        {live.busy && <Loading />}
        {r && !r.live && <Empty title="Nothing was traded or held in this period" />}
      </section>
      {r?.live && (
        <>
          <Section title="Figures" count={`${moment(r.from_us)} – ${moment(r.to_us)}`}>
            <FigureTable results={r} />
            {!r.difference && r.notes[0] && <p class="strip">{r.notes.join(" ")}</p>}
          </Section>
          <ResultsChart results={r} />
          <Section title="Difference" count="live minus backtest">
            {r.difference ? (
              <Difference results={r} difference={r.difference} />
            ) : compared.busy ? (
              <Loading />
            ) : (
              <Empty title="No comparison">
                <p class="soft">{sentence(compared.error || "it runs a backtest, which needs the trade role")}</p>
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
