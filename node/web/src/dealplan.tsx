// The deal of a position of dca: its plan, and the funds that the user adds to it.

import { useState } from "preact/hooks";
import * as api from "./api";
import type { ChangedDeal, Position } from "./api.gen";
import { sum } from "./decimal";
import { positiveIn } from "./draft";
import { count, fixed, money, percent, sentence } from "./format";
import { HaltNote } from "./frame/halt";
import { MoneyBadge } from "./frame/money";
import { assets, decimalsOf } from "./prices";
import { endOf } from "./proceeds";
import { freeToInvest } from "./profit";
import { availableText } from "./start/fields";
import { firstAdded } from "./start/purchases";
import { overview } from "./store";
import { usePosition } from "./subject";
import { Button, confirm, DialogForm, Input, Loading, Notice, openDialog, useAnswer } from "./ui";
import { positionName, reword } from "./wording";
import { useLoaded } from "./workbench/load";

/** The plan of a position's deal. With controlled, it has the buttons that add and withdraw funds. */
export function DealPlan({ of: p, controlled }: { of: Position; controlled: boolean }) {
  const { deal, deal_progress: progress } = p;
  if (!deal || !progress) return null;
  const quote = assets(p.symbol)[1];
  const amount = (value: string) => `${money(value, quote)} ${quote}`;
  const waiting = waitingOf(p);
  const facts = [
    `take-profit ${percent(deal.profit_target)}`,
    deal.trail && `trailing distance ${percent(deal.trail)}`,
    `${progress.filled} of ${count(progress.safety_orders, "safety order")} filled`,
    progress.added && `${amount(progress.added)} added`,
    progress.buys && waiting && `${waiting} still to add`,
  ];
  return (
    <>
      <p>
        <b>This deal:</b> {facts.filter(Boolean).join(", ")}.{!progress.buys && " It buys no more."}
      </p>
      {progress.differs && (
        <small class="dim">
          The settings now differ: {progress.differs.join(", ").replace("target", "take-profit")}. They apply to the
          next deal.
        </small>
      )}
      {controlled && (
        <div class="row">
          <Button disabled={!progress.buys} onClick={() => openDialog(() => <AddFunds of={p} />)}>
            Add funds…
          </Button>
          {waiting && <Button onClick={() => withdraw(p)}>Withdraw added orders…</Button>}
        </div>
      )}
    </>
  );
}

/** Returns the amount of a deal's added orders that have yet to fill. */
function waitingOf({ symbol, deal_progress }: Position): string | undefined {
  const [waiting, quote] = [deal_progress?.waiting, assets(symbol)[1]];
  return waiting && `${money(sum(waiting.map((o) => o.spend)), quote)} ${quote}`;
}

function withdraw(of: Position): void {
  confirm(() => {
    const p = usePosition(of);
    return {
      title: `Withdraw the added orders of ${positionName(p)}?`,
      text: `Its added orders for ${waitingOf(p)} are cancelled. The safety orders stay, and so does what has filled.`,
      action: "Withdraw",
      ended: endOf(p) || (!waitingOf(p) && "No added order waits any more."),
      run: async () => {
        await api.changeDeal(p, { spend: "0" });
        return `The added orders of ${positionName(p)} are withdrawn`;
      },
    };
  });
}

function AddFunds({ of }: { of: Position }) {
  const p = usePosition(of);
  const halt = overview.value?.account.halt.level;
  const quote = assets(p.symbol)[1];
  // With the same id, another click after a lost answer cannot add twice.
  const [requestID] = useState(api.newRequestID);
  const [amountText, setAmount] = useState("");
  const [priceText, setPrice] = useState("");
  const [spend, price] = [positiveIn(amountText), positiveIn(priceText)];
  const badPrice = priceText.trim() !== "" && !price;
  const funds = spend && !badPrice ? { spend, ...(price && { price }) } : null;
  const balances = useAnswer(api.balances);
  const { data, error, busy } = useLoaded(
    funds && !p.end_time ? JSON.stringify([funds, p.held, p.deal, halt]) : null,
    (signal) => api.previewDeal(p, funds!, signal),
    { pause: 300 },
  );
  const planned = funds && !busy && !error ? data : null;
  const add = async () => {
    const { duplicate } = await api.changeDeal(p, { ...funds, request_id: requestID });
    return `${positionName(p)} ${duplicate ? "already has its" : "gets an"} order for ${money(spend!, quote)} ${quote}`;
  };
  return (
    <DialogForm
      title={`Add funds to ${positionName(p)}`}
      action="Add funds"
      ready={planned !== null}
      run={add}
      note={<MoneyBadge />}
      ended={endOf(p)}
    >
      <HaltNote />
      <div class="fields">
        <Input
          label={p.leverage ? "Margin" : "Amount"}
          unit={quote}
          decimal
          value={amountText}
          set={setAmount}
          help={`On top of the budget, for this deal only.${availableText(freeToInvest(quote, overview.value, balances), quote)}`}
          error={amountText !== "" && !spend ? "Enter an amount." : ""}
        />
        <Input
          label="Price"
          unit={quote}
          decimal
          placeholder="At once"
          value={priceText}
          set={setPrice}
          help="Optional. The order waits for this price."
          error={badPrice ? "Enter a price, or leave it empty." : ""}
        />
      </div>
      <div class="stack" role="status">
        {busy && <Loading />}
        {error && <Notice tone="danger">{sentence(reword(error))}</Notice>}
        {planned && <Outcome of={planned} atOnce={!price} />}
      </div>
    </DialogForm>
  );
}

/** What the latest added order of a planned deal buys, and what that changes. */
function Outcome({ of: p, atOnce }: { of: ChangedDeal; atOnce: boolean }) {
  const { symbol, purchases = [] } = p;
  const at = purchases.findIndex((r) => r.number === firstAdded + p.deal!.added!.length - 1);
  const [present, order] = [purchases.findLast((r) => r.filled), purchases[at]];
  if (!present || !order) return null;
  const earlier = purchases.slice(0, at).filter((r) => !r.filled).length;
  const quote = assets(symbol)[1];
  const price = (value: string) => fixed(Number(value), decimalsOf(symbol, order.target));
  const pair = (name: string, was: string | undefined, is: string | undefined) =>
    is && (
      <>
        <dt>{name}</dt>
        <dd class="num">
          {was && `${price(was)} → `}
          <b>{price(is)}</b>
        </dd>
      </>
    );
  return (
    <>
      <p>
        It {p.leverage ? "adds a margin of" : "buys for"} {money(order.amount, quote)} {quote}{" "}
        {atOnce ? "at once," : "when the price is"} at {price(order.price)} or {p.short ? "higher" : "lower"}
        {p.leverage && ", while a node runs"}.
        {earlier > 0 && ` The prices below include ${count(earlier, "order")} that would fill first.`}
      </p>
      <dl class="pairs">
        {pair("Average price", present.average, order.average)}
        {pair("Take-profit", present.target, order.target)}
        {pair("Stop", present.stop, order.stop)}
        {pair("Liquidation price", present.liquidation, order.liquidation)}
      </dl>
    </>
  );
}
