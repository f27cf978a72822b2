// The baskets on the overview: a row for each, which opens to its members.

import { useState } from "preact/hooks";
import { changeBasket, stopBasket } from "./basketsettings";
import { group, round } from "./decimal";
import { count, money, stamp } from "./format";
import { Return } from "./money";
import { belongsTo, sumOf } from "./profit";
import { symbolPath } from "./route";
import { now } from "./store";
import { Badge, Button, Gain, Money, Section, Table, type Column } from "./ui";
import type { Basket, BasketCandidate, BasketMember, Profit } from "./api.gen";

/** Returns a basket with the profits at the prices of the other figures of the view. Its own are some seconds older. */
function withProfits(b: Basket, profits: Profit[]): Basket {
  const own = profits.filter((p) => belongsTo(b, p));
  return { ...b, profit: sumOf(own).profit, members: b.members.map((m) => ({ ...m, profit: sumOf(own.filter((p) => p.symbol === m.symbol)).profit })) };
}

export function Baskets({ baskets, profits }: { baskets: Basket[] | null; profits: Profit[] | null }) {
  return (
    <Section title="Baskets" extra={<Button small need="trade" onClick={() => changeBasket()}>Start a basket</Button>}>
      {baskets?.length === 0 && <p class="empty">A basket trades the most active symbols with one strategy and one budget.</p>}
      {baskets?.map((b) => <BasketRow key={b.name} basket={withProfits(b, profits ?? [])} />)}
    </Section>
  );
}

const statusTones = { on: "good", stopping: "warn", off: "plain" } as const;

function nextChoice(b: Basket): string {
  if (!b.next_choice_us) return "–";
  return b.choosing || b.next_choice_us <= now.value * 1000 ? "choosing now" : stamp(b.next_choice_us, now.value);
}

function BasketRow({ basket: b }: { basket: Basket }) {
  const [open, setOpen] = useState(false);
  return (
    <details class="basket" onToggle={(e) => setOpen(e.currentTarget.open)}>
      <summary>
        <span class="name">
          <b>{b.name}</b> {b.book.strategy !== b.name && <span class="unit">{b.book.strategy} </span>}
          <Badge tone={statusTones[b.status]}>{b.status === "on" ? "trading" : b.status}</Badge>
        </span>
        <span><small>Places</small> {b.open} of {b.hold}</span>
        <span><small>Budget used</small> <Money amount={b.used} asset={b.quote} /> of <Money amount={b.budget} asset={b.quote} unit /></span>
        <span><small>Profit</small> <Return sum={b} asset={b.quote} /></span>
        <span><small>Next choice</small> {nextChoice(b)}</span>
      </summary>
      {open && <BasketContent basket={b} />}
    </details>
  );
}

function BasketContent({ basket: b }: { basket: Basket }) {
  return (
    <>
      <div class="panel-head">
        <p class="note">
          The top {b.top} in {b.quote} by volume{b.without.length > 0 && `, without ${b.without.join(", ")}`}. Each may cost{" "}
          {money(b.book.budget, b.quote)} {b.quote}.
        </p>
        <span class="buttons">
          <Button small need="trade" label={`${b.status === "on" ? "Settings of" : "Start"} basket ${b.name}`} onClick={() => changeBasket(b.name)}>
            {b.status === "on" ? "Settings" : "Start"}
          </Button>
          {b.status === "on" && <Button small need="trade" label={`Stop basket ${b.name}`} onClick={() => stopBasket(b.name)}>Stop</Button>}
        </span>
      </div>
      <Members basket={b} />
      {b.others.length > 0 && <Others basket={b} />}
    </>
  );
}

/** The states of members. Waiting for a place is normal, and so no warning. */
const states = {
  open: ["busy", "has a place"],
  ready: ["good", "ready"],
  waiting: ["plain", "waits for a place"],
  leaving: ["plain", "leaving"],
  failed: ["bad", "failed"],
  delisted: ["warn", "delisted"],
} as const;

/** Returns the columns that members and other symbols have in common. */
function candidateColumns(quote: string): Column<BasketCandidate>[] {
  return [
    { head: "Rank and symbol", main: true, cell: (c) => <><span class="rank">{c.rank ?? "–"}</span> <a href={symbolPath(c.symbol)}>{c.symbol}</a></> },
    { head: `Daily volume in ${quote}`, end: true, wide: true, cell: (c) => group(round(c.volume, 0)) },
  ];
}

function Members({ basket: b }: { basket: Basket }) {
  const state = ({ state, reason }: BasketMember) => <><Badge tone={states[state][0]}>{states[state][1]}</Badge>{reason && <span class="unit"> {reason}</span>}</>;
  return (
    <Table<BasketMember>
      caption={`Members of ${b.name}`}
      rows={b.members}
      id={(m) => m.symbol}
      empty={b.choosing ? "The members are being chosen …" : "No members."}
      columns={[
        ...candidateColumns(b.quote),
        { head: "State", long: true, cell: state },
        { head: "Positions", end: true, wide: true, cell: (m) => m.positions },
        { head: "Budget used", end: true, wide: true, cell: (m) => (m.positions > 0 ? <Money amount={m.used} asset={b.quote} /> : "–") },
        { head: "Profit", end: true, long: true, cell: (m) => <Gain amount={m.profit} asset={b.quote} unit /> },
      ]}
    />
  );
}

function Others({ basket: b }: { basket: Basket }) {
  const [text, setText] = useState("");
  const plain = (symbol: string) => symbol.trim().toUpperCase().replace(/[/_-]/, "");
  return (
    <details open={b.members.length === 0}>
      <summary>{count(b.others.length, "other symbol")}: why they are not in</summary>
      <span class="tools">
        <input type="search" aria-label={`Search the other symbols of ${b.name}`} placeholder="Search" value={text} onInput={(e) => setText(e.currentTarget.value)} />
      </span>
      <Table<BasketCandidate>
        caption={`Symbols that are not in ${b.name}`}
        rows={b.others.filter((c) => plain(c.symbol).includes(plain(text)))}
        page={10}
        id={(c) => c.symbol}
        empty="No symbols found."
        columns={[...candidateColumns(b.quote), { head: "Reason", long: true, cell: (c) => c.reason }]}
      />
    </details>
  );
}
