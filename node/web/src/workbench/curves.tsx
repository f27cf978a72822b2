// The charts of equity: that of one backtest with its drawdown, and those of several together.

import { BaselineSeries, LineSeries, type IChartApi, type UTCTimestamp } from "lightweight-charts";
import { useLayoutEffect, useRef } from "preact/hooks";
import { colour, newChart, paint } from "../chart";
import { theme } from "../theme";
import { lineColour } from "../indicators";
import type { BacktestChart } from "../api.gen";

type Equity = BacktestChart["equity"];

const plain = { priceLineVisible: false, lastValueVisible: false, lineWidth: 2 } as const;
const inPercent = { priceFormat: { type: "percent", precision: 2, minMove: 0.01 } } as const;
const seconds = (us: number) => (us / 1_000_000) as UTCTimestamp;

/** Returns the ref for a chart that always shows all of its data. fill adds the series, again whenever data changes. */
function useFixedChart(data: unknown, fill: (chart: IChartApi, colourOf: (name: string) => string) => void, pick?: (us: number) => void) {
  const place = useRef<HTMLDivElement>(null);
  const chart = useRef<IChartApi | null>(null);
  useLayoutEffect(() => {
    const c = (chart.current = newChart(place.current!));
    c.applyOptions({ handleScroll: false, handleScale: false, timeScale: { rightOffset: 0, lockVisibleTimeRangeOnResize: true } });
    c.subscribeClick(({ time }) => time && pick?.((time as number) * 1_000_000));
    return () => c.remove();
  }, []);
  useLayoutEffect(() => {
    const c = chart.current!;
    const old = c.panes().flatMap((pane) => pane.getSeries());
    const colourOf = (name: string) => colour(place.current!, name);
    paint(c, place.current!);
    c.applyOptions({ layout: { panes: { separatorColor: colourOf("line"), enableResize: false } } });
    fill(c, colourOf);
    for (const series of old) c.removeSeries(series);
    c.timeScale().fitContent();
  }, [data, theme.value]);
  return place;
}

export function EquityChart({ equity, budget, pick }: { equity: Equity; budget: number; pick: (us: number) => void }) {
  const place = useFixedChart(equity, (chart, colourOf) => {
    const colours = (below: string) => ({
      topLineColor: colourOf("good"), topFillColor1: "transparent", topFillColor2: "transparent",
      bottomLineColor: colourOf("bad"), bottomFillColor1: below, bottomFillColor2: below,
    });
    const points = (values: number[], factor: number) => equity.time_us.map((us, i) => ({ time: seconds(us), value: values[i]! * factor }));
    const precision = budget < 10 ? 5 : 2;
    const amounts = { baseValue: { type: "price", price: budget }, priceFormat: { type: "price", precision, minMove: 10 ** -precision } } as const;
    chart.addSeries(BaselineSeries, { ...plain, ...colours("transparent"), ...amounts }).setData(points(equity.value, 1));
    chart.addSeries(BaselineSeries, { ...plain, ...colours(colourOf("bad-back")), ...inPercent, lineWidth: 1, topLineColor: colourOf("bad") }, 1).setData(points(equity.drawdown, -100));
    chart.panes().forEach((pane, i) => pane.setStretchFactor(i === 0 ? 2 : 1));
  }, pick);
  return <div ref={place} class="chart curves" role="img" aria-label="Value of the account over time, and its drawdown below" />;
}

export interface Curve {
  equity: Equity;
  budget: number;
}

/** Draws the profit of each curve in percent of its budget. The colour is that of its index; null has no line. */
export function ProfitChart({ curves }: { curves: (Curve | null)[] }) {
  const place = useFixedChart(curves, (chart, colourOf) => {
    // The chart puts points at equal distances, so all curves get the same times.
    const all = curves.flatMap((c) => c?.equity.time_us ?? []);
    const [from, to] = [all.reduce((a, b) => Math.min(a, b), Infinity), all.reduce((a, b) => Math.max(a, b), 0)];
    const step = Math.ceil((to - from + 1) / 1000 / 1_000_000) * 1_000_000;
    curves.forEach((c, n) => {
      if (!c) return;
      const { time_us: times, value } = c.equity;
      const points = [];
      for (let us = from, i = 0; us < to + step; us += step) {
        while (i + 1 < times.length && times[i + 1]! <= us) i++;
        const within = us >= times[0]! && us < times.at(-1)! + step;
        points.push({ time: seconds(us), ...(within && { value: (value[i]! / c.budget - 1) * 100 }) });
      }
      chart.addSeries(LineSeries, { ...plain, ...inPercent, color: colourOf(lineColour(n)) }).setData(points);
    });
  });
  return <div ref={place} class="chart" role="img" aria-label="Profit of each backtest over time, in percent of its budget" />;
}
