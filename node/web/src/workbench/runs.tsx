// The list of the backtests that the node keeps.

import { useEffect, useState } from "preact/hooks";
import { multiply } from "../decimal";
import { day, moment, span } from "../format";
import { backtestPath } from "../route";
import { notice } from "../store";
import { Badge, Button, Gain, Section, Table, confirm } from "../ui";
import { covered, share } from "./figures";
import { useLoaded } from "./load";
import * as requests from "./requests";
import type { Backtest } from "../api.gen";

export const ended = (b: Backtest) => b.state === "done" || b.state === "failed";

export const labelOf = (b: Backtest) => b.name || `${b.settings.strategy} on ${b.symbol}`;

export const percents = (text: string) => share(multiply(text, "0.01"));

export function RunsView() {
  return (
    <>
      <div class="head">
        <h1>Backtests</h1>
        <a class="button primary" href="#/strategies">Choose a strategy to test</a>
      </div>
      <KeptRuns />
    </>
  );
}

export function KeptRuns() {
  const { data: list, error, reload } = useLoaded("", requests.backtests, { again: (all) => (all?.every(ended) === false ? 500 : 15_000) });
  useEffect(reload, [notice.value]); // which may report a new or deleted backtest
  const [chosen, setChosen] = useState<string[]>([]);
  const compared = chosen.filter((id) => list?.some((b) => b.id === id));
  const choose = (id: string, on: boolean) => setChosen(on ? [...compared, id] : compared.filter((other) => other !== id));
  const compare = <Button small disabled={compared.length < 2} onClick={() => (location.hash = backtestPath(...compared))}>Compare</Button>;
  return (
    <Section title="Kept backtests" extra={(list?.length ?? 0) > 1 && compare}>
      {error && <p class="error" role="alert">{error}</p>}
      <Table<Backtest>
        caption="Backtests, latest first"
        rows={list ?? []}
        id={(b) => b.id}
        page={10}
        empty={list ? "None on this node. Open a strategy, and keep a result that you want to compare or show to others." : "Loading …"}
        columns={[
          {
            head: "Backtest",
            main: true,
            cell: (b) => (
              <span class="check">
                <input type="checkbox" aria-label={`Compare ${labelOf(b)}`} disabled={!b.summary} checked={compared.includes(b.id)} onChange={(e) => choose(b.id, e.currentTarget.checked)} />
                <span class="issue">
                  <a href={backtestPath(b.id)}>{labelOf(b)}</a> {b.name && <span class="unit">{b.settings.strategy} on {b.symbol}</span>}
                </span>
              </span>
            ),
          },
          { head: "Period", cell: (b) => <Period backtest={b} /> },
          { head: "Trades", end: true, cell: (b) => b.summary?.cycles ?? "–" },
          {
            head: "Profit",
            end: true,
            cell: (b) => (b.summary ? <span><Gain amount={b.summary.profit} asset="" /> <span class="unit">{percents(b.summary.profit_percent)}</span></span> : <State backtest={b} />),
          },
          { head: "Kept", wide: true, cell: (b) => <time>{moment(b.created_us)}</time> },
          { head: "", end: true, cell: (b) => <Button small need="trade" label={`Delete ${labelOf(b)}`} onClick={() => remove(b)}>Delete</Button> },
        ]}
      />
    </Section>
  );
}

export function State({ backtest: b }: { backtest: Backtest }) {
  return (
    <span>
      <Badge tone={b.state === "failed" ? "bad" : b.state === "running" ? "busy" : "plain"}>{b.state}</Badge>
      {b.state === "running" && <progress value={b.progress} max={1} aria-label={`Progress of ${labelOf(b)}`} />}
    </span>
  );
}

export function Period({ backtest: b }: { backtest: Backtest }) {
  const coverage = b.summary?.coverage;
  const { from, to } = coverage ?? { from: b.from_us, to: b.to_us };
  const data = b.candles ? "candles" : "trades";
  return (
    <span>
      {from && to ? <><time>{day(from)}</time> <span class="unit">{span((to - from) / 1_000_000)} of {data}</span></> : `stored ${data}`}{" "}
      {coverage && coverage.gaps > 0 && <Badge tone="warn">{covered(coverage)} covered</Badge>}
    </span>
  );
}

function remove(b: Backtest): void {
  confirm({
    title: `Delete the backtest ${labelOf(b)}?`,
    text: ended(b) ? "Its link will not work any more." : "This stops it.",
    action: "Delete",
    danger: true,
    run: async () => {
      await requests.removeBacktest(b.id);
      return `The backtest ${labelOf(b)} is deleted`;
    },
  });
}
