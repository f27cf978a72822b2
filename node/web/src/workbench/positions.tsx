// The lists of a backtest: its positions, their sums by month, exit and name, and what the script has printed.

import { useState } from "preact/hooks";
import type { BacktestChart, ChartTrade, ClosedPosition, Result, ScriptLog } from "../api.gen";
import { age, assetsOf, date, gain, isPerpetual, minute, namesOf, termsOf } from "../format";
import { Change, Gain, Nothing, Scroll, Table, Tabs } from "../ui";
import { priceText, reasons, whole } from "./words";

type Listed = ClosedPosition & { open?: boolean };

/** Returns how many closed positions a list lacks. It can have only the latest. */
const omittedOf = (list: Listed[], closed: number) => Math.max(0, closed - list.filter((p) => !p.open).length);

/** Returns the number of the position at an index of a list. closed is the number of all closed positions. */
export const numberOf = (list: Listed[], closed: number, index: number) => omittedOf(list, closed) + index + 1;

interface Props {
  result: Result;
  /** The source of the sums, which in a basket are those of all symbols. */
  total?: Result;
  /** Missing for the backtests of earlier releases. */
  chart?: BacktestChart;
  decimals?: number;
  selected?: ChartTrade | null;
  pick?: (t: ChartTrade) => void;
}

export function Lists({ result: r, total = r, chart, decimals, selected, pick }: Props) {
  const live = chart?.live?.trades;
  const [chosen, setOpen] = useState(live ? "live" : "positions");
  const [, quote] = assetsOf(r.symbol);
  const leverage = isPerpetual(r.symbol) ? (r.settings.leverage ?? 1) : 0;
  const own: Listed[] = chart?.trades ?? r.positions ?? [];
  const months = total.monthly_profits ?? total.months ?? [];
  const omitted = omittedOf(own, r.cycles);
  const names = namesOf(total).map((n) => ({ ...n, cycles: n.closed }));
  const tabs = [
    ...(live ? [{ id: "live", name: "Live positions", count: live.length }] : []),
    { id: "positions", name: live ? "In the backtest" : "Positions", count: omitted + own.length },
    { id: "months", name: "Months" },
    { id: "exits", name: "Exits" },
    ...(names.length > 0 ? [{ id: "names", name: "Names" }] : []),
    { id: "output", name: "Output" },
  ].filter(({ id }) => !r.flaws || id === "live" || id === "output");
  const open = tabs.some(({ id }) => id === chosen) ? chosen : "output";
  return (
    <section class="panel">
      <div class="head ruled">
        <Tabs label="Lists" tabs={tabs} chosen={open} choose={setOpen} />
        {open === "positions" && omitted > 0 && (
          <span class="count end cut">
            the latest {whole(r.cycles - omitted)} of {whole(r.cycles)}
          </span>
        )}
      </div>
      {open === "live" && (
        <Positions
          title="Live positions"
          list={live ?? []}
          omitted={0}
          leverage={leverage}
          quote={quote}
          decimals={decimals}
        />
      )}
      {open === "positions" && (
        <Positions
          title="Positions"
          list={own}
          omitted={omitted}
          leverage={leverage}
          quote={quote}
          decimals={decimals}
          selected={selected}
          pick={pick && ((p) => pick(p as ChartTrade))}
        />
      )}
      {open === "months" && (
        <Sums head="Month" rows={months.map((m) => ({ ...m, name: m.month })).reverse()} result={total} />
      )}
      {open === "exits" && (
        <Sums
          head="Closed by"
          rows={(total.exits ?? []).map((e) => ({ ...e, name: reasons[e.reason] }))}
          result={total}
        />
      )}
      {open === "names" && <Sums head="Name" rows={names} result={total} />}
      {open === "output" && <Output log={chart?.printed} />}
    </section>
  );
}

interface PositionsProps {
  title: string;
  /** Oldest first. */
  list: Listed[];
  omitted: number;
  /** 0 for spot. */
  leverage: number;
  quote: string;
  decimals: number | undefined;
  selected?: Listed | null | undefined;
  pick?: ((p: Listed) => void) | undefined;
}

const closedBy = (p: Listed) => (p.open ? "Still open" : (p.exit_name ?? reasons[p.reason]));

function Positions({ title, list, omitted, leverage, quote, decimals, selected, pick }: PositionsProps) {
  const rows = list.map((p, i) => ({ p, number: omitted + i + 1 })).reverse();
  const exit = (p: Listed) => (p.open ? <Nothing /> : priceText(p.exit_price, decimals));
  return (
    <Table<{ p: Listed; number: number }>
      dense
      caption={title}
      rows={rows}
      id={(r) => r.number}
      empty="No position was opened."
      mark={({ p }) => (!pick ? "" : p === selected ? "pickable chosen" : "pickable")}
      {...(pick && { choose: ({ p }: { p: Listed }) => pick(p) })}
      columns={[
        {
          head: "#",
          main: true,
          // A click on the button is one on its row.
          cell: ({ number }) =>
            pick ? (
              <button type="button" class="dim" aria-label={`Show position ${number}`}>
                {number}
              </button>
            ) : (
              <span class="dim">{number}</span>
            ),
          sort: (r) => r.number,
        },
        {
          head: "Opened",
          cell: ({ p }) => (
            <>
              {date(p.entry_time)} <span class="dim">{minute(p.entry_time)}</span>
              {p.entry_name && <span class="soft"> {p.entry_name}</span>}
              <small class="narrow dim">
                {leverage > 0 && `${termsOf(p, leverage)} · `}
                {closedBy(p)}
              </small>
            </>
          ),
          sort: ({ p }) => p.entry_time,
        },
        // Both columns would not fit.
        leverage > 0
          ? { head: "Side", wide: true, cell: ({ p }) => termsOf(p, leverage), sort: ({ p }) => termsOf(p, leverage) }
          : {
              head: "Held",
              end: true,
              wide: true,
              cell: ({ p }) => (p.open ? <Nothing /> : age(p.duration_us / 1_000_000)),
              sort: ({ p }) => p.duration_us,
            },
        {
          head: "Entry",
          end: true,
          cell: ({ p }) => (
            <>
              {priceText(p.entry_price, decimals)}
              {!p.open && <small class="narrow dim">exit {exit(p)}</small>}
            </>
          ),
        },
        { head: "Exit", end: true, wide: true, cell: ({ p }) => exit(p) },
        {
          head: "Closed by",
          wide: true,
          class: "apart",
          cell: ({ p }) => <span class="soft">{closedBy(p)}</span>,
          sort: ({ p }) => closedBy(p),
        },
        {
          head: "Profit",
          end: true,
          cell: ({ p }) => (
            <>
              <span title={`${gain(p.profit, quote)} ${quote}`}>
                <Change fraction={Number(p.profit_share)} />
              </span>
              <small class="narrow dim">{gain(p.profit, quote)}</small>
            </>
          ),
          sort: ({ p }) => Number(p.profit_share),
        },
      ]}
    />
  );
}

/** Only a month has the parts of its profit. */
type Sum = { name: string; cycles: number; profit: string; realized?: string; open?: string };

function Sums({ head, rows, result: r }: { head: string; rows: Sum[]; result: Result }) {
  const [, quote] = assetsOf(r.symbol);
  const withOpen = rows.some((row) => row.open !== undefined);
  const part = (head: string, key: "realized" | "open") => ({
    head,
    end: true,
    cell: (row: Sum) => <Gain amount={row[key]!} asset={quote} />,
  });
  return (
    <Table
      dense
      caption={withOpen ? "Profit by month" : `Closed positions: ${head.toLowerCase()}`}
      rows={rows}
      id={(row) => row.name}
      empty="No position was closed."
      columns={[
        { head, main: true, cell: (row) => row.name },
        { head: "Positions", end: true, cell: (row) => whole(row.cycles) },
        ...(withOpen ? [part("Closed", "realized"), part("Open", "open")] : []),
        {
          head: quote ? `Profit, ${quote}` : "Profit",
          end: true,
          cell: (row) => <Gain amount={row.profit} asset={quote} />,
        },
        {
          head: "Of the budget",
          wide: withOpen,
          end: true,
          cell: (row) => <Change fraction={Number(row.profit) / Number(r.settings.budget)} />,
        },
      ]}
    />
  );
}

function Output({ log }: { log: ScriptLog | undefined }) {
  if (!log?.lines.length) return <p class="empty dim">Script output appears here.</p>;
  return (
    <Scroll label="Printed by the script" class="padded">
      <pre>{log.lines.join("\n")}</pre>
      {log.omitted > 0 && <small class="dim">Without {whole(log.omitted)} repeated or later lines.</small>}
    </Scroll>
  );
}
