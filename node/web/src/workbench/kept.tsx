// The tab Kept: the list of the backtests that the node keeps.

import { useState } from "preact/hooks";
import type { Backtest } from "../api.gen";
import { assetsOf, gain, moment } from "../format";
import { usedParams } from "../ownparams";
import { backtestPath } from "../route";
import { notice } from "../store";
import { Badge, Button, Change, confirm, Empty, Loading, Nothing, Notice, Table } from "../ui";
import { Invalid } from "./figures";
import { gapsText } from "./gaps";
import { type Loaded, useLoaded } from "./load";
import * as requests from "./requests";
import { covered, periodText, settingText, whole } from "./words";

export const ended = (b: Backtest) => b.state === "done" || b.state === "failed";

/** Returns the figures of a backtest, if it has any that mean something. */
export const figuresOf = (b: Backtest) => (b.summary?.flaws ? undefined : b.summary);

export const subjectOf = (b: Backtest) =>
  b.basket_summary
    ? `${b.settings.strategy} on a basket of ${b.symbols?.length}`
    : `${b.settings.strategy} on ${b.symbol}${b.symbols ? ` in a basket of ${b.symbols.length}` : ""}`;

export const labelOf = (b: Backtest) => b.name || subjectOf(b);

/** Returns the parameters that a backtest has used, with the names of choices in place of their numbers. */
export const paramsOf = (b: Backtest) =>
  usedParams(b.settings.strategy, { ...b.settings.params, ...b.summary?.chosen });

/** Returns what the label of a backtest does not tell. */
function detailsOf(b: Backtest): string {
  const params = Object.entries(paramsOf(b)).map(([name, text]) => settingText(name, text, b.settings.strategy));
  return [...(b.name ? [subjectOf(b)] : []), ...params].join(", ");
}

/** Returns the kept backtests. They are loaded again around each notice, which may report a new or deleted one. */
export function useKeptList(): Loaded<Backtest[]> {
  return useLoaded(notice.value?.text ?? "", requests.backtests, {
    again: (all) => (all?.every(ended) === false ? 500 : 15_000),
  });
}

export function KeptList({ list: { data: list, error } }: { list: Loaded<Backtest[]> }) {
  const [chosen, setChosen] = useState<string[]>([]);
  const compared = chosen.filter((id) => list?.some((b) => b.id === id));
  const choose = (id: string, on: boolean) =>
    setChosen(on ? [...compared, id] : compared.filter((other) => other !== id));
  const none = (
    <Empty title="No saved backtests on this node">
      <p class="soft">Save a result to compare or share it.</p>
    </Empty>
  );
  return (
    <section class="panel grow">
      {error && (
        <Notice tone="danger" alert>
          {error}
        </Notice>
      )}
      <Table<Backtest>
        caption="Saved backtests, latest first"
        rows={list ?? []}
        id={(b) => b.id}
        mark={(b) => (compared.includes(b.id) ? "chosen" : "")}
        empty={list ? none : !error && <Loading />}
        columns={[
          {
            head: "Backtest",
            main: true,
            class: "name",
            cell: (b) => (
              <span class="check">
                <input
                  type="checkbox"
                  aria-label={`Compare ${labelOf(b)}`}
                  disabled={!figuresOf(b)}
                  checked={compared.includes(b.id)}
                  onChange={(e) => choose(b.id, e.currentTarget.checked)}
                />
                <a class="cut" href={backtestPath(b.id)}>
                  <b>{labelOf(b)}</b> <span class="dim">{detailsOf(b)}</span>
                </a>
              </span>
            ),
          },
          { head: "Period", wide: true, cell: (b) => <Period backtest={b} /> },
          {
            head: "Won",
            end: true,
            cell: ({ summary: s }) =>
              s && !s.flaws ? (
                <>
                  {whole(s.won)} <span class="dim">of {whole(s.cycles)}</span>
                </>
              ) : (
                <Nothing />
              ),
          },
          {
            head: "Profit",
            end: true,
            cell: (b) =>
              b.summary?.flaws ? (
                <Invalid flaws={b.summary.flaws} />
              ) : b.summary ? (
                <>
                  <Change fraction={Number(b.summary.profit_percent) / 100} />{" "}
                  <small class="dim share">{gain(b.summary.profit, assetsOf(b.symbol)[1])}</small>
                  {b.gaps && (
                    <small class="warn" title={gapsText(b.gaps)}>
                      {" "}
                      incomplete
                    </small>
                  )}
                </>
              ) : (
                <Progress backtest={b} />
              ),
            sort: (b) => Number(figuresOf(b)?.profit_percent ?? -Infinity),
          },
          { head: "Saved", wide: true, class: "apart", cell: (b) => <time class="dim">{moment(b.created_us)}</time> },
          {
            head: "",
            cell: (b) => (
              <Button
                small
                kind="quiet"
                icon="x"
                need="trade"
                label={`Delete ${labelOf(b)}`}
                onClick={() => remove(b)}
              />
            ),
          },
        ]}
      />
      {list && list.length > 1 && (
        <div class="strip compare">
          <span class="dim">Tick two or more to see them on one chart.</span>
          <Button class="end" disabled={compared.length < 2} onClick={() => location.assign(backtestPath(...compared))}>
            Compare
          </Button>
        </div>
      )}
    </section>
  );
}

/** The state of a backtest that has no result. */
export function Progress({ backtest: b }: { backtest: Backtest }) {
  if (b.state === "running") return <progress value={b.progress} max={1} aria-label={`Progress of ${labelOf(b)}`} />;
  return b.state === "failed" ? <Badge tone="warn">Failed</Badge> : <Badge>Waiting</Badge>;
}

export function periodOf(b: Backtest): string {
  const { from, to } = b.summary?.coverage ?? { from: b.from_us, to: b.to_us };
  return from && to ? periodText(from, to - 1) : "All history";
}

export function Period({ backtest: b }: { backtest: Backtest }) {
  const coverage = b.summary?.coverage;
  return (
    <span>
      {periodOf(b)} <span class="dim">on {b.candles ? "candles" : "trades"}</span>
      {coverage && coverage.gaps > 0 && <span class="warn">, {covered(coverage)} covered</span>}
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
