// The chart of a symbol's candles and volume, with the user's trading and the indicators of its strategies.

import { type Signal, useSignal } from "@preact/signals";
import {
  CandlestickSeries,
  HistogramSeries,
  type IChartApi,
  type ISeriesApi,
  LineStyle,
  type UTCTimestamp,
} from "lightweight-charts";
import { useEffect, useRef, useState } from "preact/hooks";
import { axisFormat, onPhone, plain, token, useChart } from "../chart";
import { compact, fixed, lengthName } from "../format";
import { type Indicator, Lines, lineColour, Swatch } from "../indicators";
import type { Bar } from "../series";
import type { Feed } from "./feed";
import { addOverlay, labelRoom, type Shown } from "./overlay";

interface Parts {
  series: ISeriesApi<"Candlestick">;
  show: (shown: Shown) => void;
  lines: Lines;
}

/** The distance between two candles at first, in pixels. */
const spacing = () => (onPhone() ? 5 : 7.25);

/** Shows the latest candles of a number, and leaves room for the labels. */
function showLatest(chart: IChartApi, count: number): void {
  const width = Math.max(0, chart.chartElement().clientWidth - 68); // without the price scale
  const to = count - 1 + labelRoom() / spacing();
  chart.timeScale().setVisibleLogicalRange({ from: to - width / spacing(), to });
}

function addSeries(chart: IChartApi) {
  const [up, down] = [token("candle-up"), token("candle-down")];
  const volume = chart.addSeries(HistogramSeries, { ...plain, priceScaleId: "volume" });
  volume.priceScale().applyOptions({ scaleMargins: { top: 0.86, bottom: 0 } });
  const series = chart.addSeries(CandlestickSeries, {
    upColor: up,
    downColor: down,
    wickUpColor: up,
    wickDownColor: down,
    borderVisible: false,
    priceLineStyle: LineStyle.Dotted,
    priceLineColor: token("text-2"),
  });
  series.priceScale().applyOptions({ scaleMargins: { top: onPhone() ? 0.06 : 0.13, bottom: 0.17 } });
  return { series, volume };
}

// biome-ignore-start lint/correctness/useExhaustiveDependencies: a new chart needs everything again
export function Candles({
  feed,
  shown,
  indicators,
  decimals,
}: {
  feed: Feed;
  shown: Shown;
  indicators: Indicator[];
  decimals: number;
}) {
  const { minutes } = shown;
  const parts = useRef<Parts | null>(null);
  const [built, setBuilt] = useState(0);
  const [count, setCount] = useState(0);
  const legend = useSignal<Bar | undefined>(undefined);

  const place = useChart(
    (chart) => {
      const { series, volume } = addSeries(chart);
      const [rising, falling] = [token("candle-up", 0.3), token("candle-down", 0.3)];
      const candleOf = (b: Bar) => ({ ...b, time: b.time as UTCTimestamp });
      const volumeOf = (b: Bar) => ({
        time: b.time as UTCTimestamp,
        value: b.volume,
        color: b.close >= b.open ? rising : falling,
      });
      let bars: Bar[] = [];
      let pointed: unknown;
      const describe = () => {
        const bar = bars.findLast((b) => b.time === pointed) ?? bars.at(-1);
        legend.value = bar && { ...bar };
      };
      chart.subscribeCrosshairMove(({ time }) => {
        pointed = time;
        describe();
      });
      let before = -Infinity;
      feed.draw(minutes, (news) => {
        if ("latest" in news) {
          series.update(candleOf(news.latest));
          volume.update(volumeOf(news.latest));
        } else {
          bars = news.all;
          series.setData(bars.map(candleOf));
          volume.setData(bars.map(volumeOf));
          // Otherwise the user keeps the view.
          if (before < 300 && bars.length > before + 1) showLatest(chart, bars.length);
          before = bars.length;
          setCount(before);
        }
        describe();
      });
      parts.current = { series, show: addOverlay(chart, series), lines: new Lines(chart) };
      setBuilt((n) => n + 1);
    },
    feed,
    minutes,
  );

  useEffect(() => parts.current?.series.applyOptions({ priceFormat: axisFormat(decimals) }), [built, decimals]);
  useEffect(() => parts.current?.lines.show(indicators), [built, indicators]);
  useEffect(() => parts.current?.show(shown), [built, shown]);

  return (
    <div class="chart">
      <div class="legend">
        <Prices bar={legend} decimals={decimals} />
        {indicators.length > 0 && (
          <p class="row soft">
            {indicators.map((one, i) => (
              <span key={one.name} class="sign">
                <Swatch name={lineColour(i)} />
                {one.name}
              </span>
            ))}
          </p>
        )}
      </div>
      <div
        ref={place}
        data-chart
        role="img"
        aria-label={`${count} candles of ${lengthName(minutes)} of ${feed.symbol}, with your fills and open orders, which the tables below have too`}
      />
    </div>
  );
}
// biome-ignore-end lint/correctness/useExhaustiveDependencies: see above

function Prices({ bar: { value: bar }, decimals }: { bar: Signal<Bar | undefined>; decimals: number }) {
  if (!bar) return null;
  return (
    <p class="row dim wide">
      {Object.entries({ O: bar.open, H: bar.high, L: bar.low, C: bar.close }).map(([letter, price]) => (
        <span key={letter}>
          {letter} <span class={bar.close >= bar.open ? "up" : "down"}>{fixed(price, decimals)}</span>
        </span>
      ))}
      <span>
        Volume <span class="num soft">{compact(bar.volume)}</span>
      </span>
    </p>
  );
}
