// How a grid in one symbol stands: its profit since its first start, its range, its protected lots, and its orders.

import * as api from "../api";
import type { Book, Position } from "../api.gen";
import { fixed, isPerpetual } from "../format";
import { BuyOrders, buysOf } from "../overview/positions";
import { isOn } from "../ownparams";
import { assets, decimalsOf, priceOf, profits, rangeOfBook } from "../prices";
import { gridProfitOf } from "../profit";
import { Ladder, openOrders, useRangeCandles } from "../start/ladder";
import { may } from "../store";
import { protectedLots } from "../symbol/words";
import { Figure, Gain, Nothing, Section } from "../ui";
import { useLoaded } from "../workbench/load";

/** Returns the present range of a running grid, or else the one in its settings, or "" if it has none. */
export function rangeText(symbol: string, b: Book): string {
  const range = rangeOfBook(symbol, b.book) ?? b.params;
  const ends = [range?.lower, range?.upper].map(Number);
  return ends[0] ? ends.map((end) => fixed(end, decimalsOf(symbol))).join(" to ") : "";
}

/** held are the positions that hold something. */
export function GridSummary({ symbol, book, held }: { symbol: string; book: Book; held: Position[] }) {
  const p = profits.value?.find((one) => one.symbol === symbol && one.book === book.book);
  const { profit, unrealized, total } = p ? gridProfitOf(p) : { profit: "0", unrealized: "0", total: "0" };
  const perpetual = isPerpetual(symbol);
  const gain = (amount: string | null) =>
    profits.value && amount ? <Gain amount={amount} asset={assets(symbol)[1]} unit /> : <Nothing />;
  const price = (value = "0") => (Number(value) > 0 ? fixed(Number(value), decimalsOf(symbol)) : <Nothing />);
  return (
    <Section title="Profit and range" count="since the first start of this name" class="whole grid-summary">
      <dl class="figures">
        <Figure name="Grid profit">
          {gain(profit)} {!perpetual && <small class="dim">({fixed(p?.cycles ?? 0, 0)} closed)</small>}
        </Figure>
        <Figure name="Unrealized">{gain(unrealized)}</Figure>
        {perpetual && <Figure name="Funding">{gain(p?.funding ?? "0")}</Figure>}
        <Figure name="Total">{gain(total)}</Figure>
        <Figure name="Range">{rangeText(symbol, book) || <Nothing />}</Figure>
        <Figure name="Price">{price(priceOf(symbol))}</Figure>
        <Figure name="Stop price">{price(book.stop_price)}</Figure>
      </dl>
      {!perpetual && held.length > 0 && <p class="soft">{protectedLots(held)}</p>}
    </Section>
  );
}

/** The picture of a grid's levels and orders, and on spot the table of its buy orders. positions are those that have not ended. */
export function GridLevels({ symbol, book, positions }: { symbol: string; book: Book; positions: Position[] }) {
  const { candles } = useRangeCandles(symbol);
  const perpetual = isPerpetual(symbol);
  const params: Record<string, string> = { ...book.params, ...rangeOfBook(symbol, book.book), trail_up: "0" };
  const ends = [params.lower, params.upper].filter(isOn);
  const own = perpetual ? { params: book.params, leverage: book.leverage, stop_price: book.stop_price } : { params };
  const request = { symbol, trading: { strategy: book.strategy, budget: book.budget, ...own } };
  const preview = useLoaded(ends.length > 0 && may("trade") ? JSON.stringify(request) : null, (signal) =>
    api.previewStop(request, signal),
  );
  const lines = (!preview.busy && !preview.error && preview.data?.grid?.lines) || ends;
  const buys = buysOf(positions).sort((a, b) => Number(b.order.price) - Number(a.order.price));
  return (
    <>
      <Section title="Levels" class={perpetual ? "levels whole" : "levels"}>
        <Ladder
          symbol={symbol}
          candles={candles}
          lines={lines.map(Number)}
          orders={openOrders(positions)}
          stop={Number(book.stop_price ?? 0)}
        />
      </Section>
      {!perpetual && (
        <Section title="Buy orders" count={buys.length} class="grid-orders">
          <BuyOrders buys={buys} ofSymbol />
        </Section>
      )}
    </>
  );
}
