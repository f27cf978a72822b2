// The result of a backtest: its figures and candles in one panel, its lists and its profit below.

import type { ComponentChildren } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { BacktestChart, BasketResult, ChartTrade, Result } from "../api.gen";
import { assetsOf, change, count, gain, percent } from "../format";
import { Gain } from "../ui";
import { Compared } from "./compared";
import { ProfitPanel } from "./curves";
import { Assumptions, CaveatLine, CertaintyLine, Figures, Flaws } from "./figures";
import { Gaps } from "./gaps";
import { Lists, numberOf } from "./positions";
import { type Focus, PriceChart } from "./pricechart";
import { decimalsOf } from "./series";
import { Why } from "./why";

interface Props {
  result: Result;
  chart: BacktestChart;
  /** Whether a newer result is being computed. */
  busy?: boolean;
  /** Whether the result is not that of the present script and settings, and no newer one comes. */
  stale?: boolean;
  /** What stands above the figures. */
  above?: ComponentChildren;
}

export function ResultView({ result: r, chart, busy = false, stale = false, above }: Props) {
  const [picked, setPicked] = useState<ChartTrade | null>(null);
  const [focus, setFocus] = useState<Focus | null>(null);
  const plot = useRef<HTMLDivElement>(null);
  const decimals = useMemo(() => decimalsOf(chart.candles), [chart]);
  // The selection outlasts a new result that has the same entry.
  const same = (t: ChartTrade) => t.entry_time === picked?.entry_time && t.entry_price === picked.entry_price;
  const selected = r.flaws
    ? null
    : picked && (chart.trades.includes(picked) ? picked : (chart.trades.find(same) ?? null));
  const pick = (t: ChartTrade) => {
    setPicked(t);
    setFocus({ from: t.entry?.time_us ?? t.entry_time, to: t.exit_time || r.to });
    plot.current?.scrollIntoView({ block: "nearest" });
  };
  const dimmed = busy || stale ? " dimmed" : "";
  return (
    <>
      <section class="panel grow market">
        {above}
        {chart.basket && <Together basket={chart.basket} shown={r.symbol} />}
        <Gaps gaps={chart.gaps} />
        <div class={`outcome${dimmed}`} aria-busy={busy}>
          {r.flaws ? (
            <Flaws flaws={r.flaws} />
          ) : chart.live ? (
            <Compared result={r} live={chart.live} />
          ) : (
            <>
              <Figures result={r} />
              <CertaintyLine result={r} />
              <Assumptions result={r} notes={chart.notes} />
            </>
          )}
          <div ref={plot} class="plot">
            <PriceChart
              result={r}
              chart={chart}
              decimals={decimals}
              selected={selected}
              select={setPicked}
              focus={focus}
              setFocus={setFocus}
            />
            {selected && (
              <Why
                position={selected}
                number={numberOf(chart.trades, r.cycles, chart.trades.indexOf(selected))}
                indicators={chart.indicators}
                decimals={decimals}
                close={() => setPicked(null)}
              />
            )}
          </div>
          <CaveatLine result={r} notes={chart.notes} />
        </div>
      </section>
      <div class={`below${r.flaws ? " single" : ""}${dimmed}`}>
        <Lists result={r} chart={chart} decimals={decimals} selected={selected} pick={pick} />
        {!r.flaws && <ProfitPanel chart={chart} pick={(us) => setFocus({ from: us, to: us })} />}
      </div>
    </>
  );
}

/** The figures of all symbols that share the budget. */
function Together({ basket: b, shown }: { basket: BasketResult; shown: string }) {
  const quote = assetsOf(shown)[1];
  const each = Object.entries(b.profits).map(([symbol, profit]) => `${symbol} ${gain(profit, quote)}`);
  return (
    <p class="strip traded">
      {b.flaws ? (
        <b class="warn">The basket's result is invalid: {b.flaws[0]?.message}.</b>
      ) : (
        <span>
          <b>Whole basket:</b> <Gain amount={b.profit} asset={quote} /> ({change(Number(b.profit_share))}),{" "}
          {count(b.cycles, "closed position")}, max drawdown {percent(b.max_drawdown_share)}
        </span>
      )}
      <span class="dim">
        {each.join(", ")}. Below: only {shown}.
      </span>
    </p>
  );
}
