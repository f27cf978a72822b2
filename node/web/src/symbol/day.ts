// The price and the last 24 hours of any symbol.

import * as api from "../api";
import type { TickerDay } from "../api.gen";
import { priceOf, tickers } from "../prices";
import { dayOf } from "../series";
import { useAnswer } from "../ui";

/** Returns the price of a symbol and its last 24 hours. Symbols without a ticker get them from their candles. "" has neither. */
export function useDay(symbol: string): { last: string | undefined; day: Omit<TickerDay, "sparkline"> | undefined } {
  const ticker = tickers.value.get(symbol)?.day;
  const loaded = useAnswer(
    async () => (ticker || symbol === "" ? null : api.exchangeCandles(symbol, 15, 96)),
    symbol,
    !ticker,
  );
  const candles = loaded?.[0]?.symbol === symbol ? loaded : [];
  return { last: priceOf(symbol) ?? candles.at(-1)?.close, day: ticker ?? dayOf(candles) };
}
