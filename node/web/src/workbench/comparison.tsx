// Several kept backtests: on one chart, and side by side.

import { useMemo } from "preact/hooks";
import { assetsOf, change } from "../format";
import { backtestPath } from "../route";
import { Change, Empty, Gain, Loading, Nothing, Table } from "../ui";
import { isGenerated } from "./caveats";
import { ComparedCurves, curveColour } from "./curves";
import { differences, distinct } from "./differences";
import { figuresOf, labelOf, Period, paramsOf, periodOf } from "./kept";
import { loadRun } from "./keptview";
import { useLoaded } from "./load";
import { part, ratio, whole } from "./words";

export function Comparison({ ids }: { ids: string[] }) {
  const { data: runs, error } = useLoaded("", async () =>
    (await Promise.all([...new Set(ids)].map(loadRun))).filter(figuresOf),
  );
  const curves = useMemo(
    () =>
      (runs ?? []).map(
        (b) => b.chart && { equity: b.chart.basket?.equity ?? b.chart.equity, budget: Number(b.settings.budget) },
      ),
    [runs],
  );
  const back = (
    <a class="link end fixed" href="#/backtests">
      All saved
    </a>
  );
  if (!runs) {
    const failed = (
      <Empty title="No comparison">
        <p class="soft" role="alert">
          {error}
        </p>
        <a class="button" href="#/backtests">
          All saved
        </a>
      </Empty>
    );
    return <section class="panel grow">{error ? failed : <Loading />}</section>;
  }
  const scripts = [...new Set(runs.map((b) => b.source).filter(Boolean))];
  const settings = differences(
    runs.map((b) => ({ ...b.settings, params: paramsOf(b), slippage: b.slippage ?? "0" })),
  ).map((different, i) => {
    const { source } = runs[i]!;
    return [...(scripts.length > 1 && source ? [`script ${scripts.indexOf(source) + 1}`] : []), ...different].join(
      ", ",
    );
  });
  const names = distinct(runs.map(labelOf), settings, runs.map(periodOf));
  const rows = runs.map((b, i) => ({
    b,
    s: b.summary!,
    name: names[i]!,
    settings: settings[i],
    key: <i class="key" style={{ color: `var(--${curveColour(i)})` }} />,
  }));
  const generated = runs.flatMap((b) => b.chart?.notes ?? []).find(isGenerated);
  return (
    <>
      <section class="panel grow market">
        <div class="head">
          <h2>Profit</h2>
          <span class="count">in percent of the budget</span>
          {back}
        </div>
        <ul class="keys" aria-label="Curves">
          {rows.map(({ b, key, name }) => (
            <li key={b.id}>
              {key} {name}
              {!b.chart && ": saved by an earlier release, without a chart"}
            </li>
          ))}
        </ul>
        {curves.some(Boolean) && <ComparedCurves curves={curves} />}
        {generated && <p class="strip">{generated}</p>}
      </section>
      <section class="panel fixed compared">
        <Table
          caption="The chosen backtests side by side"
          rows={rows}
          id={({ b }) => b.id}
          empty="None of these backtests has figures."
          columns={[
            {
              head: "Backtest",
              main: true,
              class: "wrap",
              cell: ({ b, key, name }) => (
                <>
                  {key}{" "}
                  <a href={backtestPath(b.id)}>
                    <b>{name}</b>
                  </a>
                  <small>
                    <Period backtest={b} />
                  </small>
                </>
              ),
            },
            { head: "Differences", class: "wrap", cell: ({ settings }) => settings || <Nothing /> },
            { head: "Profit", end: true, cell: ({ s }) => <Change fraction={Number(s.profit_percent) / 100} /> },
            { head: "Buy and hold", end: true, cell: ({ s }) => change(Number(s.buy_and_hold_percent) / 100) },
            { head: "Max drawdown", end: true, cell: ({ s }) => part(Number(s.max_drawdown_percent) / 100) },
            { head: "Sharpe ratio", end: true, cell: ({ s }) => ratio(s.sharpe) },
            {
              head: "Won",
              end: true,
              cell: ({ s }) => (
                <>
                  {whole(s.won)} <span class="dim">of {whole(s.cycles)}</span>
                </>
              ),
            },
            {
              head: "Per position",
              end: true,
              cell: ({ b, s }) =>
                s.expectancy ? <Gain amount={s.expectancy} asset={assetsOf(b.symbol)[1]} /> : <Nothing />,
            },
          ]}
        />
      </section>
    </>
  );
}
