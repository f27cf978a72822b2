// The view of several kept backtests: on one chart, and side by side.

import { useMemo } from "preact/hooks";
import { round } from "../decimal";
import { backtestPath } from "../route";
import { Gain, Section, Table } from "../ui";
import { ProfitChart } from "./curves";
import { differences } from "./differences";
import { useLoaded } from "./load";
import { Swatch, lineColour } from "../indicators";
import { Missing, loadRun } from "./run";
import { Period, labelOf, percents } from "./runs";

export function Comparison({ ids }: { ids: string[] }) {
  const { data: runs, error } = useLoaded("", async () => (await Promise.all([...new Set(ids)].map(loadRun))).filter((b) => b.summary));
  const curves = useMemo(() => (runs ?? []).map((b) => b.chart && { equity: b.chart.equity, budget: Number(b.settings.budget) }), [runs]);
  if (!runs) return <Missing title="Comparison" error={error} />;
  const different = differences(runs.map((b) => b.settings));
  const scripts = [...new Set(runs.map((b) => b.source).filter(Boolean))];
  const rows = runs.map((b, i) => {
    const script = scripts.length > 1 && b.source ? [`script ${scripts.indexOf(b.source) + 1}`] : [];
    return { b, i, s: b.summary!, settings: [...script, ...different[i]!].join(", ") };
  });
  return (
    <>
      <div class="head">
        <h1>Comparison</h1>
        <a class="button" href="#/backtests">All backtests</a>
      </div>
      <Section title="Profit over time">
        <p class="legend">{rows.map(({ b, i }) => <span key={b.id}><Swatch name={lineColour(i)} /> {labelOf(b)}{!b.chart && " (an earlier release has kept no chart)"}</span>)}</p>
        {curves.some(Boolean) && <ProfitChart curves={curves} />}
      </Section>
      <Section title="Figures">
        <Table
          caption="The chosen backtests side by side"
          rows={rows}
          id={({ b }) => b.id}
          empty="None of these backtests is done."
          columns={[
            { head: "Backtest", main: true, cell: ({ b, i }) => <><Swatch name={lineColour(i)} /> <a href={backtestPath(b.id)}>{labelOf(b)}</a></> },
            { head: "Period", cell: ({ b }) => <Period backtest={b} /> },
            { head: "Differences", cell: ({ settings }) => settings || "none" },
            { head: "Profit", end: true, cell: ({ s }) => percents(s.profit_percent) },
            { head: "Buy and hold", end: true, cell: ({ s }) => percents(s.buy_and_hold_percent) },
            { head: "Drawdown", end: true, cell: ({ s }) => percents(s.max_drawdown_percent) },
            { head: "Sharpe ratio", end: true, cell: ({ s }) => (s.sharpe ? round(s.sharpe, 2) : "–") },
            { head: "Trades", end: true, cell: ({ s }) => `${s.cycles}, ${s.won} won` },
            { head: "Profit of a trade", end: true, cell: ({ s }) => (s.expectancy ? <Gain amount={s.expectancy} asset="" /> : "–") },
          ]}
        />
      </Section>
    </>
  );
}
