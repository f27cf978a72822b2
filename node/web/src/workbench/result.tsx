// The result of a backtest: figures, charts, trades, and what the script has printed.

import { useRef, useState } from "preact/hooks";
import { day, lengthName } from "../format";
import { Button, Section } from "../ui";
import { EquityChart } from "./curves";
import { Figures } from "./figures";
import { Legend, PriceChart, type Focus } from "./pricechart";
import { TradeDetails, TradeList, type Trade } from "./trades";
import type { BacktestChart, Result } from "../api.gen";

/** Shows a result. Backtests of earlier releases have no chart. */
export function ResultView({ result: r, chart }: { result: Result; chart: BacktestChart | null }) {
  const [picked, setPicked] = useState<Trade | null>(null);
  const [focus, setFocus] = useState<Focus | null>(null);
  const top = useRef<HTMLDivElement>(null);
  if (!chart) {
    return (
      <>
        <Figures result={r} />
        <TradeList title="Trades" trades={r.positions ?? []} closed={r.cycles} />
      </>
    );
  }
  // The selection outlasts a new result that has the same entry.
  const same = (t: Trade) => t.entry_time === picked?.entry_time && t.entry_price === picked.entry_price;
  const selected = picked && chart.trades.includes(picked) ? picked : (chart.trades.find(same) ?? null);
  const pick = (t: Trade) => {
    setPicked(t);
    setFocus({ from: t.entry?.time_us ?? t.entry_time, to: t.exit_time || t.entry_time });
    top.current!.scrollIntoView({ block: "nearest" });
  };
  const zoom = (
    <span class="badges">
      <Button small onClick={() => setFocus({ from: r.from, to: r.to })}>Whole period</Button>
      <Button small onClick={() => setFocus({ from: r.to, to: r.to })}>Latest candles</Button>
    </span>
  );
  return (
    <>
      <Figures result={r} />
      <div ref={top} class="price-panel">
        <Section title={`${r.symbol}, ${lengthName(chart.candles.minutes)} candles`} extra={zoom}>
          <Legend chart={chart} />
          <PriceChart symbol={r.symbol} chart={chart} selected={selected} select={setPicked} focus={focus} />
          {selected && <TradeDetails trade={selected} close={() => setPicked(null)} />}
        </Section>
      </div>
      <Section title="Equity and drawdown" extra={<span class="unit">{day(r.from)} to {day(r.to)}; a click shows the candles</span>}>
        <EquityChart equity={chart.equity} budget={Number(r.settings.budget)} pick={(us) => setFocus({ from: us, to: us })} />
      </Section>
      {chart.live && <TradeList title="Live trades" trades={chart.live.trades} />}
      <TradeList title={chart.live ? "Trades of the backtest" : "Trades"} trades={chart.trades} closed={r.cycles} selected={selected} pick={pick} />
      {chart.printed.lines.length > 0 && (
        <Section title="Printed by the script" extra={chart.printed.omitted > 0 && <span class="unit">without {chart.printed.omitted} repeated or later lines</span>}>
          <pre class="code" tabIndex={0}>{chart.printed.lines.join("\n")}</pre>
        </Section>
      )}
      <p class="note small-print">{chart.notes.join(" ")}</p>
    </>
  );
}
