// The view of one symbol: its price, candles, positions, orders and trades, and the actions on it.

import { useEffect, useMemo, useState } from "preact/hooks";
import { cancelOrder, closePosition, trade } from "./account";
import * as api from "./api";
import { changeBasket, leaveOut } from "./basketsettings";
import { move, StatusBadge, TradingBadge } from "./clusterview";
import { sign, sum } from "./decimal";
import { Feed, fillKey } from "./feed";
import { clock, count, money, price, quantity, stamp } from "./format";
import { OpenFigures, ProfitFigure, Return } from "./money";
import { holds, inOrder, open, positionKey, profitOf, protectionOf, resting, stage } from "./orders";
import { atPrice, sumOf } from "./profit";
import { changeBook, changeData, removeBook, startTrading, stopTrading } from "./settings";
import { live, notice, now, status, symbols } from "./store";
import { SymbolChart } from "./symbolchart";
import { Badge, Button, Choice, Figure, Gain, Money, Section, Side, Table, useAnswer } from "./ui";
import type { Book, Fill, LogLine, Order, Position, PositionOrder, Profit, TradeEvent } from "./api.gen";

export function SymbolView({ symbol }: { symbol: string }) {
  const feed = useMemo(() => new Feed(symbol, live), [symbol]);
  useEffect(() => {
    feed.start();
    return () => feed.stop();
  }, [feed]);
  const quote = feed.profits.value[0]?.quote_asset ?? "";
  const settings = status.value?.symbols?.find((s) => s.symbol === symbol);
  // The status contains only active symbols. Load the settings again after each notice, which may report a change.
  const stored = useAnswer(() => api.setting(symbol), notice.value);
  const books = (settings ?? stored)?.books ?? [];
  return (
    <>
      <Head feed={feed} />
      {feed.error.value !== "" && (
        <p class="error" role="alert">
          {feed.error.value}
        </p>
      )}
      {settings?.halted ? (
        <p class="error">
          {symbol}: {settings.halted}
          {settings.halted_since_us && ` since ${stamp(settings.halted_since_us, now.value)}`}. New orders wait until it resumes trading.
        </p>
      ) : (
        settings?.trading_error && <p class="error">{settings.trading_error}</p>
      )}
      {settings?.parts.filter((p) => p.last_error).map((p) => (
        <p class="error" key={p.name}>
          {p.name} restarted {count(p.restarts, "time")}, last error: {p.last_error}
        </p>
      ))}
      <Figures feed={feed} />
      <div class="symbol">
        <SymbolChart feed={feed} books={books} />
        <Books feed={feed} books={books} quote={quote} />
        <Positions feed={feed} quote={quote} />
        <Waiting feed={feed} />
        <Orders feed={feed} quote={quote} />
        <Fills feed={feed} />
        <Log lines={settings?.log ?? []} />
        <Trades feed={feed} />
      </div>
    </>
  );
}

function Head({ feed }: { feed: Feed }) {
  const { symbol } = feed;
  const settings = status.value?.symbols?.find((s) => s.symbol === symbol);
  const owner = symbols.value?.find((s) => s.symbol === symbol);
  const p = feed.price.value;
  return (
    <div class="head">
      <div>
        <h1>{symbol}</h1>
        <p class="facts-line">
          <TradingBadge settings={settings} />
          {settings?.streaming && (settings.stream_connected ? <Badge tone="good">stream connected</Badge> : <Badge tone="warn">stream not connected</Badge>)}
          {owner ? (
            <span>
              on <b>{owner.node || "no node"}</b>
              {owner.next && ` → ${owner.next}`}, epoch {owner.epoch}
              {owner.pin && `, pinned to ${owner.pin}`}
            </span>
          ) : (
            <span>not assigned</span>
          )}
          {settings?.tick_size && (
            <span>
              tick {settings.tick_size}, step {settings.step_size}
            </span>
          )}
          {(settings?.trades_missing ?? 0) > 0 && <Badge tone="bad">{count(settings!.trades_missing, "trade")} missing</Badge>}
        </p>
      </div>
      <p class={`price ${p ? (p.up ? "buy" : "sell") : ""}`} data-price={p?.amount ?? ""}>
        {p ? (
          <>
            <span aria-hidden="true">{p.up ? "▲" : "▼"}</span> {price(p.amount, feed.decimals.value)}
            <span class="unseen">{p.up ? "rising" : "falling"}</span>
          </>
        ) : (
          <span class="unit">no trade yet</span>
        )}
      </p>
      <div class="buttons">
        <Button kind="primary" need="trade" label={`Buy ${symbol}`} onClick={() => trade(symbol, "BUY", feed.profits.value[0])}>
          Buy
        </Button>
        <Button need="trade" label={`Sell ${symbol}`} onClick={() => trade(symbol, "SELL", feed.profits.value[0])}>
          Sell
        </Button>
        <Button need="trade" onClick={() => changeData(symbol)}>
          Data
        </Button>
        {owner && (
          <Button need="admin" onClick={() => move(owner)}>
            Move
          </Button>
        )}
      </div>
    </div>
  );
}

/** Returns the price at which the view values all that is held. */
const lastPrice = (feed: Feed) => feed.price.value?.amount ?? feed.profits.value[0]?.last_price ?? undefined;

const currentProfits = (feed: Feed) => feed.profits.value.map((p) => atPrice(p, lastPrice(feed)));

function Figures({ feed }: { feed: Feed }) {
  const profits = currentProfits(feed);
  if (profits.length === 0) return null;
  const [all, quote] = [sumOf(profits), profits[0]!.quote_asset];
  return (
    <dl class="figures">
      <ProfitFigure sum={all} asset={quote} />
      <Figure name="Realized, 24 hours">
        <Gain amount={sum(profits.map((p) => p.profit_day))} asset={quote} unit />
        <small><Gain amount={sum(profits.map((p) => p.profit_week))} asset={quote} /> in 7 days</small>
      </Figure>
      <Figure name="Closed positions">{profits.reduce((n, p) => n + p.cycles, 0)}</Figure>
      <OpenFigures sum={all} asset={quote} />
    </dl>
  );
}

const shownTrades = 18;

function Trades({ feed }: { feed: Feed }) {
  return (
    <Section title="Market trades">
      <Table<TradeEvent>
        caption="The latest market trades"
        flat
        rows={feed.trades.value.slice(0, shownTrades)}
        id={(t) => t.trade_id}
        empty="No trades yet."
        columns={[
          { head: "Time", cell: (t) => clock(t.trade_time) },
          {
            head: "Price",
            end: true,
            main: true,
            cell: (t) => (
              <span class={t.buyer_is_maker ? "sell" : "buy"} title={t.buyer_is_maker ? "sold at the bid" : "bought at the ask"}>
                {t.buyer_is_maker ? "▼" : "▲"} {price(t.price, feed.decimals.value)}
              </span>
            ),
          },
          { head: "Quantity", end: true, cell: (t) => quantity(t.quantity) },
        ]}
      />
    </Section>
  );
}

/** The strategies that trade the symbol. */
function Books({ feed, books, quote }: { feed: Feed; books: Book[]; quote: string }) {
  const { symbol } = feed;
  const profits = new Map(currentProfits(feed).map((p) => [p.book, p]));
  const of = (b: Book, cell: (p: Profit) => preact.ComponentChildren) => {
    const p = profits.get(b.book);
    return p ? cell(p) : "–";
  };
  return (
    <Section
      title="Strategies"
      extra={
        <Button small kind={books.length === 0 ? "primary" : "plain"} need="trade" onClick={() => startTrading(symbol)}>
          Add a strategy
        </Button>
      }
    >
      <Table<Book>
        caption="Strategies"
        rows={books}
        id={(b) => b.book}
        empty="No strategy trades this symbol yet."
        columns={[
          { head: "Name", main: true, cell: (b) => <>{b.book}{b.strategy !== b.book && <span class="unit"> {b.strategy}</span>}{b.basket && <> <Badge>basket</Badge></>}</> },
          { head: "State", long: true, cell: (b) => <><StatusBadge status={b.status} />{b.reason && <span class="unit"> {b.reason}</span>}</> },
          { head: "Budget", end: true, cell: (b) => money(b.budget, "") },
          { head: "Invested", end: true, cell: (b) => of(b, (p) => <Money amount={p.invested} asset={quote} />) },
          { head: "Positions", end: true, wide: true, cell: (b) => of(b, (p) => p.holding) },
          { head: "Buy orders", end: true, wide: true, cell: (b) => of(b, (p) => p.buy_orders) },
          { head: "Realized, 24 hours", end: true, wide: true, cell: (b) => of(b, (p) => <Gain amount={p.profit_day} asset={quote} />) },
          { head: "Profit", end: true, long: true, cell: (b) => of(b, (p) => <Return sum={sumOf([p])} asset={quote} />) },
          { head: "", end: true, cell: (b) => (b.basket ? <BasketButtons symbol={symbol} book={b} /> : <BookButtons symbol={symbol} book={b} />) },
        ]}
      />
    </Section>
  );
}

/** The buttons of a basket's book, whose settings are those of the basket. */
function BasketButtons({ symbol, book: { book, status: is } }: { symbol: string; book: Book }) {
  return (
    <span class="buttons">
      {is === "on" && (
        <Button small need="trade" label={`Leave out of ${book}`} onClick={() => leaveOut(symbol, book)}>
          Leave out
        </Button>
      )}
      <Button small need="trade" label={`Basket settings of ${book}`} onClick={() => changeBasket(book)}>
        Basket settings
      </Button>
    </span>
  );
}

function BookButtons({ symbol, book: { book, status: is } }: { symbol: string; book: Book }) {
  return (
    <span class="buttons">
      {is !== "on" && (
        <Button small kind="primary" need="trade" label={`Start ${book}`} onClick={() => startTrading(symbol, book)}>
          Start
        </Button>
      )}
      {is === "on" && (
        <Button small need="trade" label={`Shut down ${book}`} onClick={() => stopTrading(symbol, book, "shutdown")}>
          Shut down
        </Button>
      )}
      {(is === "on" || is === "shutdown") && (
        <Button small kind="danger" need="trade" label={`Stop ${book}`} onClick={() => stopTrading(symbol, book, "stopping")}>
          Stop
        </Button>
      )}
      <Button small need="trade" label={`Settings of ${book}`} onClick={() => changeBook(symbol, book)}>
        Settings
      </Button>
      {is === "off" && (
        <Button small need="trade" label={`Remove ${book}`} onClick={() => removeBook(symbol, book)}>
          Remove
        </Button>
      )}
    </span>
  );
}

const positionFilters = ["open", "all"] as const;

function Positions({ feed, quote }: { feed: Feed; quote: string }) {
  const [which, setWhich] = useState<(typeof positionFilters)[number]>("open");
  const all = inOrder(feed.positions.value.values());
  const rows = which === "open" ? all.filter(holds) : all;
  const last = lastPrice(feed);
  const decimals = feed.decimals.value;
  return (
    <Section
      title="Positions"
      extra={<Choice legend="Which positions" options={positionFilters} name={(w) => w} chosen={which} choose={setWhich} />}
    >
      <Table<Position>
        caption="Positions"
        rows={rows}
        page={12}
        id={positionKey}
        empty={which === "open" ? "No open positions." : "No positions yet."}
        columns={[
          { head: "Position", main: true, cell: (p) => `${p.book} ${p.number}` },
          { head: "State", long: true, cell: (p) => <Badge tone={holds(p) ? "busy" : "plain"}>{stage(p)}</Badge> },
          { head: "Orders", long: true, cell: (p) => p.orders.map((o) => <PositionOrderLine key={o.client_order_id} order={o} decimals={decimals} />) },
          { head: "Stop-loss", long: true, cell: (p) => <Badge tone={p.protection?.state === "unprotected" ? "bad" : "plain"}>{protectionOf(p, now.value)}</Badge> },
          { head: "Holds", end: true, wide: true, cell: (p) => quantity(p.held) },
          { head: "Since", wide: true, cell: (p) => stamp(p.start_time, now.value) },
          { head: "Until", wide: true, cell: (p) => (p.end_time ? stamp(p.end_time, now.value) : "–") },
          { head: "Profit", end: true, long: true, cell: (p) => <PositionProfit position={p} last={last} quote={quote} /> },
          {
            head: "",
            end: true,
            cell: (p) => holds(p) && (
              <Button small kind="danger" need="trade" label={`Close position ${p.book} ${p.number}`} onClick={() => closePosition(p, feed.profits.value[0]?.base_asset ?? "")}>
                Close
              </Button>
            ),
          },
        ]}
      />
    </Section>
  );
}

/** The positions that have not bought anything yet. */
function Waiting({ feed }: { feed: Feed }) {
  const rows = inOrder(feed.positions.value.values()).filter((p) => open(p) && !holds(p));
  if (rows.length === 0) return null;
  return (
    <Section title="Waiting to buy">
      <Table<Position>
        caption="Waiting buy orders"
        rows={rows}
        page={5}
        id={positionKey}
        empty=""
        columns={[
          { head: "Position", main: true, cell: (p) => `${p.book} ${p.number}` },
          { head: "State", cell: (p) => <Badge>{stage(p)}</Badge> },
          { head: "Since", cell: (p) => stamp(p.start_time, now.value) },
          { head: "Orders", long: true, cell: (p) => p.orders.map((o) => <PositionOrderLine key={o.client_order_id} order={o} decimals={feed.decimals.value} />) },
        ]}
      />
    </Section>
  );
}

function PositionOrderLine({ order: o, decimals }: { order: PositionOrder; decimals: number }) {
  const filled = o.state === "open" && sign(o.executed_quantity) > 0 ? "partly filled" : o.state;
  return (
    <div title={o.client_order_id}>
      <Side side={o.side} /> {o.spend ? `for ${money(o.spend, "")}` : quantity(o.original_quantity)} at {orderPrice(o, decimals)}{" "}
      <span class="unit">{o.canceling ? "being cancelled" : o.state === "closed" ? o.status.toLowerCase().replace(/_/g, " ") : filled}</span>
    </div>
  );
}

/** The profit of a position, which is marked as unrealized while the position is open. */
function PositionProfit({ position: p, last, quote }: { position: Position; last: string | undefined; quote: string }) {
  if (sign(p.bought) === 0 || (sign(p.held) > 0 && !last)) return <>–</>;
  return (
    <>
      <Return sum={{ profit: profitOf(p, last), budget: p.cost }} asset={quote} /> {open(p) && <span class="unit">unrealized</span>}
    </>
  );
}

function orderPrice(o: Order, decimals: number): string {
  if (o.type === "MARKET") return "market";
  const limit = Number(o.price) > 0 ? price(o.price, decimals) : "";
  return o.stop_price ? `${limit} stop ${price(o.stop_price, decimals)}`.trim() : limit;
}

function Orders({ feed, quote }: { feed: Feed; quote: string }) {
  const rows = [...feed.orders.value.values()].sort((a, b) => b.time - a.time || b.order_id - a.order_id);
  const decimals = feed.decimals.value;
  return (
    <Section title="Orders" extra={feed.missing.value.length > 0 && <Badge tone="warn">no answer from {feed.missing.value.join(", ")}</Badge>}>
      <Table<Order>
        caption="Orders, latest first"
        rows={rows}
        page={12}
        id={(o) => o.order_id}
        empty="No orders yet."
        columns={[
          { head: "Time", long: true, cell: (o) => <time>{stamp(o.time, now.value)}</time> },
          { head: "Side", main: true, cell: (o) => <Side side={o.side} /> },
          { head: "State", cell: (o) => <Badge tone={o.status === "FILLED" ? "good" : o.status === "NEW" || o.status === "PARTIALLY_FILLED" ? "busy" : "warn"}>{o.status.toLowerCase().replace(/_/g, " ")}</Badge> },
          { head: "Price", end: true, cell: (o) => orderPrice(o, decimals) },
          { head: "Quantity", end: true, cell: (o) => quantity(o.original_quantity) },
          { head: "Filled", end: true, cell: (o) => quantity(o.executed_quantity) },
          { head: "Value", end: true, wide: true, cell: (o) => <Money amount={o.quote_quantity} asset={quote} unit /> },
          { head: "Number", end: true, wide: true, cell: (o) => <span title={o.client_order_id}>{o.order_id}</span> },
          {
            head: "",
            end: true,
            cell: (o) => resting(o.status) && (
              <Button small need="trade" label={`Cancel order ${o.order_id}`} onClick={() => cancelOrder(o, feed.profits.value[0]?.base_asset ?? "")}>
                Cancel
              </Button>
            ),
          },
        ]}
      />
    </Section>
  );
}

/** The output of the scripts that trade the symbol. */
function Log({ lines }: { lines: LogLine[] }) {
  if (lines.length === 0) return null;
  return (
    <Section title="Log">
      <Table<LogLine & { number: number }>
        caption="Output of strategies, latest first"
        rows={lines.map((l, number) => ({ ...l, number })).reverse()}
        id={(l) => l.number}
        empty=""
        columns={[
          { head: "Time", cell: (l) => clock(l.time_us) },
          { head: "Name", cell: (l) => l.book },
          { head: "Text", main: true, cell: (l) => l.text },
        ]}
      />
    </Section>
  );
}

function Fills({ feed }: { feed: Feed }) {
  const rows = feed.fills.value;
  if (rows.length === 0) return null;
  const decimals = feed.decimals.value;
  return (
    <Section title="Fills">
      <Table<Fill>
        caption="Fills, latest first"
        rows={rows}
        page={12}
        id={fillKey}
        empty=""
        columns={[
          { head: "Time", long: true, cell: (f) => stamp(f.time, now.value) },
          { head: "Side", main: true, cell: (f) => <Side side={f.side} /> },
          { head: "Price", end: true, cell: (f) => price(f.price, decimals) },
          { head: "Quantity", end: true, cell: (f) => quantity(f.quantity) },
          { head: "Commission", end: true, long: true, cell: (f) => `${quantity(f.commission)}\u00a0${f.commission_asset}` },
          { head: "Order", end: true, wide: true, cell: (f) => f.order_id },
        ]}
      />
    </Section>
  );
}
