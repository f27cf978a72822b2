// The table of dca's first purchase and safety orders.

import * as api from "../api";
import type { Coins, Position, Purchase } from "../api.gen";
import { type Draft, fittingBudget, numberOf, rejectionOf, settingsOf } from "../draft";
import { change, fixed, isPerpetual, money, sentence } from "../format";
import { assets, decimalsOf } from "../prices";
import { overview } from "../store";
import { Icon, Loading } from "../ui";
import { reword } from "../wording";
import { useLoaded } from "../workbench/load";
import { lastBeforeStop } from "./plan";
import "./start.css";

/** The number of the first order that the user adds to a deal. */
export const firstAdded = 51;

/**
 * Loads the orders that a new position would have, with one of some equal shares of the budget. asks says that the draft is of dca
 * and has no errors, although its budget can be empty. rejected is set if the node refuses one of its fields. own replaces the first purchase.
 */
export function usePlan(symbol: string, draft: Draft, asks: boolean, slots = 1, own?: Coins | null) {
  const whole = draft.common.budget || fittingBudget(overview.value?.account.limits, assets(symbol)[1]);
  const budget = slots > 1 ? (Number(numberOf(whole)) / slots).toFixed(8) : whole;
  const request = { symbol, trading: { ...settingsOf(draft, symbol), budget }, ...(own && { own }) };
  const { data, error, busy } = useLoaded(
    asks ? JSON.stringify(request) : null,
    async (signal) => ({ symbol, ...(await api.previewStop(request, signal)) }),
    { pause: 300 },
  );
  const start = slots > 1 ? `in ${symbol}, from the present price` : "from the present price";
  return {
    data: data?.symbol === symbol ? data : null,
    error,
    busy,
    old: busy || !asks,
    rejected: rejectionOf(draft, error),
    note: draft.common.budget ? start : `for a budget of ${whole}`,
  };
}

export function PlannedPurchases({ symbol, plan }: { symbol: string; plan: ReturnType<typeof usePlan> }) {
  const { data, error } = plan;
  if (plan.rejected) return null; // its field shows it
  if (error) return <small class="warn">{sentence(reword(error))}</small>;
  const rows = data?.risk?.orders ?? data?.purchases;
  if (!rows) return plan.busy ? <Loading /> : null;
  return <Purchases symbol={symbol} short={data?.risk?.short} rows={rows} note={plan.note} old={plan.old} />;
}

/** The orders of a position. */
export function PlacedPurchases({ of: p, rows }: { of: Position; rows: Purchase[] }) {
  const safety = rows.slice(1).filter((r) => r.number < firstAdded);
  const filled = safety.filter((r) => r.filled).length;
  const watched = p.leverage && rows.some((r) => !r.filled) ? "; the others need a running node" : "";
  const note = `${filled} of ${p.deal_progress?.safety_orders ?? safety.length} filled${watched}`;
  return rows.length > 1 ? <Purchases symbol={p.symbol} short={p.short} rows={rows} note={note} old={false} /> : null;
}

interface Props {
  symbol: string;
  short: boolean | undefined;
  rows: Purchase[];
  note: string;
  old: boolean;
}

function Purchases({ symbol, short, rows, note, old }: Props) {
  const quote = assets(symbol)[1];
  const perpetual = isPerpetual(symbol);
  const price = (value: string) => fixed(Number(value), decimalsOf(symbol, rows.at(-1)!.target));
  const last = lastBeforeStop(rows, short);
  const { stop, liquidation } = rows[last]!;
  const unreached = rows.slice(last + 1);
  const [verb, beyond] = perpetual ? ["closes", "after"] : ["sells", "below"];
  const heads = [
    `${perpetual ? "Margin" : "Amount"}, ${quote}`,
    "Average price",
    `${short ? "Fall" : "Rise"} to take-profit`,
  ];
  const line = (r: Purchase) => (
    <tr key={r.number} class={unreached.includes(r) ? "dim" : undefined}>
      <th scope="row">
        <span class="sign">
          {r.own ? "Own coins" : r.number >= firstAdded ? "Added" : r.number || "First"}
          {r.filled && <Icon name="check" class="accent" />}
          {r.filled && <span class="unseen">filled</span>}
        </span>
      </th>
      <td>{price(r.price)}</td>
      <td>{money(r.amount, quote)}</td>
      <td>{price(r.average)}</td>
      <td>{change(Number(r.target) / Number(r.price) - 1, 1)}</td>
    </tr>
  );
  return (
    <table class="purchases num" aria-busy={old}>
      <caption>
        <b>Safety orders</b> <span class="dim">{note}</span>
      </caption>
      <thead>
        <tr class="dim">
          {["Order", "Price", ...heads].map((head) => (
            <th key={head} scope="col">
              {head}
            </th>
          ))}
        </tr>
      </thead>
      <tbody>
        {rows.slice(0, last + 1).map(line)}
        {stop && (
          <tr class={unreached.length > 0 ? "warn" : "soft"}>
            <th scope="row">Stop</th>
            <td>{price(stop)}</td>
            <td colSpan={3}>{unreached.length > 0 ? `${verb} before the orders below` : `${beyond} all orders`}</td>
          </tr>
        )}
        {unreached.map(line)}
        {liquidation && (
          <tr class="soft">
            <th scope="row">Liquidation</th>
            <td>{price(liquidation)}</td>
            <td colSpan={3}>if the price jumps past the stop</td>
          </tr>
        )}
      </tbody>
    </table>
  );
}
