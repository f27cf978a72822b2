// The table of symbols, in which the user can search, sort and start them.

import { useMemo, useState } from "preact/hooks";
import * as api from "./api";
import { TradingBadge, stateOf, tradingOf } from "./clusterview";
import { sign } from "./decimal";
import { count } from "./format";
import { Return } from "./money";
import { sumOf, type Sum } from "./profit";
import { symbolPath } from "./route";
import { startStrategy } from "./start/open";
import { changeData } from "./symbol/data";
import { status, symbols } from "./store";
import { Button, Choice, Gain, Money, Section, Table, useAnswer } from "./ui";
import type { Profit, Settings, SymbolStatus } from "./api.gen";

const filters = ["active", "with positions", "with problems", "all"] as const;

interface Row {
  settings: Settings;
  /** Missing for symbols that are not active. */
  status: SymbolStatus | undefined;
  node: string;
  profit: SymbolSum | undefined;
}

/** The money of a symbol's books. */
interface SymbolSum extends Sum {
  asset: string;
}

function bySymbol(profits: Profit[]): Map<string, SymbolSum> {
  const books = new Map<string, Profit[]>();
  for (const p of profits) books.set(p.symbol, [...(books.get(p.symbol) ?? []), p]);
  return new Map([...books].map(([symbol, all]) => [symbol, { ...sumOf(all), asset: all[0]!.quote_asset }]));
}

/** Returns the name of a symbol's first book that is not a basket's. */
const ownBook = (s: Settings) => s.books.find((b) => !b.basket)?.book;

export function SymbolTable({ profits }: { profits: Profit[] | null }) {
  const active = status.value?.symbols ?? [];
  const [text, setText] = useState("");
  const [chosen, setChosen] = useState<(typeof filters)[number] | null>(null);
  const sought = text.trim().toUpperCase();
  const matches = (symbol: string) => symbol.includes(sought) || symbol.includes(sought.replace(/[/_-]/, "")); // BTC/USDT finds BTCUSDT
  const filter = chosen ?? (status.value && active.length === 0 ? "all" : "active");
  // Only this filter needs the settings of inactive symbols.
  const everything = useAnswer(async () => (filter === "all" ? api.settings() : null), `${filter} ${active.length}`);

  const profitOf = useMemo(() => bySymbol(profits ?? []), [profits]);
  const owners = new Map((symbols.value ?? []).map((s) => [s.symbol, s.node]));
  const running = new Map(active.map((s) => [s.symbol, s]));
  // Symbols that only baskets trade are listed there, unless they have a problem or the user looks for them.
  const elsewhere = (s: SymbolStatus) => s.books.length > 0 && s.books.every((b) => b.basket) && !s.halted && !s.trading_error;
  const shown = filter === "active" && sought === "" ? active.filter((s) => !elsewhere(s)) : active;
  const hidden = active.length - shown.length;
  // The total includes what symbols have earned that are off now.
  const inactive = filter === "active" && status.value ? [...profitOf].filter(([symbol, p]) => !running.has(symbol) && sign(p.profit) !== 0).length : 0;
  const rows = (filter === "all" ? (everything ?? []) : shown)
    .filter((s) => matches(s.symbol))
    .map((s): Row => ({ settings: running.get(s.symbol) ?? s, status: running.get(s.symbol), node: owners.get(s.symbol) ?? "", profit: profitOf.get(s.symbol) }))
    .filter(({ status: s, profit }) => (filter === "with positions" ? profit?.holding : filter === "with problems" ? s!.halted || s!.trading_error : true));
  // The status arrives every second. Render the table again only if its content has changed.
  const content = rows.map((r) => [r.settings.symbol, stateOf(r.status), tradingOf(r.settings), r.node, ownBook(r.settings)].join()).join(" ");
  const empty = status.value === null || (filter === "all" && everything === null) ? "Loading …" : "No symbols found.";
  const table = useMemo(() => <Rows rows={rows} empty={empty} />, [content, profitOf, empty]);
  return (
    <Section
      title="Symbols"
      extra={
        <span class="tools">
          <Choice legend="Which symbols" options={filters} name={(f) => f} chosen={filter} choose={setChosen} />
          <input type="search" aria-label="Search for a symbol" placeholder="Search" value={text} onInput={(e) => setText(e.currentTarget.value)} />
        </span>
      }
    >
      {(rows.length > 0 || hidden === 0) && table}
      {hidden > 0 && <p class="note">Baskets trade {count(hidden, rows.length > 0 ? "more symbol" : "symbol")}: open a basket to see them.</p>}
      {inactive > 0 && <p class="note">The total includes {count(inactive, "inactive symbol")}: choose “all” to see them.</p>}
    </Section>
  );
}

function Rows({ rows, empty }: { rows: Row[]; empty: string }) {
  const column = (value: (p: Sum) => string | number, cell: (p: SymbolSum) => preact.ComponentChildren) => ({
    end: true,
    cell: ({ profit: p }: Row) => (p ? cell(p) : "–"),
    sort: ({ profit: p }: Row) => Number(p ? value(p) : 0),
  });
  return (
    <Table<Row>
      caption="Symbols"
      rows={rows}
      page={100}
      id={(r) => r.settings.symbol}
      empty={empty}
      columns={[
        { head: "Symbol", main: true, cell: ({ settings: { symbol } }) => <a href={symbolPath(symbol)}>{symbol}</a>, sort: (r) => r.settings.symbol },
        { head: "State", cell: (r) => <TradingBadge settings={r.status} />, sort: (r) => stateOf(r.status) },
        { head: "Positions", ...column((p) => p.holding, (p) => p.holding) },
        { head: "Buy orders", wide: true, ...column((p) => p.buyOrders, (p) => p.buyOrders) },
        { head: "Invested", wide: true, ...column((p) => p.invested, (p) => <Money amount={p.invested} asset={p.asset} />) },
        { head: "Realized", wide: true, ...column((p) => p.realized, (p) => <Gain amount={p.realized} asset={p.asset} />) },
        { head: "Unrealized", wide: true, ...column((p) => p.unrealized, (p) => (p.unpriced.length > 0 ? "no price" : <Gain amount={p.unrealized} asset={p.asset} />)) },
        { head: "Profit", long: true, ...column((p) => p.profit, (p) => <Return sum={p} asset={p.asset} />) },
        { head: "Node", wide: true, cell: (r) => r.node || "–", sort: (r) => r.node },
        {
          head: "",
          end: true,
          cell: ({ settings: s }) => (
            <span class="buttons">
              {tradingOf(s) === "off" && (
                <Button small need="trade" label={`Start trading ${s.symbol}`} onClick={() => startStrategy({ symbol: s.symbol, book: ownBook(s) })}>
                  Start
                </Button>
              )}
              <Button small need="trade" label={`Data of ${s.symbol}`} onClick={() => changeData(s.symbol)}>
                Data
              </Button>
            </span>
          ),
        },
      ]}
    />
  );
}
