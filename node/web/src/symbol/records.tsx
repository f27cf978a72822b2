// The tabs below a symbol's chart: positions, orders, fills and the output of scripts.

import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Fill, LogLine, Order, Position, PositionOrder } from "../api.gen";
import { multiply, sign } from "../decimal";
import { clock, money, price, quantity, stamp } from "../format";
import { holds, inOrder, open, resting } from "../orders";
import { ClosedPositions, OpenPositions } from "../positions";
import { assets, statuses } from "../prices";
import { now } from "../store";
import { Button, Loading, Money, Scroll, Side, Table, Tabs } from "../ui";
import { type Feed, fillKey } from "./feed";
import { cancelOrder } from "./manual";
import { Trades } from "./others";
import { orderState } from "./words";

interface Props {
  feed: Feed;
  decimals: number;
}

/** strategies is the content of a tab that only phones have, and books their number. */
export function Records({
  feed,
  decimals,
  books,
  strategies,
}: Props & { books: number; strategies: ComponentChildren }) {
  const positions = inOrder(feed.positions.value.values());
  const held = positions.filter(holds);
  const orders = orderRows(feed);
  const views = {
    open: () => <OpenPositions positions={held} ofSymbol />,
    strategies: () => <Scroll label="Strategies">{strategies}</Scroll>,
    closed: () => <ClosedPositions positions={positions.filter((p) => !open(p) && sign(p.bought) > 0)} ofSymbol />,
    orders: () => <Orders rows={orders} decimals={decimals} />,
    fills: () => <Fills feed={feed} decimals={decimals} />,
    log: () => <Log lines={statuses.value.get(feed.symbol)?.log ?? []} />,
    trades: () => <Trades feed={feed} decimals={decimals} />,
  };
  const [tab, setTab] = useState<keyof typeof views>("open");
  const counted = (n: number) => (feed.loaded.value ? n : undefined);
  return (
    <section class="panel below" aria-label="Positions and orders">
      <div class="head ruled">
        <Tabs
          label="Positions and orders"
          chosen={tab}
          choose={setTab}
          tabs={[
            {
              id: "open",
              name: (
                <>
                  Open<span class="wide"> positions</span>
                </>
              ),
              count: counted(held.length),
            },
            { id: "strategies", name: "Strategies", count: books, class: "narrow" },
            { id: "closed", name: "Closed", count: counted(feed.profits.value.reduce((n, p) => n + p.cycles, 0)) },
            { id: "orders", name: "Orders", count: counted(orders.filter((r) => r.waits).length) },
            { id: "fills", name: "Fills" },
            { id: "log", name: "Log" },
            { id: "trades", name: "Market trades", class: "narrow" },
          ]}
        />
      </div>
      {feed.loaded.value || feed.error.value !== "" ? views[tab]() : <Loading />}
    </section>
  );
}

const when = (us: number) => <time class="soft">{stamp(us, now.value)}</time>;

interface OrderRow {
  order: Order;
  /** Whether it can still fill. */
  waits: boolean;
  /** The position that has the order, and its version of it. */
  position?: Position;
  own?: PositionOrder;
}

/** Returns the orders that can still fill, also those that the exchange has not confirmed, and then the others. Both are latest first. */
function orderRows(feed: Feed): OrderRow[] {
  const owned = [...feed.positions.value.values()].flatMap((position) =>
    position.orders.map((own) => ({ position, own })),
  );
  const byId = new Map(owned.map((o) => [o.own.order_id, o]));
  const unconfirmed = owned.filter(
    ({ own }) => own.order_id === 0 && (own.state === "pending" || own.state === "unknown"),
  );
  return [
    ...unconfirmed.map((o) => ({ ...o, order: o.own, waits: true })),
    ...[...feed.orders.value.values()].map((order) => ({
      ...byId.get(order.order_id),
      order,
      waits: resting(order.status),
    })),
  ].sort(
    (a, b) => Number(b.waits) - Number(a.waits) || b.order.time - a.order.time || b.order.order_id - a.order.order_id,
  );
}

function orderPrice(o: Order, decimals: number): string {
  if (o.type === "MARKET") return "market";
  const limit = Number(o.price) > 0 ? price(o.price, decimals) : "";
  return o.stop_price ? `${limit} stop ${price(o.stop_price, decimals)}`.trim() : limit;
}

/** Returns what an order has traded, or else what it would at its price. */
const worth = (o: Order) =>
  sign(o.executed_quantity) > 0 ? o.quote_quantity : multiply(o.original_quantity, o.stop_price ?? o.price);

function Orders({ rows, decimals }: { rows: OrderRow[]; decimals: number }) {
  const amount = ({ order: o, own }: OrderRow) =>
    own?.spend && sign(o.original_quantity) === 0 ? `for ${money(own.spend, "")}` : quantity(o.original_quantity);
  const state = (r: OrderRow) => orderState(r.order, r.waits ? r.own : undefined);
  return (
    <Table<OrderRow>
      caption="Orders, open ones first"
      dense
      rows={rows}
      id={(r) => r.order.order_id || r.order.client_order_id}
      empty="No orders yet."
      columns={[
        {
          head: "Side",
          main: true,
          cell: ({ order: o }) => (
            <>
              <Side side={o.side} />
              <small class="narrow dim">{stamp(o.time, now.value)}</small>
            </>
          ),
        },
        {
          head: "Position",
          wide: true,
          cell: ({ position: p }) =>
            p && (
              <>
                <b>{p.book}</b> <span class="dim">#{p.number}</span>
              </>
            ),
        },
        { head: "Placed", end: true, wide: true, cell: (r) => when(r.order.time) },
        {
          head: "Price",
          end: true,
          cell: (r) => (
            <>
              {orderPrice(r.order, decimals)}
              <small class="narrow dim">{amount(r)}</small>
            </>
          ),
        },
        { head: "Quantity", end: true, wide: true, cell: amount },
        { head: "Filled", end: true, wide: true, cell: (r) => quantity(r.order.executed_quantity) },
        {
          head: "Value",
          end: true,
          wide: true,
          class: "roomy",
          cell: ({ order: o }) => <Money amount={worth(o)} asset={assets(o.symbol)[1]} />,
        },
        { head: "State", class: "apart", cell: (r) => <span class={r.waits ? "accent" : "dim"}>{state(r)}</span> },
        {
          head: "Number",
          end: true,
          wide: true,
          class: "roomy",
          cell: ({ order: o }) => (
            <span class="dim" title={o.client_order_id}>
              {o.order_id || ""}
            </span>
          ),
        },
        {
          head: "",
          cell: ({ order: o, waits }) =>
            waits &&
            o.order_id !== 0 && (
              <Button
                small
                kind="quiet"
                need="trade"
                label={`Cancel order ${o.order_id}`}
                onClick={() => cancelOrder(o)}
              >
                Cancel
              </Button>
            ),
        },
      ]}
    />
  );
}

function Fills({ feed, decimals }: Props) {
  return (
    <Table<Fill>
      caption="Fills, latest first"
      dense
      rows={feed.fills.value}
      id={fillKey}
      empty="No fills are stored."
      columns={[
        {
          head: "Side",
          main: true,
          cell: (f) => (
            <>
              <Side side={f.side} />
              <small class="narrow dim">{stamp(f.time, now.value)}</small>
            </>
          ),
        },
        { head: "Time", end: true, wide: true, cell: (f) => when(f.time) },
        {
          head: "Price",
          end: true,
          cell: (f) => (
            <>
              {price(f.price, decimals)}
              <small class="narrow dim">{quantity(f.quantity)}</small>
            </>
          ),
        },
        { head: "Quantity", end: true, wide: true, cell: (f) => quantity(f.quantity) },
        {
          head: "Fee",
          end: true,
          cell: (f) => (
            <>
              {quantity(f.commission)} <span class="dim">{f.commission_asset}</span>
            </>
          ),
        },
        { head: "Order", end: true, wide: true, cell: (f) => <span class="dim">{f.order_id}</span> },
      ]}
    />
  );
}

/** The output of the scripts that trade the symbol, latest first. */
function Log({ lines }: { lines: LogLine[] }) {
  if (lines.length === 0) return <p class="empty dim">Script output appears here.</p>;
  return (
    <Scroll label="Script output">
      <ol class="output">
        {lines.toReversed().map((l, i) => (
          // biome-ignore lint/suspicious/noArrayIndexKey: lines have no identity
          <li key={i}>
            <time class="dim">{clock(l.time_us)}</time> <b>{l.book}</b> <code>{l.text}</code>
          </li>
        ))}
      </ol>
    </Scroll>
  );
}
