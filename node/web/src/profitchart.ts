// The curve of a profit over time: teal above 0, orange below.

import { BaselineSeries, type IChartApi, type ISeriesApi, LineStyle } from "lightweight-charts";
import { axisFormat, plain, token } from "./chart";
import { signed } from "./format";

/** Adds the curve of a profit to a chart, and returns its series. */
export function addProfit(chart: IChartApi): ISeriesApi<"Baseline"> {
  chart.applyOptions({ rightPriceScale: { tickMarkDensity: 3 }, timeScale: { fixLeftEdge: true, fixRightEdge: true } });
  const series = chart.addSeries(BaselineSeries, {
    ...plain,
    lineWidth: 1.5 as 1, // the library's type has only whole widths
    topLineColor: token("up"),
    topFillColor1: token("candle-up", 0.2),
    topFillColor2: token("candle-up", 0.01),
    bottomLineColor: token("down"),
    bottomFillColor1: token("candle-down", 0.01),
    bottomFillColor2: token("candle-down", 0.2),
  });
  series.createPriceLine({ price: 0, color: token("edge"), lineStyle: LineStyle.Solid, axisLabelVisible: false });
  return series;
}

/** Returns the format of an axis that tells values apart. */
export function profitFormat(values: number[]) {
  const range = Math.max(...values) - Math.min(...values);
  return axisFormat(range >= 20 ? 0 : Math.min(8, Math.max(2, 1 - Math.floor(Math.log10(range || 1)))), true);
}

/** Makes a chart always show all of its data. */
export function showAll(chart: IChartApi): void {
  chart.applyOptions({
    handleScroll: false,
    handleScale: false,
    rightPriceScale: { tickMarkDensity: 3 },
    timeScale: { fixLeftEdge: true, fixRightEdge: true },
  });
  chart.timeScale().fitContent();
}

/** The format of an axis in percent. Its labels have only the decimal places that they need. */
export const inPercent = { ...axisFormat(3), formatter: (v: number) => `${signed(v, 3).replace(/\.?0+$/, "")}%` };
