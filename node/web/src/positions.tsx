// The tables of positions, for all symbols or for one.

import type { Position } from "./api.gen";
import { hasMargin, liquidationOf, marginOf, positionValue } from "./atrisk";
import { sign } from "./decimal";
import { age, assetsOf, change, fixed, quantity, stamp, termsOf } from "./format";
import { entryOf, exitNames, investedIn, profitOf, protectionOf } from "./orders";
import { partState } from "./part";
import { decimalsOf, priceOf } from "./prices";
import { unrealizedAt } from "./profit";
import { currency, now } from "./store";
import { closePosition } from "./symbol/manual";
import { trailOf } from "./trail";
import { Button, type Column, Gain, Gauge, Icon, Money, Nothing, Protected, SymbolName, Table } from "./ui";
import { showPosition } from "./why";

interface Props {
  positions: Position[];
  /** Whether all are of the view's symbol. The table then has more about each in place of the symbol. */
  ofSymbol?: boolean;
}

export const quoteOf = ({ symbol, base_asset: base }: Position) =>
  base && symbol.startsWith(base) ? symbol.slice(base.length).replace(/^-|\.P$/g, "") : assetsOf(symbol)[1];

const id = (p: Position) => `${p.symbol} ${p.book} ${p.number}`;
const ageOf = (p: Position) => age(now.value / 1000 - (p.held_since || p.start_time) / 1e6);
const priceText = (p: Position, price: number | string) => fixed(Number(price), decimalsOf(p.symbol, String(price)));

/** Makes a click on a row show the position's decisions, unless it hits a link or a button. */
const explained = {
  mark: () => "explained",
  choose: (p: Position, e: Event) => (e.target as Element).closest("a, button") ?? showPosition(p),
};

/** Returns the columns that name a position. On a phone, detail is in their second line. */
export function nameColumns<T>(of: (row: T) => Position, detail: (row: T) => string, ofSymbol = false): Column<T>[] {
  const number = (row: T) => (
    <button type="button" class="dim" title="Details, and why it bought and sold" onClick={() => showPosition(of(row))}>
      #{of(row).number}
    </button>
  );
  const terms = (row: T) =>
    of(row).leverage && (
      <>
        {" "}
        <b class={of(row).short ? "direction falls" : "direction"}>{termsOf(of(row))}</b>
      </>
    );
  const origin = (row: T) => (of(row).own ? "own coins" : of(row).entry_name);
  const entryName = (row: T) => origin(row) && <span class="dim"> {origin(row)}</span>;
  if (ofSymbol) {
    const cell = (row: T) => (
      <>
        <b>{of(row).book}</b> {number(row)}
        {entryName(row)}
        <span class="wide">{terms(row)}</span>
        <small class="narrow dim">
          {detail(row)}
          {terms(row)}
        </small>
      </>
    );
    return [{ head: "Position", main: true, cell }];
  }
  const symbol = (row: T) => (
    <>
      <SymbolName symbol={of(row).symbol} quote={quoteOf(of(row))} link />
      <small class="narrow dim">
        {of(row).book}
        {terms(row)} · {of(row).own && "own coins · "}
        {detail(row)}
      </small>
    </>
  );
  const strategy = (row: T) => (
    <>
      <span class="soft">{of(row).book}</span> {number(row)}
      {entryName(row)}
      {terms(row)}
    </>
  );
  return [
    { head: "Symbol", main: true, cell: symbol, sort: (row) => of(row).symbol },
    { head: "Strategy", wide: true, cell: strategy },
  ];
}

/** An amount of a position's quote asset, which is named unless it is the currency of the totals. */
export function Cost({ of: p, amount }: { of: Position; amount: number | string }) {
  return <Money amount={String(amount)} asset={quoteOf(p)} unit={quoteOf(p) !== currency.value} />;
}

function Result({
  of: p,
  profit,
  cost,
  ofSymbol,
}: {
  of: Position;
  profit: number | string;
  cost: number;
  ofSymbol: boolean;
}) {
  return (
    <>
      <Gain amount={String(profit)} asset={quoteOf(p)} unit={!ofSymbol && quoteOf(p) !== currency.value} />
      <span class="share num dim">{change(Number(profit) / cost)}</span>
    </>
  );
}

const unrealized = (p: Position) => unrealizedAt(p, priceOf(p.symbol));

function Bounds({ of: p }: { of: Position }) {
  const bound = (price: string | undefined) => (
    <span class={price ? "bound soft" : "bound"}>{price ? priceText(p, price) : <Nothing />}</span>
  );
  const trail = trailOf(p);
  const optional = (price: string | undefined) => (price ? Number(price) : undefined);
  return (
    <span
      class="row"
      title={p.replaced_stop && `The margin stop replaces your stop at ${priceText(p, p.replaced_stop)}`}
    >
      {bound(p.stop_price)}
      <Gauge
        short={p.short}
        entry={entryOf(p)}
        price={optional(priceOf(p.symbol)) ?? entryOf(p)}
        stop={optional(p.stop_price)}
        target={optional(p.target_price ?? p.trail_price)}
      />
      {trail && !p.target_price ? (
        <span class="bound soft" title={trail.sentence}>
          {trail.short}
        </span>
      ) : (
        <span title={p.target_watched && `Only a node watches the take-profit: ${p.target_watched}`}>
          {bound(p.target_price)}
        </span>
      )}
      {p.protection?.state === "unprotected" && (
        <span class="sign danger" role="img" aria-label={protectionOf(p, now.value)} title={protectionOf(p, now.value)}>
          <Icon name="warn" />
        </span>
      )}
    </span>
  );
}

const boundsTitle = (
  <span class="row">
    <span class="bound">Stop-loss</span>
    <span class="gauge-room" />
    <span class="bound">Take-profit</span>
  </span>
);

/** Positions that hold something, in the given order. */
export function OpenPositions({ positions, ofSymbol = false }: Props) {
  const entry = (p: Position) => (
    <>
      {priceText(p, entryOf(p))}
      {ofSymbol && (
        <small class="narrow dim">{p.stop_price ? `stop ${priceText(p, p.stop_price)}` : "no stop-loss"}</small>
      )}
      {p.part && <small class="at-risk dim">{partState(p)}</small>}
      {p.liquidation_price && (
        <small class="at-risk dim" title="Liquidation price">
          liq. {liquidationOf(p)}
        </small>
      )}
    </>
  );
  const leveraged = positions.some(hasMargin);
  const result = (p: Position) => {
    const profit = unrealized(p);
    return profit === null ? <Nothing /> : <Result of={p} profit={profit} cost={investedIn(p)} ofSymbol={ofSymbol} />;
  };
  const close = (p: Position) => (
    <Button
      small
      kind="quiet"
      need="trade"
      label={`Close position ${p.book} ${p.number}${ofSymbol ? "" : ` of ${p.symbol}`}`}
      onClick={() => closePosition(p)}
    >
      Close
    </Button>
  );
  const columns: (Column<Position> | false)[] = [
    ...nameColumns((p: Position) => p, ageOf, ofSymbol),
    {
      head: "Age",
      end: true,
      wide: true,
      cell: (p) => <span class="soft">{ageOf(p)}</span>,
      sort: (p) => -p.held_since,
    },
    ofSymbol
      ? { head: "Quantity", end: true, wide: true, class: "roomy", cell: (p) => quantity(p.held) }
      : {
          head: "Cost",
          end: true,
          wide: true,
          class: leveraged ? "roomy" : "",
          cell: (p) => <Cost of={p} amount={investedIn(p).toFixed(8)} />,
        },
    leveraged && { head: "Value", end: true, wide: true, class: "roomy", cell: positionValue },
    leveraged && { head: "Margin", end: true, wide: true, cell: marginOf },
    { head: "Entry", end: true, cell: entry },
    {
      head: "Stop-loss and take-profit",
      title: boundsTitle,
      wide: true,
      class: "apart",
      cell: (p) => <Bounds of={p} />,
    },
    ofSymbol && { head: "Stop", wide: true, cell: (p) => <Protected protection={p.protection} /> },
    {
      head: "Unrealized",
      end: true,
      class: ofSymbol ? "" : "edge",
      cell: result,
      sort: (p) => Number(unrealized(p)),
    },
    { head: "", wide: !ofSymbol, cell: close },
  ];
  return (
    <Table
      caption="Open positions"
      dense
      rows={positions}
      id={id}
      {...explained}
      mark={(p) => (leveraged || p.part ? "explained tall" : "explained")}
      empty="No open positions"
      columns={columns.filter((c) => c !== false)}
    />
  );
}

function closedBy(p: Position): string {
  const missing = sign(p.withdrawn ?? "0") > 0 ? `, ${quantity(p.withdrawn!)} were not on the account` : "";
  return (p.exit ? exitNames[p.exit] : (p.exit_name ?? "strategy")) + missing;
}

/** Positions that have bought and sold, in the given order. */
export function ClosedPositions({ positions, ofSymbol = false }: Props) {
  const ended = (p: Position) => stamp(p.end_time!, now.value);
  const soft = (text: string) => <span class="soft">{text}</span>;
  return (
    <Table<Position>
      caption="Closed positions"
      dense
      rows={positions}
      id={id}
      {...explained}
      empty="No closed positions"
      columns={[
        ...nameColumns((p: Position) => p, ended, ofSymbol),
        { head: "Closed", end: true, wide: true, cell: (p) => soft(ended(p)) },
        {
          head: "Held",
          end: true,
          wide: true,
          class: "roomy",
          cell: (p) => soft(age((p.end_time! - (p.held_since || p.start_time)) / 1e6)),
        },
        { head: "Cost", end: true, wide: true, cell: (p) => <Cost of={p} amount={p.cost} /> },
        { head: "Entry", end: true, wide: true, cell: (p) => (entryOf(p) ? priceText(p, entryOf(p)) : <Nothing />) },
        { head: "Exit", end: true, cell: (p) => (p.sold_at ? priceText(p, p.sold_at) : <Nothing />) },
        { head: "Closed by", wide: true, class: "apart", cell: (p) => soft(closedBy(p)) },
        {
          head: "Profit",
          end: true,
          cell: (p) => <Result of={p} profit={profitOf(p)} cost={Number(p.cost)} ofSymbol={ofSymbol} />,
          sort: (p) => Number(profitOf(p)),
        },
      ]}
    />
  );
}
