// The result of a backtest: its figures and candles in one panel, its lists and its profit below.

import type { ComponentChildren } from "preact";
import { useMemo, useRef, useState } from "preact/hooks";
import type { BacktestChart, BasketResult, ChartTrade, Result } from "../api.gen";
import { assetsOf, change, count } from "../format";
import { Gain } from "../ui";
import { Compared } from "./compared";
import { ProfitPanel } from "./curves";
import { Assumptions, CaveatLine, CertaintyLine, Figures, Flaws } from "./figures";
import { Gaps } from "./gaps";
import { Lists, numberOf } from "./positions";
import { type Focus, PriceChart } from "./pricechart";
import { decimalsOf } from "./series";
import { wholeOf } from "./whole";
import { Why } from "./why";
import { part } from "./words";

interface Props {
  result: Result;
  chart: BacktestChart;
  /** Whether a newer result is being computed. */
  busy?: boolean;
  /** Whether the result is not that of the present script and settings, and no newer one comes. */
  stale?: boolean;
  /** What stands above the figures. */
  above?: ComponentChildren;
  /** What to do about the flaws. */
  remedy?: ComponentChildren;
  /** Shows another symbol of the basket. */
  show?: (symbol: string) => void;
}

export function ResultView({ result: r, chart, busy = false, stale = false, above, remedy, show }: Props) {
  const whole = useMemo(() => wholeOf({ ...chart, result: r }), [chart, r]);
  const { flaws } = whole.result;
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
        <Gaps gaps={chart.gaps} />
        <div class={`outcome${dimmed}`} aria-busy={busy}>
          {flaws ? (
            <Flaws flaws={flaws}>{remedy}</Flaws>
          ) : chart.live ? (
            <Compared result={r} live={chart.live} />
          ) : (
            <>
              <Figures result={whole.result} />
              <CertaintyLine result={whole.result} />
              <Assumptions result={whole.result} notes={chart.notes} />
            </>
          )}
          {chart.basket && <Members basket={chart.basket} shown={r.symbol} show={show} />}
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
      <div class={`below${flaws ? " single" : ""}${dimmed}`}>
        <Lists result={r} total={whole.result} chart={chart} decimals={decimals} selected={selected} pick={pick} />
        {!flaws && <ProfitPanel chart={whole} pick={(us) => setFocus({ from: us, to: us })} />}
      </div>
    </>
  );
}

/** The profit of each symbol that shares the budget, and which of them the candles and the lists show. */
function Members({ basket: b, shown, show }: { basket: BasketResult; shown: string; show: Props["show"] }) {
  const quote = assetsOf(shown)[1];
  return (
    <p class="strip traded">
      {!b.equity && (
        <span>
          The figures above are those of {shown}. <b>Whole basket:</b>{" "}
          {b.flaws
            ? "invalid"
            : `${change(Number(b.profit_share))}, ${count(b.cycles, "closed position")}, max drawdown ${part(Number(b.max_drawdown_share))}`}
          .
        </span>
      )}
      {Object.entries(b.profits).map(([symbol, profit]) => (
        <span key={symbol}>
          {symbol === shown ? (
            <b>{symbol}</b>
          ) : show ? (
            <button type="button" class="link" aria-label={`Show ${symbol}`} onClick={() => show(symbol)}>
              {symbol}
            </button>
          ) : (
            symbol
          )}{" "}
          {!b.flaws && <Gain amount={profit} asset={quote} />}
        </span>
      ))}
      <span class="dim">Candles and positions: {shown}</span>
    </p>
  );
}
