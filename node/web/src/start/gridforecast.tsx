// What the node's dry run finds that a grid's form would buy, place, keep and cancel.

import * as api from "../api";
import type { Coins, Effect, EffectOrder, Position } from "../api.gen";
import { multiply } from "../decimal";
import { count, nothing, quantity, rough, sentence } from "../format";
import { holds } from "../orders";
import { usePositionsIn } from "../overview/data";
import { assets } from "../prices";
import { overview } from "../store";
import { reword } from "../wording";
import { useLoaded } from "../workbench/load";
import { openOrders } from "./ladder";

/** What a form sends. With starts, it starts the book, and otherwise it changes its settings. */
export interface GridChange {
  book: string;
  trading: object;
  /** The user's coins that it begins with. */
  own?: Coins;
  starts: boolean;
}

interface Forecast {
  /** The open positions of the book, before the change. */
  positions: Position[];
  /** Missing if the change has no effect. */
  effect: Effect | undefined;
  /** The open orders after the change. */
  orders: EffectOrder[];
}

/** Forecasts a change, and again as the market moves. forecast is null while it loads, and if doubt says why there is none. */
export function useGridForecast(symbol: string, { starts, ...change }: GridChange, asks: boolean) {
  const positions = usePositionsIn(symbol)?.filter((p) => p.book === change.book);
  const changes = starts || Object.keys(change.trading).length > 0;
  const key = JSON.stringify([symbol, change, starts, overview.value?.account.halt.level]);
  const { data, busy } = useLoaded(
    asks && changes ? key : null,
    async () => ({ symbol, ...(await (starts ? api.start : api.change)(symbol, change).forecast()) }),
    { pause: 300, again: () => 5000 },
  );
  const dryRun = asks && changes && data?.symbol === symbol ? data : null;
  const [doubt] = [...Object.values(dryRun?.failed ?? {}), ...(dryRun?.effects.unknown ?? [])];
  const effect = dryRun?.effects.books.find((b) => b.symbol === symbol && b.book === change.book);
  const isKnown = positions && !doubt && (dryRun || !changes);
  const forecast: Forecast | null = isKnown
    ? { positions, effect, orders: effect ? (effect.orders ?? []) : openOrders(positions) }
    : null;
  return { forecast, busy, risk: dryRun?.grid_risks?.[0], doubt: doubt && sentence(reword(doubt)) };
}

/** Returns a text such as "2 kept, 11 placed, 9 cancelled". before is the number of orders without the change. */
function fateOf(orders: EffectOrder[], before: number | undefined): string {
  const kept = orders.filter((o) => o.kept).length;
  const numbers = { kept, placed: orders.length - kept, cancelled: (before ?? kept) - kept };
  const parts = Object.entries(numbers).flatMap(([label, n]) => (n > 0 ? [`${n} ${label}`] : []));
  return parts.join(", ") || "none";
}

/** The entries of a description list. purchase names what is bought at once. */
export function GridForecast({ symbol, of, purchase }: { symbol: string; of: Forecast; purchase: string }) {
  const { positions, effect, orders } = of;
  const [base, quote] = assets(symbol);
  const traded = (amount: string) =>
    `${quantity(amount)} ${base} for ${rough(multiply(amount, effect?.price ?? "0"), quote)} ${quote}`;
  const side = (name: EffectOrder["side"]) => orders.filter((o) => o.side === name);
  const lots = positions.filter(holds).length;
  return (
    <>
      <dt>{purchase}</dt>
      <dd>{effect?.buys ? traded(effect.buys) : nothing}</dd>
      {effect?.sells && (
        <>
          <dt>Sold at once</dt>
          <dd class="warn">{traded(effect.sells)}</dd>
        </>
      )}
      {lots > 0 && !effect?.sells && (
        <>
          <dt>Held now</dt>
          <dd>{count(lots, "lot")}, kept</dd>
        </>
      )}
      <dt>Buy orders</dt>
      <dd>{fateOf(side("BUY"), effect && (effect.before.buy_orders ?? 0))}</dd>
      <dt>Sell orders</dt>
      <dd>{fateOf(side("SELL"), effect && (effect.before.sell_orders ?? 0))}</dd>
    </>
  );
}
