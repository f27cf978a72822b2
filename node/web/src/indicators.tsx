// The indicators of a strategy on a chart of candles.

import { LineSeries, type IChartApi, type ISeriesApi, type UTCTimestamp } from "lightweight-charts";
import { colour } from "./chart";
import type { BookIndicators } from "./api.gen";

/** An indicator with the times of its values. */
export type Indicator = BookIndicators["indicators"][number] & Pick<BookIndicators, "from_us" | "minutes">;

/** The style sheet has this many colours for lines. */
const palette = 6;
export const lineColour = (i: number) => `line${i % palette}`;

/** The number of points loaded on each side of the visible range. Loading a whole year is slow. */
const margin = 2000;

/** Lines draws indicators that are prices over the candles, and each other one in a pane below. */
export class Lines {
  private lines: { series: ISeriesApi<"Line">; indicator: number }[] = [];
  private layout = "";
  private indicators: Indicator[] = [];
  /** The period in seconds for which the chart has all values. */
  private loaded = { from: -Infinity, to: Infinity };

  constructor(
    private readonly chart: IChartApi,
    private readonly element: HTMLElement,
  ) {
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
    this.indicators.flatMap((one) => one.lines.map((values) => ({ ...one, values }))).forEach(({ from_us, minutes, values }, n) => {
      const [start, length] = [from_us / 1_000_000, minutes * 60];
      const points = [];
      for (let i = Math.max(Math.floor((from - start) / length) - margin, 0); i < values.length && i <= (to - start) / length + margin; i++) {
        if (values[i] !== null) points.push({ time: (start + i * length) as UTCTimestamp, value: values[i]! });
      }
      this.lines[n]!.series.setData(points);
    });
  }

  /** Applies the colours of the page's current theme. */
  paint(): void {
    this.chart.applyOptions({ layout: { panes: { separatorColor: colour(this.element, "line") } } });
    for (const { series, indicator } of this.lines) series.applyOptions({ color: colour(this.element, lineColour(indicator)) });
  }

  private replace(indicators: Indicator[]): void {
    for (const { series } of this.lines) this.chart.removeSeries(series);
    const options = { lineWidth: 1, priceLineVisible: false, lastValueVisible: false, crosshairMarkerVisible: false } as const;
    const priceFormat = { type: "custom", minMove: 1e-8, formatter: (v: number) => String(Number(v.toPrecision(6))) } as const;
    let panes = 0;
    this.lines = indicators.flatMap((one, indicator) => {
      const pane = one.price ? 0 : ++panes;
      return one.lines.map(() => ({ indicator, series: this.chart.addSeries(LineSeries, one.price ? options : { ...options, priceFormat }, pane) }));
    });
    this.chart.panes().forEach((pane, i) => pane.setStretchFactor(i === 0 ? 4 : 1));
    this.paint();
  }
}

/** A short line in a colour of the style sheet. */
export function Swatch({ name }: { name: string }) {
  return <i class="swatch" style={{ background: `var(--${name})` }} />;
}
