// The exchange account: risk limits and manual orders.

import { useState } from "preact/hooks";
import * as api from "./api";
import { sign } from "./decimal";
import { faultOf, numberOf, type Field } from "./draft";
import { quantity } from "./format";
import { FieldInput } from "./settings";
import { moneyName, overview, refresh } from "./store";
import { DialogForm, confirm, openDialog } from "./ui";
import { assetLimitFields, limitFields, type AssetLimits, type Limits, type Order, type Position, type Profit } from "./api.gen";

/** Opens the form to change the risk limits. */
export function changeLimits(): void {
  const o = overview.value;
  if (o) openDialog(() => <LimitsForm limits={o.account.limits} assets={o.assets.map((a) => a.asset)} />);
}

function LimitsForm({ limits, assets }: { limits: Limits; assets: string[] }) {
  const names = [...new Set([...assets, ...Object.keys(limits.assets ?? {})])];
  const [common, setCommon] = useState(() => texts(limitFields, limits));
  const [amounts, setAmounts] = useState(() => Object.fromEntries(names.map((a) => [a, texts(assetLimitFields, limits.assets?.[a])])));
  const faults = [...limitFields.map((f) => faultOf(f, common[f.name]!)), ...names.flatMap((a) => assetLimitFields.map((f) => faultOf(f, amounts[a]![f.name]!)))].filter(Boolean);
  return (
    <DialogForm
      title="Risk limits"
      action="Save"
      ready={faults.length === 0}
      run={async () => {
        await api.setLimits({
          ...limits,
          ...valuesOf(limitFields, common),
          assets: Object.fromEntries(names.map((a) => [a, valuesOf(assetLimitFields, amounts[a]!) as AssetLimits])),
        });
        void refresh();
        return "The risk limits are saved";
      }}
    >
      <p class="note">They apply to all strategies together, and only to orders that buy. 0 disables a limit.</p>
      {names.map((a) => (
        <fieldset key={a}>
          <legend>{a}</legend>
          {assetLimitFields.map((f) => (
            <FieldInput key={f.name} field={f} text={amounts[a]![f.name]!} set={(text) => setAmounts({ ...amounts, [a]: { ...amounts[a], [f.name]: text } })} />
          ))}
        </fieldset>
      ))}
      <fieldset>
        <legend>All assets</legend>
        {limitFields.map((f) => <FieldInput key={f.name} field={f} text={common[f.name]!} set={(text) => setCommon({ ...common, [f.name]: text })} />)}
      </fieldset>
      {faults.map((f) => <p class="error" key={f}>{f}</p>)}
    </DialogForm>
  );
}

const texts = (fields: Field[], values: object = {}): Record<string, string> =>
  Object.fromEntries(fields.map((f) => [f.name, String((values as Record<string, unknown>)[f.name] ?? f.default)]));

/** Returns the texts of fields in the form of the API, in which counts are numbers. */
const valuesOf = (fields: Field[], typed: Record<string, string>): object =>
  Object.fromEntries(fields.map((f) => [f.name, f.unit === "count" ? Number(numberOf(typed[f.name]!)) : typed[f.name]]));

/** Opens the form for a manual order. */
export function trade(symbol: string, side: Order["side"], assets?: Pick<Profit, "base_asset" | "quote_asset">): void {
  openDialog(() => <OrderForm symbol={symbol} side={side} base={assets?.base_asset ?? ""} quote={assets?.quote_asset ?? ""} />);
}

/** The form for a manual order. base and quote are empty for a symbol that was never traded. */
function OrderForm({ symbol, side, base, quote }: { symbol: string; side: Order["side"]; base: string; quote: string }) {
  const [amount, setAmount] = useState("");
  const [price, setPrice] = useState("");
  const buys = side === "BUY";
  const valid = (text: string, optional: boolean) => (text === "" ? optional : sign(numberOf(text) ?? "0") > 0);
  const ready = valid(amount, !buys) && valid(price, true);
  const what = buys ? `buy ${symbol} for ${amount} ${quote}` : `sell ${amount === "" ? "all that was bought by hand" : `${amount} ${base}`} on ${symbol}`;
  const input = (text: string, set: (text: string) => void, fine: boolean) => (
    <input inputMode="decimal" autoComplete="off" value={text} onInput={(e) => set(e.currentTarget.value.trim())} aria-invalid={!fine} />
  );
  return (
    <DialogForm
      title={`${buys ? "Buy" : "Sell"} ${symbol}`}
      action={`${buys ? "Buy" : "Sell"} with ${moneyName}`}
      kind={buys ? "primary" : "danger"}
      ready={ready}
      run={async () => {
        const p = await api.placeOrder({ symbol, side, quantity: buys ? "0" : amount || "0", spend: buys ? amount : "0", price: price || "0" });
        return `Ordered: position ${p.book} ${p.number} of ${symbol}`;
      }}
    >
      <label class="field">
        <span>{buys ? `Amount in ${quote || "the quote asset"}` : `Quantity in ${base || "the base asset"}`} {!buys && <small>leave it empty to sell all that was bought by hand</small>}</span>
        {input(amount, setAmount, amount === "" || valid(amount, true))}
      </label>
      <label class="field">
        <span>Limit price <small>leave it empty for the market price</small></span>
        {input(price, setPrice, valid(price, true))}
      </label>
      {ready && <p data-order><b>{moneyName}:</b> {what} at {price === "" ? "the market price" : `a price of ${price} ${quote}`}.</p>}
    </DialogForm>
  );
}

/** Asks for confirmation, and then sells what a position holds. */
export function closePosition(p: Position, base: string): void {
  confirm({
    title: `Close position ${p.book} ${p.number}?`,
    text: `${moneyName}: this sells ${quantity(p.held)} ${base} at the market price and cancels the position's other orders.`,
    action: "Close position",
    danger: true,
    run: async () => {
      await api.closePosition(p);
      return `Position ${p.book} ${p.number} is being closed`;
    },
  });
}

/** Asks for confirmation, and then cancels an order. */
export function cancelOrder(o: Order, base: string): void {
  const verb = o.side === "BUY" ? "buy" : "sell";
  confirm({
    title: "Cancel this order?",
    text: `${moneyName}: this cancels the order to ${verb} ${quantity(o.original_quantity)} ${base}. The order's strategy can place a new one.`,
    action: "Cancel the order",
    danger: true,
    run: async () => {
      await api.cancelOrder(o.symbol, o.client_order_id);
      return "The order is cancelled";
    },
  });
}
