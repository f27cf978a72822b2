// The candles of a backtest, with their volume, the strategy's indicators and its positions.

import {
  CandlestickSeries,
  HistogramSeries,
  type IChartApi,
  type ISeriesApi,
  type UTCTimestamp,
} from "lightweight-charts";
import { useLayoutEffect, useState } from "preact/hooks";
import type { BacktestChart, ChartCandles, ChartTrade, Result } from "../api.gen";
import { axisFormat, plain, token, useChart } from "../chart";
import { lengthName } from "../format";
import { indicatorName } from "../indicatorname";
import { Lines, lineColour } from "../indicators";
import { Button } from "../ui";
import { Marks } from "./marks";
import { indexAt } from "./series";

/** A period in microseconds that the chart moves to. */
export interface Focus {
  from: number;
  to: number;
}

interface Props {
  result: Result;
  chart: BacktestChart;
  decimals: number;
  selected: ChartTrade | null;
  select: (t: ChartTrade | null) => void;
  focus: Focus | null;
  setFocus: (f: Focus) => void;
}

interface Parts {
  chart: IChartApi;
  series: ISeriesApi<"Candlestick">;
  volume: ISeriesApi<"Histogram">;
  marks: Marks;
  lines: Lines;
  /** Identifies the candles that the chart has. A change of the script mostly leaves them. */
  candles: string;
}

/** The height of the candles, in panes of an indicator, as Lines sets it. */
const candlePanes = 5;

export function PriceChart({ result: r, chart: data, decimals, selected, select, focus, setFocus }: Props) {
  const [parts, setParts] = useState<Parts | null>(null);
  const place = useChart((chart) => setParts(build(chart, select)));

  useLayoutEffect(() => {
    if (!parts) return;
    setCandles(parts, data, decimals);
    parts.lines.show(
      data.indicators.map((one) => ({ ...one, from_us: data.candles.from_us, minutes: data.candles.minutes })),
    );
  }, [parts, data, decimals]);

  useLayoutEffect(() => parts?.marks.show(data, selected), [parts, data, selected]);

  // biome-ignore lint/correctness/useExhaustiveDependencies: new candles leave the view where the user has moved it
  useLayoutEffect(() => {
    if (parts && focus)
      moveTo(parts.chart, data.candles, indexAt(data.candles, focus.from), indexAt(data.candles, focus.to));
  }, [parts, focus]);

  const named = data.indicators.map((one, i) => ({
    name: indicatorName(one.name),
    price: one.price,
    colour: `var(--${lineColour(i)})`,
  }));
  const panes = named.filter((one) => !one.price);
  return (
    <div class="chart" style={{ "--panes": candlePanes + panes.length }}>
      <div class="legend">
        <p class="row dim">
          <b class="soft">
            {r.symbol} · {lengthName(data.candles.minutes)}
          </b>
          {named
            .filter((one) => one.price)
            .map((one) => (
              <span key={one.name} class="sign">
                <i class="key" style={{ color: one.colour }} />
                {one.name}
              </span>
            ))}
          <span class="sign">
            <i class="mark" />
            Bought
          </span>
          <span class="sign">
            <i class="mark sell" />
            Sold
          </span>
          {selected?.stops && (
            <span class="sign">
              <i class="key stop warn" />
              Stop
            </span>
          )}
          {data.live && (
            <span class="sign">
              <i class="ring" />
              Live
            </span>
          )}
        </p>
      </div>
      {panes.map((one, i) => (
        <div key={one.name} class="legend pane" style={{ "--pane": candlePanes + i }}>
          <p class="row dim">{one.name}</p>
        </div>
      ))}
      <div class="row zoom">
        <Button small onClick={() => setFocus({ from: r.from, to: r.to })}>
          Whole period
        </Button>
        <Button small onClick={() => setFocus({ from: r.to, to: r.to })}>
          Latest
        </Button>
      </div>
      <div
        data-chart
        ref={place}
        role="img"
        aria-label={`Candles of ${r.symbol} with the indicators, and with the positions, which the list below has too`}
      />
    </div>
  );
}

function build(chart: IChartApi, select: Props["select"]): Parts {
  chart.applyOptions({ timeScale: { enableConflation: true }, layout: { panes: { enableResize: false } } });
  const volume = chart.addSeries(HistogramSeries, { ...plain, priceScaleId: "volume" });
  volume.priceScale().applyOptions({ scaleMargins: { top: 0.86, bottom: 0 } });
  const [up, down] = [token("candle-up"), token("candle-down")];
  const series = chart.addSeries(CandlestickSeries, {
    ...plain,
    upColor: up,
    downColor: down,
    wickUpColor: up,
    wickDownColor: down,
    borderVisible: false,
  });
  series.priceScale().applyOptions({ scaleMargins: { top: 0.13, bottom: 0.17 } });
  const marks = new Marks(chart, series);
  series.attachPrimitive(marks);
  chart.subscribeClick(
    ({ point, paneIndex }) => point && paneIndex === 0 && select(marks.positionAt(point.x, point.y)),
  );
  return { chart, series, volume, marks, lines: new Lines(chart), candles: "" };
}

/** Shows the candles between two indexes with a margin, and at least as many as are readable. */
function moveTo(chart: IChartApi, c: ChartCandles, from: number, to: number): void {
  const last = c.open.length - 1;
  const readable = Math.min(chart.chartElement().clientWidth / 5, Math.max(last, 30));
  const width = Math.max(readable, Math.min((to - from) * 2.5, last)) * 1.04;
  const end = Math.min(Math.max((from + to + width) / 2, width * 0.98), last + width * 0.02 + 1);
  chart.timeScale().setVisibleLogicalRange({ from: end - width - 1, to: end });
}

function setCandles(p: Parts, { candles: c, result }: BacktestChart, decimals: number): void {
  const last = c.open.length - 1;
  const start = `${result.symbol} ${c.from_us} ${c.minutes};`;
  const all = start + [last, c.high[last], c.low[last], c.close[last]].join();
  if (all === p.candles) return;
  const range = p.chart.timeScale().getVisibleLogicalRange();
  const timeAt = (i: number) => (c.from_us / 1_000_000 + i * c.minutes * 60) as UTCTimestamp;
  const [up, down] = [token("candle-up", 0.3), token("candle-down", 0.3)];
  p.series.applyOptions({ priceFormat: axisFormat(decimals) });
  p.series.setData(
    c.open.map((open, i) => ({ time: timeAt(i), open, high: c.high[i]!, low: c.low[i]!, close: c.close[i]! })),
  );
  p.volume.setData(
    (c.volume ?? []).map((value, i) => ({ time: timeAt(i), value, color: c.close[i]! >= c.open[i]! ? up : down })),
  );
  // The user keeps the view if only the end has changed.
  if (!p.candles.startsWith(start) || !range || range.from > last) moveTo(p.chart, c, last, last);
  p.candles = all;
}
