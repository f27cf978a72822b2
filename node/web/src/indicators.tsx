// The indicators of a strategy on a chart of candles.

import { type IChartApi, type ISeriesApi, LineSeries, type UTCTimestamp } from "lightweight-charts";
import type { BookIndicators } from "./api.gen";
import { plain, token } from "./chart";

/** An indicator with the times of its values. */
export type Indicator = BookIndicators["indicators"][number] & Pick<BookIndicators, "from_us" | "minutes">;

const palette = ["series-1", "series-2", "text-2", "accent", "up", "down"];

/** Returns the name of the style sheet's colour for a line. */
export const lineColour = (i: number) => palette[i % palette.length]!;

/** The number of points loaded on each side of the visible range. Loading a whole year is slow. */
const margin = 2000;

/** Lines draws indicators that are prices over the candles, and each other one in a pane below. */
export class Lines {
  private lines: { series: ISeriesApi<"Line">; indicator: number }[] = [];
  private layout = "";
  private indicators: Indicator[] = [];
  /** The period in seconds for which the chart has all values. */
  private loaded = { from: -Infinity, to: Infinity };

  constructor(private readonly chart: IChartApi) {
    chart.timeScale().subscribeVisibleTimeRangeChange((seen) => {
      if (seen && (Number(seen.from) < this.loaded.from || Number(seen.to) > this.loaded.to)) this.load();
    });
  }

  show(indicators: Indicator[]): void {
    const layout = indicators.map((one) => `${one.price} ${one.lines.length}`).join();
    if (layout !== this.layout) this.replace(indicators);
    this.layout = layout;
    this.indicators = indicators;
    this.load();
  }

  private load(): void {
    const seen = this.chart.timeScale().getVisibleRange();
    const [from, to] = [Number(seen?.from ?? -Infinity), Number(seen?.to ?? Infinity)];
    const spare = margin * 60 * Math.min(...this.indicators.map((one) => one.minutes));
    this.loaded = { from: from - spare, to: to + spare };
    this.indicators
      .flatMap((one) => one.lines.map((values) => ({ ...one, values })))
      .forEach(({ from_us, minutes, values }, n) => {
        const [start, length] = [from_us / 1_000_000, minutes * 60];
        const points = [];
        for (
          let i = Math.max(Math.floor((from - start) / length) - margin, 0);
          i < values.length && i <= (to - start) / length + margin;
          i++
        ) {
          if (values[i] !== null) points.push({ time: (start + i * length) as UTCTimestamp, value: values[i]! });
        }
        this.lines[n]!.series.setData(points);
      });
  }

  /** Applies the colours of the page's current theme. */
  paint(): void {
    for (const { series, indicator } of this.lines) series.applyOptions({ color: token(lineColour(indicator)) });
  }

  private replace(indicators: Indicator[]): void {
    for (const { series } of this.lines) this.chart.removeSeries(series);
    const priceFormat = {
      type: "custom",
      minMove: 1e-16,
      formatter: (v: number) => String(Number(v.toPrecision(6))),
    } as const;
    let panes = 0;
    this.lines = indicators.flatMap((one, indicator) => {
      const pane = one.price ? 0 : ++panes;
      return one.lines.map(() => ({
        indicator,
        series: this.chart.addSeries(LineSeries, one.price ? plain : { ...plain, priceFormat }, pane),
      }));
    });
    this.chart.panes().forEach((pane, i) => {
      pane.setStretchFactor(i === 0 ? 5 : 1);
      if (i > 0) pane.priceScale("right").applyOptions({ scaleMargins: { top: 0.2, bottom: 0.08 } });
    });
    this.paint();
  }
}

/** A short line in a colour of the style sheet. */
export function Swatch({ name }: { name: string }) {
  return <i class="key" style={{ color: `var(--${name})` }} />;
}
