// The indicators of a strategy on a chart of candles.

import { LineSeries, type IChartApi, type ISeriesApi, type UTCTimestamp } from "lightweight-charts";
import { colour } from "./chart";
import type { BookIndicators } from "./api.gen";

/** An indicator with the times of its values. */
export type Indicator = BookIndicators["indicators"][number] & Pick<BookIndicators, "from_us" | "minutes">;

/** The style sheet has this many colours for lines. */
const palette = 6;
export const lineColour = (i: number) => `line${i % palette}`;

/** Lines draws indicators that are prices over the candles, and each other one in a pane below. */
export class Lines {
  private lines: { series: ISeriesApi<"Line">; indicator: number }[] = [];
  private layout = "";

  constructor(
    private readonly chart: IChartApi,
    private readonly element: HTMLElement,
  ) {}

  show(indicators: Indicator[]): void {
    const layout = indicators.map((one) => `${one.price} ${one.lines.length}`).join();
    if (layout !== this.layout) this.replace(indicators);
    this.layout = layout;
    indicators.flatMap((one) => one.lines.map((values) => ({ ...one, values }))).forEach(({ from_us, minutes, values }, n) => {
      const points = [];
      for (const [i, value] of values.entries()) if (value !== null) points.push({ time: (from_us / 1_000_000 + i * minutes * 60) as UTCTimestamp, value });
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
