// The charts of profit: that of one backtest beside buying and holding, and those of several together.

import { LineSeries, LineStyle, type UTCTimestamp } from "lightweight-charts";
import { useState } from "preact/hooks";
import type { BacktestChart } from "../api.gen";
import { plain, token, useChart } from "../chart";
import { assetsOf } from "../format";
import { addProfit, inPercent, profitFormat, showAll } from "../profitchart";
import { curvesOf } from "../start/plan";
import { Icon, Menu } from "../ui";
import { aligned, type Curve } from "./series";

/** The profit of a backtest or its drawdown. pick gets the time of a click. */
export function ProfitPanel({ chart: data, pick }: { chart: BacktestChart; pick: (us: number) => void }) {
  const [drawdown, setDrawdown] = useState(false);
  const { equity, result } = data;
  const place = useChart(
    (chart) => {
      if (drawdown) {
        const points = equity.drawdown.map((d, i) => ({
          time: (equity.time_us[i]! / 1_000_000) as UTCTimestamp,
          value: -100 * d,
        }));
        const series = addProfit(chart);
        series.applyOptions({ topLineColor: token("down"), priceFormat: inPercent });
        series.setData(points);
      } else {
        const { profit, hold } = curvesOf(data);
        const priceFormat = profitFormat([...profit, ...hold].map((p) => p.value));
        chart.addSeries(LineSeries, { ...plain, color: token("field"), priceFormat }).setData(hold);
        const series = addProfit(chart);
        series.applyOptions({ priceFormat });
        series.setData(profit);
      }
      chart.subscribeClick(({ time }) => time && pick((time as number) * 1_000_000));
      showAll(chart);
    },
    data,
    drawdown,
  );
  const note = data.live
    ? "of the backtest"
    : drawdown
      ? "in percent"
      : assetsOf(result.symbol)[1] + (data.basket?.equity ? ", all symbols" : "");
  const name = drawdown ? "Drawdown" : "Profit";
  return (
    <section class="panel">
      <div class="head">
        <h2>{name}</h2>
        <Menu
          label={`${note} (choose the curve)`}
          class="sign count"
          button={
            <>
              {note}
              <Icon name="down" />
            </>
          }
          items={[
            { name: "Profit", help: "Compared with buy and hold", run: () => setDrawdown(false) },
            { name: "Drawdown", help: "The decline from the peak", run: () => setDrawdown(true) },
          ]}
        />
        {!drawdown && (
          <small class="sign dim end hold">
            <i class="key" />
            Buy and hold
          </small>
        )}
      </div>
      <div class="chart">
        <div data-chart ref={place} role="img" aria-label={`${name} over time. A click shows the candles.`} />
      </div>
    </section>
  );
}

const colours = ["accent", "series-1", "series-2", "up", "down", "text"];

/** Returns the token of the colour of a compared curve. */
export const curveColour = (i: number) => colours[i % colours.length]!;

/** Draws the profit of each curve in percent of its budget. null has no line. */
export function ComparedCurves({ curves }: { curves: (Curve | null)[] }) {
  const place = useChart((chart) => {
    const lines = aligned(curves);
    const times = lines.find((points) => points.length > 0) ?? [];
    const days = ((times.at(-1)?.time ?? 0) - (times[0]?.time ?? 0)) / 86_400;
    chart.applyOptions({ timeScale: { timeVisible: days < 7 } });
    for (const [i, points] of lines.entries()) {
      const series = chart.addSeries(LineSeries, {
        ...plain,
        lineWidth: 2,
        priceFormat: inPercent,
        color: token(curveColour(i)),
      });
      series.setData(points.map((p) => ({ ...p, time: p.time as UTCTimestamp })));
      series.createPriceLine({ price: 0, color: token("edge"), lineStyle: LineStyle.Solid, axisLabelVisible: false });
    }
    showAll(chart);
  }, curves);
  return (
    <div class="chart">
      <div data-chart ref={place} role="img" aria-label="Profit of each backtest over time, in percent of its budget" />
    </div>
  );
}
