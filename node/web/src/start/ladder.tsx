// The picture of a grid: its levels, its orders and its stop price over the past prices.

import * as api from "../api";
import type { Candle, EffectOrder, Position } from "../api.gen";
import { subtract } from "../decimal";
import { fixed, isPerpetual } from "../format";
import { resting } from "../orders";
import { decimalsOf, priceOf } from "../prices";
import { useLoaded } from "../workbench/load";
import { candleMinutes, daysOf, rangeCandles } from "./suggestion";
import "./start.css";

/** Loads the candles for the suggestion of a range and for its backtest, unless symbol is null. After an error, it tries again. */
export function useRangeCandles(symbol: string | null) {
  const { data, error } = useLoaded(
    symbol,
    async () => ({ symbol, candles: await api.exchangeCandles(symbol!, candleMinutes, 2 * rangeCandles) }),
    { again: (loaded) => (loaded ? 0 : 5000) },
  );
  return { candles: data && data.symbol === symbol ? data.candles : [], candlesError: error };
}

/** Returns the open limit orders of positions, in the format of a forecast. */
export const openOrders = (positions: Position[]): EffectOrder[] =>
  positions
    .flatMap((p) => p.orders)
    .filter((o) => resting(o.status) && o.state === "open" && o.type.startsWith("LIMIT"))
    .map((o) => ({
      side: o.side,
      price: o.price,
      quantity: subtract(o.original_quantity, o.executed_quantity),
      kept: true,
    }));

interface Props {
  symbol: string;
  candles: Candle[];
  /** The prices of the levels, lowest first. */
  lines: number[];
  orders: EffectOrder[];
  /** The stop price, or 0. */
  stop: number;
}

export function Ladder({ symbol, candles, lines, orders, stop }: Props) {
  const recent = candles.slice(-rangeCandles);
  const history = [...recent.map((c) => Number(c.close)), Number(priceOf(symbol))].filter((price) => price > 0);
  const decimals = decimalsOf(symbol, String(history.at(-1) ?? 1));
  const all = [...lines, ...orders.map((o) => Number(o.price)), ...history, ...(stop > 0 ? [stop] : [])];
  const [low, high] = [Math.min(...all), Math.max(...all)];
  const y = (price: number) => (high > low ? 2 + (96 * (high - price)) / (high - low) : 50);
  const line = (price: number, kind = "") => <line class={kind} x2="100" y1={y(price)} y2={y(price)} />;
  const label = (price: number | undefined, name = "") =>
    price ? (
      <span class={name ? "danger" : "dim"} style={{ "--at": `${y(price)}%` }}>
        {name} {fixed(price, decimals)}
      </span>
    ) : null;
  const overlapsStop = (price = 0) => stop > 0 && Math.abs(y(stop) - y(price)) < 9;
  const endLabel = (price: number | undefined) => !overlapsStop(price) && label(price);
  // On a perpetual, entries never rest.
  const key = (side: EffectOrder["side"], kind: string, name: string) =>
    (!isPerpetual(symbol) || orders.some((o) => o.side === side)) && (
      <span class="sign">
        <i class={`key ${kind}`} />
        {name}
      </span>
    );
  return (
    <figure>
      <div class="ladder">
        <svg viewBox="0 0 100 100" preserveAspectRatio="none" role="img" aria-label="The grid over the past prices">
          {lines.map((price) => line(price, "level"))}
          {orders.map((o) => line(Number(o.price), o.side === "BUY" ? "buys" : "sells"))}
          {stop > 0 && <path d={`M0 ${y(stop)}H100`} />}
          <polyline points={history.map((price, i) => `${(100 * (i + 1)) / history.length},${y(price)}`).join(" ")} />
        </svg>
        {endLabel(lines.at(-1))}
        {endLabel(lines[0])}
        {label(stop, "Stop")}
      </div>
      <figcaption class="row dim">
        {recent.length > 0 && <span>Last {daysOf(recent)}</span>}
        {key("BUY", "buys", "Buy orders")}
        {key("SELL", "sells", "Sell orders")}
      </figcaption>
    </figure>
  );
}
