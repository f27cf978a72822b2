// The view Symbols: all symbols of the cluster in one table.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import * as api from "../api";
import { move } from "../cluster/actions";
import { tradingOf } from "../cluster/facts";
import { price } from "../format";
import { polled } from "../polled";
import { decimalsOf, priceOf, profits, tickers } from "../prices";
import { startStrategy } from "../start/open";
import { clustered, status, symbols } from "../store";
import { changeData, records, switchesOf } from "../symbol/data";
import {
  Button,
  Change,
  Choice,
  type Column,
  Empty,
  Gain,
  Icon,
  Loading,
  Menu,
  Money,
  Nothing,
  Search,
  Spark,
  State,
  SymbolName,
  stateName,
  Table,
} from "../ui";
import { type Filter, filters, pausedUntil, problemOf, type Row, rowsOf, select, storedOf } from "./rows";

/** The settings of all symbols, which only the filter "All" and the search need. */
const known = polled(api.settings, 30_000);

export function SymbolsView() {
  const [search, setSearch] = useState("");
  const [chosen, setChosen] = useState<Filter | null>(null);
  const active = status.value?.symbols;
  // Until the user chooses a filter, the search looks at all symbols.
  const filter = chosen ?? (active?.length === 0 || search.trim() !== "" ? "All" : "Active");
  const others = filter === "All" ? known.value : [];
  const rows = select(rowsOf(others ?? [], active ?? [], profits.value ?? []), filter, search);
  const none = (
    <Empty title="No symbols found">
      {filter !== "All" && <Button onClick={() => setChosen("All")}>Show all symbols</Button>}
    </Empty>
  );
  return (
    <section class="panel" aria-label="Symbols">
      <div class="head ruled filters">
        <h1>Symbols</h1>
        <span class="count">{rows.length}</span>
        <Choice
          class="end"
          legend="Which symbols"
          options={filters}
          name={(f) => f}
          chosen={filter}
          choose={setChosen}
        />
        <Search label="Search for a symbol or a strategy" value={search} set={setSearch} />
      </div>
      <Table
        caption="Symbols"
        rows={rows}
        id={(r) => r.symbol}
        empty={active && others ? none : <Loading />}
        columns={columns()}
      />
    </section>
  );
}

const dayOf = (r: Row) => tickers.value.get(r.symbol)?.day;
const changeOf = (r: Row) => <Change fraction={dayOf(r) && Number(dayOf(r)?.change)} />;
const standingOf = (r: Row) => ({
  status: tradingOf(r.settings),
  holding: r.sum?.holding ?? 0,
  pausedUntil: pausedUntil(r),
});
const untraded = ({ settings: s }: Row) => (records(switchesOf(s)) ? "Recording" : s.streaming ? "Live prices" : "");
const stateOf = (r: Row) => (r.settings.books.length === 0 ? untraded(r) : stateName(standingOf(r)));
const strategiesOf = (r: Row) => r.settings.books.map((b) => b.book).join(", ");

function priceCell({ symbol }: Row) {
  const latest = priceOf(symbol);
  return latest ? price(latest, decimalsOf(symbol)) : <Nothing />;
}

function stateCell(r: Row) {
  if (problemOf(r))
    return (
      <span class="sign warn" title={problemOf(r)}>
        <Icon name="warn" />
        {r.status?.halted ? "Halted" : "Problem"}
      </span>
    );
  if (r.settings.books.length > 0) return <State {...standingOf(r)} />;
  return stateOf(r) ? <span class="dim">{stateOf(r)}</span> : <Nothing />;
}

type Figures = NonNullable<Row["sum"]>;

/** Returns a column of a figure that only traded symbols have. */
function figure(
  head: string,
  more: string,
  value: (s: Figures) => string | number,
  cell: (s: Figures) => ComponentChildren,
): Column<Row> {
  return {
    head,
    class: more,
    end: true,
    cell: (r) => (r.sum ? cell(r.sum) : <Nothing />),
    sort: (r) => Number(r.sum ? value(r.sum) : 0),
  };
}

const columns = (): Column<Row>[] => [
  {
    head: "Symbol",
    main: true,
    sort: (r) => r.symbol,
    cell: (r) => (
      <>
        <SymbolName symbol={r.symbol} quote={r.sum?.asset} link />
        <small class={problemOf(r) ? "narrow warn" : "narrow dim"}>
          {problemOf(r) ? "Problem" : stateOf(r) || "No strategy"}
        </small>
      </>
    ),
  },
  {
    head: "Price",
    end: true,
    sort: (r) => Number(priceOf(r.symbol) ?? 0),
    cell: (r) => (
      <>
        {priceCell(r)}
        <small class="narrow">{changeOf(r)}</small>
      </>
    ),
  },
  {
    head: "24 hours",
    wide: true,
    class: "apart",
    sort: (r) => Number(dayOf(r)?.change ?? 0),
    cell: (r) => (
      <span class="row">
        <Spark values={dayOf(r)?.sparkline ?? []} />
        <span class="share">{changeOf(r)}</span>
      </span>
    ),
  },
  {
    head: "Strategies",
    wide: true,
    class: "clipped",
    sort: strategiesOf,
    cell: (r) =>
      strategiesOf(r) ? (
        <span class="soft" title={strategiesOf(r)}>
          {strategiesOf(r)}
        </span>
      ) : (
        <Nothing />
      ),
  },
  { head: "State", wide: true, sort: (r) => (problemOf(r) ? "!" : stateOf(r)), cell: stateCell },
  figure(
    "Buy orders",
    "roomy",
    (s) => s.buyOrders,
    (s) => s.buyOrders || <Nothing />,
  ),
  figure(
    "Invested",
    "wide",
    (s) => s.invested,
    (s) => <Money amount={s.invested} asset={s.asset} />,
  ),
  figure(
    "Realized",
    "roomy",
    (s) => s.realized,
    (s) => <Gain amount={s.realized} asset={s.asset} />,
  ),
  figure(
    "Unrealized",
    "roomy",
    (s) => s.unrealized,
    (s) => (s.unpriced.length > 0 ? <span class="dim">no price</span> : <Gain amount={s.unrealized} asset={s.asset} />),
  ),
  figure(
    "Profit",
    "",
    (s) => s.profit,
    (s) => (
      <>
        <Gain amount={s.profit} asset={s.asset} /> <small class="dim">{s.asset}</small>
      </>
    ),
  ),
  {
    head: "Stored",
    wide: true,
    class: "apart",
    sort: (r) => storedOf(r.settings),
    cell: (r) => (storedOf(r.settings) ? <span class="soft">{storedOf(r.settings)}</span> : <Nothing />),
  },
  {
    head: "Node",
    absent: !clustered.value,
    wide: true,
    sort: (r) => r.status?.node ?? "",
    cell: (r) => (r.status?.node ? <span class="dim">{r.status.node}</span> : <Nothing />),
  },
  { head: "", cell: (r) => <Actions symbol={r.symbol} /> },
];

function Actions({ symbol }: { symbol: string }) {
  const assigned = symbols.value?.find((s) => s.symbol === symbol);
  const movable = assigned !== undefined && clustered.value;
  return (
    <Menu
      label={`Actions for ${symbol}`}
      class="button quiet square small"
      items={[
        { name: "Start a strategy…", need: "trade", run: () => startStrategy({ symbol }) },
        { name: "Recording…", help: "Keep its history for backtests", need: "trade", run: () => changeData(symbol) },
        movable && { name: "Move…", help: "Run it on another node", need: "admin", run: () => move(assigned) },
      ]}
    />
  );
}
