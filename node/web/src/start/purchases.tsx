// The table of dca's first purchase and safety orders.

import * as api from "../api";
import type { Purchase } from "../api.gen";
import { type Draft, fittingBudget, settingsOf } from "../draft";
import { change, fixed, money, sentence } from "../format";
import { assets, decimalsOf } from "../prices";
import { overview } from "../store";
import { Icon, Loading } from "../ui";
import { reword } from "../wording";
import { useLoaded } from "../workbench/load";
import { lastBeforeStop } from "./plan";
import "./start.css";

/** The orders that a new position would have. valid says that the draft has no errors, although its budget can be empty. */
export function PlannedPurchases({ symbol, draft, valid }: { symbol: string; draft: Draft; valid: boolean }) {
  const fitting = fittingBudget(overview.value?.account.limits, assets(symbol)[1]);
  const request = { symbol, trading: { ...settingsOf(draft), budget: draft.common.budget || fitting } };
  const { data, error, busy } = useLoaded(
    valid ? JSON.stringify(request) : null,
    (signal) => api.previewStop(request, signal),
    { pause: 300 },
  );
  if (error) return <small class="warn">{sentence(reword(error))}</small>;
  if (!data?.purchases) return busy ? <Loading /> : null;
  const note = draft.common.budget ? "from the present price" : `for a budget of ${fitting}`;
  return <Purchases symbol={symbol} rows={data.purchases} note={note} old={busy || !valid} />;
}

/** The orders of a position. */
export function PlacedPurchases({ symbol, rows }: { symbol: string; rows: Purchase[] }) {
  const safety = rows.slice(1);
  const note = `${safety.filter((r) => r.filled).length} of ${safety.length} filled`;
  return safety.length > 0 ? <Purchases symbol={symbol} rows={rows} note={note} old={false} /> : null;
}

function Purchases({ symbol, rows, note, old }: { symbol: string; rows: Purchase[]; note: string; old: boolean }) {
  const quote = assets(symbol)[1];
  const price = (value: string) => fixed(Number(value), decimalsOf(symbol, rows.at(-1)!.target));
  const last = lastBeforeStop(rows);
  const stop = rows[last]!.stop;
  const unreached = rows.slice(last + 1);
  const line = (r: Purchase) => (
    <tr key={r.number} class={unreached.includes(r) ? "dim" : undefined}>
      <th scope="row">
        <span class="sign">
          {r.number || "First"}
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
          {["Order", "Price", `Amount, ${quote}`, "Average price", "Rise to take-profit"].map((head) => (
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
            <td colSpan={3}>{unreached.length > 0 ? "sells before the orders below" : "below all orders"}</td>
          </tr>
        )}
        {unreached.map(line)}
      </tbody>
    </table>
  );
}
