// The profit, the drawdown and the days of live trading, with a line for its backtest.

import { HistogramSeries, LineSeries, type UTCTimestamp } from "lightweight-charts";
import { useState } from "preact/hooks";
import type { Results, TradingFigures } from "../api.gen";
import { plain, token, useChart } from "../chart";
import { addProfit, inPercent, profitFormat, showAll } from "../profitchart";
import { Tabs } from "../ui";

const kinds = ["Profit", "Drawdown", "Days"];

function pointsOf(f: TradingFigures | undefined, kind: string) {
  const all =
    kind === "Days"
      ? f?.days
      : f?.curve.map((p) => ({ ...p, value: kind === "Profit" ? p.profit : -100 * p.drawdown }));
  // The chart takes only one point for each second.
  const bySecond = new Map(all?.map((p) => [Math.floor(p.time_us / 1e6) as UTCTimestamp, p.value]));
  return [...bySecond].map(([time, value]) => ({ time, value }));
}

export function ResultsChart({ results: r }: { results: Results }) {
  const [kind, choose] = useState("Profit");
  const place = useChart(
    (chart) => {
      const [live, tested, daily] = [pointsOf(r.live, kind), pointsOf(r.backtest, kind), kind === "Days"];
      const priceFormat =
        kind === "Drawdown" ? inPercent : profitFormat([0, ...[...live, ...tested].map((p) => p.value)]);
      const [up, down] = [token("candle-up"), token("candle-down")];
      const series = daily ? chart.addSeries(HistogramSeries, plain) : addProfit(chart);
      series.applyOptions({ priceFormat });
      series.setData(live.map((p) => ({ ...p, color: p.value < 0 ? down : up })));
      chart
        .addSeries(LineSeries, {
          ...plain,
          color: token("text-2"),
          priceFormat,
          lineVisible: !daily,
          pointMarkersVisible: daily,
        })
        .setData(tested);
      chart.applyOptions({ timeScale: { timeVisible: !daily, maxBarSpacing: daily ? 80 : 0 } });
      showAll(chart);
    },
    r,
    kind,
  );
  return (
    <section class="panel" aria-label="Chart">
      <div class="head ruled">
        <Tabs label="Charts" tabs={kinds.map((id) => ({ id, name: id }))} chosen={kind} choose={choose} />
        {r.backtest && (
          <small class="sign soft end">
            <i class="key" />
            Backtest
          </small>
        )}
      </div>
      <div class="chart">
        <div data-chart ref={place} role="img" aria-label={`${kind} of live trading`} />
      </div>
    </section>
  );
}
