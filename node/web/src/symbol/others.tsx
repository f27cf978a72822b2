// The panel beside a symbol: the other symbols, and the market's latest trades.

import { useState } from "preact/hooks";
import type { Ticker, TradeEvent } from "../api.gen";
import { clock, isLong, price, quantity } from "../format";
import { decimalsOf, priceOf, shortName, tickers } from "../prices";
import { symbolPath } from "../route";
import { status } from "../store";
import { Change, Loading, Spark, Table, Tabs } from "../ui";
import type { Feed } from "./feed";

const tabs = [
  { id: "symbols", name: "Symbols" },
  { id: "trades", name: "Market trades" },
] as const;

export function Others({ feed, decimals }: { feed: Feed; decimals: number }) {
  const [tab, setTab] = useState<(typeof tabs)[number]["id"]>("symbols");
  return (
    <section class="panel grow wide others" aria-label="Market">
      <div class="head ruled">
        <Tabs label="Market" tabs={tabs} chosen={tab} choose={setTab} />
      </div>
      {tab === "symbols" ? <Symbols feed={feed} /> : <Trades feed={feed} decimals={decimals} />}
    </section>
  );
}

function Symbols({ feed }: { feed: Feed }) {
  const last = (t: Ticker) => (t.symbol === feed.symbol ? feed.price : priceOf(t.symbol));
  const change = (t: Ticker) => (t.day && last(t) ? Number(last(t)) / Number(t.day.open) - 1 : null);
  return (
    <Table<Ticker>
      caption="Symbols"
      rows={[...tickers.value.values()]}
      id={(t) => t.symbol}
      empty={status.value?.symbols.length === 0 ? "No symbol is active." : <Loading />}
      mark={(t) => (t.symbol === feed.symbol ? "chosen" : "")}
      choose={(t) => location.assign(symbolPath(t.symbol))}
      columns={[
        {
          head: "Symbol",
          main: true,
          cell: (t) => (
            <a href={symbolPath(t.symbol)}>
              <b>{shortName(t.symbol)}</b>
            </a>
          ),
          sort: (t) => t.symbol,
        },
        ...([...tickers.value.keys()].some((symbol) => isLong(decimalsOf(symbol)))
          ? []
          : [{ head: "24 hours", cell: (t: Ticker) => t.day && <Spark values={t.day.sparkline} /> }]),
        { head: "Price", end: true, cell: (t) => last(t) && price(last(t)!, decimalsOf(t.symbol)) },
        {
          head: "Change",
          end: true,
          cell: (t) =>
            t.day && (
              <small>
                <Change fraction={change(t)} />
              </small>
            ),
          sort: (t) => change(t) ?? 0,
        },
      ]}
    />
  );
}

export function Trades({ feed, decimals }: { feed: Feed; decimals: number }) {
  return (
    <Table<TradeEvent>
      caption="The latest market trades"
      dense
      rows={feed.trades.value}
      id={(t) => t.trade_id}
      empty="No trades yet."
      columns={[
        { head: "Time", cell: (t) => <time class="dim">{clock(t.trade_time)}</time> },
        {
          head: "Price",
          end: true,
          cell: (t) => (
            <span
              class={t.buyer_is_maker ? "down" : "up"}
              title={t.buyer_is_maker ? "Sold at the bid" : "Bought at the ask"}
            >
              {price(t.price, decimals)} {t.buyer_is_maker ? "↓" : "↑"}
            </span>
          ),
        },
        { head: "Quantity", end: true, cell: (t) => quantity(t.quantity) },
      ]}
    />
  );
}
