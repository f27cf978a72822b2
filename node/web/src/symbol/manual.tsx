// What the user does by hand: buy, sell, close a position and cancel an order.

import { useState } from "preact/hooks";
import * as api from "../api";
import type { Order, Position, Profit } from "../api.gen";
import { sign } from "../decimal";
import { numberOf } from "../draft";
import { quantity } from "../format";
import { MoneyBadge } from "../frame/money";
import { assets, profits, statuses } from "../prices";
import { stopAllAndSell } from "../start/actions";
import { withMoney } from "../start/plan";
import { moneyName, overview } from "../store";
import { Button, confirm, DialogForm, Input, Notice, openDialog } from "../ui";

/** Opens the form for an order by hand. */
export function trade(symbol: string, side: Order["side"]): void {
  openDialog(() => <OrderForm symbol={symbol} side={side} />);
}

const faultOf = (text: string) => (text === "" || sign(numberOf(text) ?? "0") > 0 ? "" : "Enter a number above 0.");

function OrderForm({ symbol, side }: { symbol: string; side: Order["side"] }) {
  const [amount, setAmount] = useState("");
  const [price, setPrice] = useState("");
  const [requestID, setRequestID] = useState(api.newRequestID);
  const [base, quote] = assets(symbol);
  const { tick_size: tick, step_size: step } = statuses.value.get(symbol) ?? {};
  const buys = side === "BUY";
  const verb = buys ? "Buy" : "Sell";
  const ready = (amount !== "" || !buys) && faultOf(amount) === "" && faultOf(price) === "";
  const what = buys
    ? `buy ${symbol} for ${amount} ${quote}`
    : `sell ${amount === "" ? "all manual holdings" : `${amount} ${base}`} on ${symbol}`;
  const holders = buys ? null : holdersOf(symbol);
  if (holders && !holders.manual)
    return (
      <DialogForm title={`Sell ${symbol}`}>
        <Holders symbol={symbol} />
      </DialogForm>
    );
  return (
    <DialogForm
      title={`${verb} ${symbol}`}
      action={withMoney(verb, overview.value?.account.money ?? "")}
      kind={buys ? "primary" : "danger"}
      ready={ready}
      run={async () => {
        const order = {
          symbol,
          side,
          quantity: buys ? "0" : amount || "0",
          spend: buys ? amount : "0",
          price: price || "0",
        };
        const p = await api.placeOrder(order, requestID).catch((error: unknown) => {
          // While the outcome is unknown the id stays, so that another click does not order twice.
          if (error instanceof api.Refusal && error.status >= 400 && error.status < 500)
            setRequestID(api.newRequestID());
          throw error;
        });
        const outcome = p.duplicate ? "Already ordered" : p.warnings ? "Only a part is sold" : "Ordered";
        return `${outcome}: position ${p.book} #${p.number} of ${symbol}`;
      }}
    >
      {!buys && <Holders symbol={symbol} />}
      <Input
        label={buys ? "Amount" : "Quantity"}
        unit={buys ? quote : base}
        placeholder={buys ? "" : "All manual holdings"}
        help={step && `The quantity is a multiple of ${step} ${base}.`}
        decimal
        value={amount}
        set={(text) => setAmount(text.trim())}
        error={faultOf(amount)}
      />
      <Input
        label="Limit price"
        unit={quote}
        placeholder="Market price"
        help={tick && `A multiple of ${tick}.`}
        decimal
        value={price}
        set={(text) => setPrice(text.trim())}
        error={faultOf(price)}
      />
      {ready && (
        <Notice>
          {moneyName}: {what} at {price === "" ? "the market price" : `a price of ${price} ${quote}`}.
        </Notice>
      )}
    </DialogForm>
  );
}

/** Returns the strategies that hold a symbol's coins, with the manual orders apart, or null until that is known. */
function holdersOf(symbol: string): { manual: Profit | undefined; others: Profit[] } | null {
  const holding = profits.value?.filter((p) => p.symbol === symbol && p.holding > 0);
  const manual = holding?.find((p) => p.book === "manual");
  return holding ? { manual, others: holding.filter((p) => p !== manual) } : null;
}

/** Says who holds a symbol's coins, and offers to sell those of strategies, which a manual sale cannot. */
function Holders({ symbol }: { symbol: string }) {
  const holders = holdersOf(symbol);
  if (!holders) return null;
  const { manual, others } = holders;
  const held = (p: Profit) => `${quantity(p.held)} ${p.base_asset}`;
  return (
    <>
      <Notice>
        {manual
          ? `This sells only manually bought coins: ${held(manual)}.`
          : "You have no manually bought coins to sell."}
        {others.length > 0 && ` ${others.map((p) => `${p.book} holds ${held(p)}`).join(", ")}.`}
      </Notice>
      {others.length > 0 && (
        <div class="row">
          <Button need="trade" onClick={() => stopAllAndSell(symbol)}>
            Stop the strategies and sell…
          </Button>
        </div>
      )}
    </>
  );
}

/** Asks for confirmation, and then sells what a position holds. */
export function closePosition(p: Position): void {
  confirm({
    title: `Close position ${p.book} #${p.number} of ${p.symbol}?`,
    text: `This ${p.short ? "buys back" : "sells"} ${quantity(p.held)} ${assets(p.symbol)[0]} at the market price and cancels the position's other orders.${p.book === "manual" ? "" : " The strategy then pauses, as after any exit, before its next entry."}`,
    action: "Close position",
    danger: true,
    note: <MoneyBadge />,
    run: async () => {
      await api.closePosition(p);
      return `Position ${p.book} #${p.number} is being closed`;
    },
  });
}

/** Asks for confirmation, and then cancels an order. */
export function cancelOrder(o: Order): void {
  confirm({
    title: "Cancel this order?",
    text: `This cancels the order to ${o.side.toLowerCase()} ${quantity(o.original_quantity)} ${assets(o.symbol)[0]}. Its strategy can place a new one.`,
    action: "Cancel the order",
    danger: true,
    note: <MoneyBadge />,
    run: async () => {
      await api.cancelOrder(o.symbol, o.client_order_id);
      return "The order is cancelled";
    },
  });
}
