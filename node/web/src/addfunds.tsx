// Adding funds to a position of dca, which raises the budget and adds one safety order.

import { useState } from "preact/hooks";
import * as api from "./api";
import type { AddedFunds, Position, Purchase } from "./api.gen";
import { sign, subtract } from "./decimal";
import { budget, numberOf, textOf } from "./draft";
import { fixed, money, sentence } from "./format";
import { MoneyBadge } from "./frame/money";
import { assets, decimalsOf, statuses } from "./prices";
import { freeToInvest } from "./profit";
import { availableText } from "./start/fields";
import { stopsBefore } from "./start/plan";
import { overview } from "./store";
import { Button, DialogForm, Input, Loading, Notice, openDialog, type Send, useAnswer } from "./ui";
import { positionName, reword } from "./wording";
import { useLoaded } from "./workbench/load";

/** Returns why a position with these purchases cannot get funds now, or "". */
function obstacle(p: Position, purchases: Purchase[]): string {
  const book = statuses.value.get(p.symbol)?.books.find((b) => b.book === p.book);
  if (book?.basket) return "The positions of a basket share its budget and its settings.";
  if (book?.status !== "on") return "Possible while the strategy is running.";
  return purchases.every((r) => r.filled) ? "" : "Possible once all safety orders have filled.";
}

/** The button that opens the dialog. */
export function AddFundsButton({ of: p, purchases }: { of: Position; purchases: Purchase[] }) {
  const why = obstacle(p, purchases);
  return (
    <div class="row funds">
      <Button class="fixed" disabled={why !== ""} onClick={() => openDialog(() => <AddFunds of={p} />)}>
        Add funds…
      </Button>
      <small class="dim">{why || `${p.leverage ? "Adds" : "Buys"} more with one further safety order.`}</small>
    </div>
  );
}

function AddFunds({ of: p }: { of: Position }) {
  const quote = assets(p.symbol)[1];
  const [text, setText] = useState("");
  const typed = numberOf(textOf(budget, text));
  const amount = typed !== null && sign(typed) > 0 ? typed : null;
  const balances = useAnswer(api.balances);
  const { data, error, busy } = useLoaded(amount, (signal) => api.previewFunds(p, amount!, signal), { pause: 300 });
  const added = amount && !busy && !error ? data?.added : undefined;
  const save = async (send: Send) => {
    const trading = { budget: added!.budget, params: { safety_orders: String(added!.order.number) } };
    await send(api.change(p.symbol, { book: p.book, trading }));
    return `${positionName(p)} gets safety order ${added!.order.number}`;
  };
  return (
    <DialogForm
      title={`Add funds to ${positionName(p)}`}
      action="Add funds"
      ready={added !== undefined}
      values={amount}
      run={save}
      note={<MoneyBadge />}
    >
      <Input
        label="Amount"
        unit={quote}
        decimal
        value={text}
        set={setText}
        help={`Raises the budget, and adds one safety order.${availableText(freeToInvest(quote, overview.value, balances), quote)}`}
        error={text !== "" && amount === null ? "Enter an amount." : error && sentence(reword(error))}
      />
      <div class="stack" role="status">
        {busy && <Loading />}
        {added && <Outcome of={p} amount={amount!} before={data!.purchases!.at(-1)!} added={added} />}
      </div>
      <Notice title="Later deals keep the larger budget">
        They also keep the further safety order. To undo both, change the settings of {p.book} after this position has
        closed.
      </Notice>
    </DialogForm>
  );
}

/** What the order buys, and what that changes. before is the latest purchase. */
function Outcome(p: { of: Position; amount: string; before: Purchase; added: AddedFunds }) {
  const { before, added } = p;
  const { order } = added;
  const { symbol, short, leverage } = p.of;
  const quote = assets(symbol)[1];
  const price = (value: string) => fixed(Number(value), decimalsOf(symbol, order.target));
  const pair = (name: string, was: string, is: string) => (
    <>
      <dt>{name}</dt>
      <dd class="num">
        {was} → <b>{is}</b>
      </dd>
    </>
  );
  const stopsFirst = !added.at_once && stopsBefore(before.stop, order.price, short);
  const spendsLess = Number(order.amount) < 0.9 * Number(p.amount);
  return (
    <>
      <p>
        Safety order {order.number} {leverage ? "adds a margin of" : "buys for"} {money(order.amount, quote)} {quote}{" "}
        {added.at_once
          ? `at once, at about ${price(order.price)}`
          : `when the price ${short ? "rises" : "falls"} to ${price(order.price)}`}
        .{spendsLess && " The rest of the amount is for later deals."}
      </p>
      {stopsFirst && (
        <Notice tone="warn">
          The stop at {price(before.stop!)} {leverage ? "comes before this order" : "sells before this order can buy"}.
        </Notice>
      )}
      <dl class="pairs">
        {pair("Average price", price(before.average), price(order.average))}
        {pair("Take-profit", price(before.target), price(order.target))}
        {before.stop && order.stop && pair("Stop", price(before.stop), price(order.stop))}
        {before.liquidation &&
          order.liquidation &&
          pair("Liquidation price", price(before.liquidation), price(order.liquidation))}
        {pair(`Budget, ${quote}`, money(subtract(added.budget, p.amount), quote), money(added.budget, quote))}
      </dl>
    </>
  );
}
