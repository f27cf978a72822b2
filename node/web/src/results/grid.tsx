// How a grid in one symbol stands: its profit since its first start, its range, and how many of its lots are protected.

import type { Book, Position } from "../api.gen";
import { add } from "../decimal";
import { fixed } from "../format";
import { assets, decimalsOf, priceOf, profits, rangeOfBook } from "../prices";
import { protectedLots } from "../symbol/words";
import { Figure, Gain, Nothing, Section } from "../ui";

/** Returns the present range of a running grid, or else the one in its settings, or "" if it has none. */
export function rangeText(symbol: string, b: Book): string {
  const range = rangeOfBook(symbol, b.book) ?? b.params;
  const ends = [range?.lower, range?.upper].map(Number);
  return ends[0] ? ends.map((end) => fixed(end, decimalsOf(symbol))).join(" to ") : "";
}

/** held are the positions that hold something. */
export function GridSummary({ symbol, book, held }: { symbol: string; book: Book; held: Position[] }) {
  const p = profits.value?.find((one) => one.symbol === symbol && one.book === book.book);
  const { realized = "0", unrealized = "0", cycles = 0 } = p ?? {};
  const gain = (amount: string | null) =>
    profits.value && amount ? <Gain amount={amount} asset={assets(symbol)[1]} unit /> : <Nothing />;
  const price = (value = "0") => (Number(value) > 0 ? fixed(Number(value), decimalsOf(symbol)) : <Nothing />);
  return (
    <Section title="Profit and range" count="since its first start, at the latest price" class="whole grid-summary">
      <dl class="figures">
        <Figure name="Grid profit">
          {gain(realized)} <small class="dim">({fixed(cycles, 0)} closed)</small>
        </Figure>
        <Figure name="Unrealized">{gain(unrealized)}</Figure>
        <Figure name="Total">{gain(unrealized && add(realized, unrealized))}</Figure>
        <Figure name="Range">{rangeText(symbol, book) || <Nothing />}</Figure>
        <Figure name="Price">{price(priceOf(symbol))}</Figure>
        <Figure name="Stop price">{price(book.stop_price)}</Figure>
      </dl>
      {held.length > 0 && <p class="soft">{protectedLots(held)}</p>}
    </Section>
  );
}
