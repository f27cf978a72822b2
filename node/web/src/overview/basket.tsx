// The dialog that shows the members of a basket, and why other symbols are not in it.

import { useState } from "preact/hooks";
import type { Basket, BasketCandidate, BasketMember } from "../api.gen";
import { basketItems } from "../basketactions";
import { changeBasket, startBasket } from "../basketsettings";
import { budgetText } from "../budget";
import { compact, count, money, stamp } from "../format";
import { memberState } from "../memberstates";
import { holds } from "../orders";
import { hasWeights, titleOf } from "../portfolio/draft";
import { Portfolio } from "../portfolio/view";
import { Deals } from "../signals/deals";
import { now } from "../store";
import { Button, type Column, DialogForm, Menu, Nothing, openDialog, Search, SymbolName, Table } from "../ui";
import { showWhy } from "../why";
import { baskets, positions } from "./data";

export function showMembers(name: string): void {
  openDialog(() => {
    const b = baskets.value?.find((other) => other.name === name);
    return (
      <DialogForm title={b ? `${titleOf(b)} ${name}` : name} note={b && <Buttons basket={b} />}>
        {!b ? (
          <p class="dim">It does not exist any more.</p>
        ) : hasWeights(b) ? (
          <Portfolio basket={b} />
        ) : b.on_signal ? (
          <Deals basket={b} fresh={false} />
        ) : (
          <Members basket={b} />
        )}
      </DialogForm>
    );
  });
}

function Buttons({ basket }: { basket: Basket }) {
  const { name, status } = basket;
  const holding = positions.value?.filter((p) => p.book === name && holds(p)).length ?? 0;
  return (
    <>
      <Button large need="trade" onClick={() => (status === "on" ? changeBasket : startBasket)(name)}>
        {status === "on" ? "Settings…" : "Start…"}
      </Button>
      <Button large onClick={() => showWhy(name)}>
        Why?
      </Button>
      <Menu label={`More for ${name}`} class="button large" button="More" items={basketItems(basket, holding)} />
    </>
  );
}

function nextChoice(b: Basket): string {
  if (!b.next_choice_us) return "";
  const due = b.choosing || b.next_choice_us <= now.value * 1000;
  return due ? "The symbols are being chosen." : `Next selection: ${stamp(b.next_choice_us, now.value)}.`;
}

function Members({ basket: b }: { basket: Basket }) {
  const [text, setText] = useState("");
  const plain = (symbol: string) => symbol.trim().toUpperCase().replace(/[/_-]/, "");
  const candidate: Column<BasketCandidate>[] = [
    { head: "Rank", end: true, cell: (c) => c.rank ?? <Nothing /> },
    { head: "Symbol", main: true, cell: (c) => <SymbolName symbol={c.symbol} quote={b.quote} link /> },
    { head: "Daily volume", end: true, wide: true, cell: (c) => (b.symbols ? <Nothing /> : compact(Number(c.volume))) },
  ];
  const state = (m: BasketMember) => (
    <>
      {memberState(m)} <span class="dim">{m.reason}</span>
    </>
  );
  return (
    <>
      <p class="soft">
        {b.symbols?.join(", ") ?? `The top ${b.top} in ${b.quote} by volume`}
        {b.without.length > 0 && `, without ${b.without.join(", ")}`}. {b.open} of {count(b.hold, "position")} are open,
        and each may cost {money(b.book.budget, b.quote)} {b.quote}. {money(b.used, b.quote)} of{" "}
        {money(b.present_budget ?? b.budget, b.quote)} {b.quote} are in use.{" "}
        {b.present_budget && `Budget: ${budgetText(b.budget, b.present_budget, b.quote)}. `}
        {nextChoice(b)}
      </p>
      <div class="panel candidates">
        <Table<BasketMember>
          caption={`Symbols of ${b.name}`}
          dense
          rows={b.members}
          id={(m) => m.symbol}
          empty="No symbols"
          columns={[...candidate, { head: "State", class: "prose", cell: state }]}
        />
      </div>
      {b.others.length > 0 && (
        <div class="panel candidates">
          <div class="head">
            <h3>Not included</h3>
            <span class="count">{b.others.length}</span>
            <span class="end" />
            <Search label="Search the other symbols" value={text} set={setText} />
          </div>
          <Table<BasketCandidate>
            caption={`Symbols that are not in ${b.name}`}
            dense
            rows={b.others.filter((c) => plain(c.symbol).includes(plain(text)))}
            page={10}
            id={(c) => c.symbol}
            empty="No symbols found"
            columns={[
              ...candidate,
              { head: "Reason", class: "prose", cell: (c) => <span class="soft">{c.reason}</span> },
            ]}
          />
        </div>
      )}
    </>
  );
}
