// The candles of a backtest, with the strategy's indicators and trades.

import { CandlestickSeries, type IChartApi, type ISeriesApi, type UTCTimestamp } from "lightweight-charts";
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { colour, newChart, paint } from "../chart";
import { Lines, Swatch, lineColour } from "../indicators";
import { theme } from "../theme";
import { Marks, indexAt, type Colours } from "./marks";
import type { Trade } from "./trades";
import type { BacktestChart } from "../api.gen";

/** A period in microseconds that the chart moves to. */
export interface Focus {
  from: number;
  to: number;
}

interface Props {
  symbol: string;
  chart: BacktestChart;
  selected: Trade | null;
  select: (t: Trade | null) => void;
  focus: Focus | null;
}

type Candles = BacktestChart["candles"];

interface Parts {
  chart: IChartApi;
  series: ISeriesApi<"Candlestick">;
  marks: Marks;
  lines: Lines;
  /** Identifies the candles that the chart has. A change of the script mostly leaves them. */
  candles: string;
}

export function PriceChart({ symbol, chart: data, selected, select, focus }: Props) {
  const place = useRef<HTMLDivElement>(null);
  const parts = useRef<Parts | null>(null);
  const look = theme.value;

  useLayoutEffect(() => {
    const chart = newChart(place.current!);
    chart.applyOptions({ timeScale: { enableConflation: true }, handleScroll: { vertTouchDrag: false } });
    const series = chart.addSeries(CandlestickSeries, { priceLineVisible: false, lastValueVisible: false });
    const marks = new Marks(chart, series);
    series.attachPrimitive(marks);
    chart.subscribeClick(({ point, paneIndex }) => point && paneIndex === 0 && select(marks.tradeAt(point.x, point.y)));
    parts.current = { chart, series, marks, lines: new Lines(chart), candles: "" };
    return () => chart.remove();
  }, []);

  useLayoutEffect(() => {
    setCandles(parts.current!, symbol, data.candles, place.current!);
    parts.current!.lines.show(data.indicators.map((one) => ({ ...one, from_us: data.candles.from_us, minutes: data.candles.minutes })));
  }, [data]);

  useLayoutEffect(() => {
    const { chart, series, lines } = parts.current!;
    const element = place.current!;
    // Grey candles leave the colours to trades and indicators.
    const [edge, hollow] = [colour(element, "edge"), colour(element, "panel")];
    paint(chart, element);
    lines.paint();
    series.applyOptions({ upColor: hollow, downColor: edge, borderUpColor: edge, borderDownColor: edge, wickUpColor: edge, wickDownColor: edge });
  }, [look]);

  useLayoutEffect(() => {
    const names = ["buy", "sell", "good", "bad", "text", "panel", "flash"] as const;
    parts.current!.marks.show(data, selected, Object.fromEntries(names.map((n) => [n, colour(place.current!, n)])) as Colours);
  }, [data, selected, look]);

  useEffect(() => {
    if (focus) moveTo(parts.current!.chart, data.candles, indexAt(data.candles, focus.from), indexAt(data.candles, focus.to), place.current!);
  }, [focus]);

  const panes = data.indicators.filter((one) => !one.price).length;
  return (
    <div
      ref={place} class="chart prices" style={{ "--panes": panes }} role="img"
      aria-label={`Candles of ${symbol} with the indicators, and with the trades, which the list below has too`}
    />
  );
}

/** Shows the candles between two indexes with a margin, and at least as many as are readable in the element. */
function moveTo(chart: IChartApi, c: Candles, from: number, to: number, element: HTMLElement): void {
  const last = c.open.length - 1;
  const width = Math.max(Math.min(element.clientWidth / 6, Math.max(last, 30)), Math.min((to - from) * 1.5, last)) * 1.04;
  const end = Math.min(Math.max((from + to + width) / 2, width * 0.98), last + width * 0.02 + 1);
  chart.timeScale().setVisibleLogicalRange({ from: end - width - 1, to: end });
}

const timeAt = (c: Candles, i: number) => (c.from_us / 1_000_000 + i * c.minutes * 60) as UTCTimestamp;

function setCandles(p: Parts, symbol: string, c: Candles, element: HTMLElement): void {
  const last = c.open.length - 1;
  const start = `${symbol} ${c.from_us} ${c.minutes};`;
  const all = start + [last, c.high[last], c.low[last], c.close[last]].join();
  if (all === p.candles) return;
  const range = p.chart.timeScale().getVisibleLogicalRange();
  const precision = Math.max(0, ...c.close.slice(-200).map((price) => price.toFixed(8).replace(/0+$/, "").split(".")[1]!.length));
  p.series.applyOptions({ priceFormat: { type: "price", precision, minMove: 10 ** -precision } });
  p.series.setData(c.open.map((open, i) => ({ time: timeAt(c, i), open, high: c.high[i]!, low: c.low[i]!, close: c.close[i]! })));
  // The user keeps the view if only the end has changed.
  if (!p.candles.startsWith(start) || !range || range.from > last) moveTo(p.chart, c, last, last, element);
  p.candles = all;
}

export function Legend({ chart }: { chart: BacktestChart }) {
  return (
    <p class="legend">
      <span class="buy">▲ buy</span>
      <span class="sell">▼ sell</span>
      {chart.live && <span>○ live</span>}
      {chart.trades.some((t) => t.stops) && <span><Swatch name="bad" /> stop</span>}
      {chart.indicators.map((one, i) => <span key={one.name}><Swatch name={lineColour(i)} /> {one.name}</span>)}
    </p>
  );
}
