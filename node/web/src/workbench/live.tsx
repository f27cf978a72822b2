// What a strategy has traded, beside the backtest of the same time.

import { useState } from "preact/hooks";
import * as api from "../api";
import { clock, count, day, moment } from "../format";
import { symbolPath } from "../route";
import { may, session, symbols } from "../store";
import { Badge, Choice, Gain, Side } from "../ui";
import { booksOf, type PlacedBook } from "./catalog";
import { digits } from "./figures";
import { useLoaded } from "./load";
import * as requests from "./requests";
import { ResultView } from "./result";
import type { LiveTrading as Live } from "../api.gen";

const keyOf = (b: PlacedBook) => `${b.symbol} ${b.book}`;

export function LiveTrading({ name }: { name: string }) {
  const books = booksOf(name);
  const [chosen, choose] = useState("");
  const book = books.find((b) => keyOf(b) === chosen) ?? books.find((b) => b.status !== "off") ?? books[0];
  if (!book) return <p class="empty">No symbol has {name} yet. After a start, its trades appear here, beside a backtest of the same time.</p>;
  return (
    <>
      <p class="tools">
        <span><a href={symbolPath(book.symbol)}>{book.symbol}</a> with {book.strategy.name}</span>
        <Badge tone={book.status === "on" ? "good" : "plain"}>{book.status}</Badge>
        <SoFar key={keyOf(book)} book={book} />
      </p>
      {books.length > 1 && <Choice legend="Book" options={books.map(keyOf)} name={(key) => key} chosen={keyOf(book)} choose={choose} />}
      {may("trade") ? <Repeated key={keyOf(book)} book={book} /> : <p class="empty">The comparison runs a backtest, which needs the role trade.</p>}
    </>
  );
}

function SoFar({ book: { symbol, book } }: { book: PlacedBook }) {
  const p = useLoaded(symbol, () => api.profitsOf(symbol), { again: () => 5000 }).data?.find((one) => one.book === book);
  if (!p) return null;
  return (
    <span>
      {p.open_positions} open and {p.cycles} closed, <Gain amount={p.realized} asset={p.quote_asset} unit /> realized
      {p.unrealized !== null && <>, <Gain amount={p.unrealized} asset={p.quote_asset} /> unrealized</>}
    </span>
  );
}

function Repeated({ book: { symbol, book, strategy } }: { book: PlacedBook }) {
  // What the book has traded before this version existed cannot be repeated with it.
  const request = { symbol, book, from_us: strategy.added_us ?? 0, compare_live: true, allow_holes: true };
  const { data, error } = useLoaded(JSON.stringify(request), (signal) => requests.preview(request, signal), { again: (d) => (d?.live?.trades.length ? 20_000 : 3000) });
  const owner = symbols.value?.find((s) => s.symbol === symbol)?.node;
  const elsewhere = owner && owner !== session.value?.node && <p class="note">Node {owner} trades {symbol} and stores its trades, so its page has the complete comparison.</p>;
  return (
    <>
      {error && <p class="notice-line">No comparison yet: {error}. This is tried again every few seconds.</p>}
      {elsewhere}
      {!data && !error && <p class="empty">Computing …</p>}
      {data?.live && <Verdict comparison={data.live.comparison} />}
      {data && <ResultView result={data.result} chart={data} />}
    </>
  );
}

function Verdict({ comparison: c }: { comparison: Live["comparison"] }) {
  const same = c.same === 0 ? "" : `The backtest makes the same ${count(c.same, "decision")} from ${moment(c.from)} on. `;
  if (!c.live && !c.backtest) return <p class="notice-line">{same ? same + "None differs." : "The first decision is too recent to compare."} The figures are those of the backtest.</p>;
  const order = (d: typeof c.live) =>
    d ? <><Side side={d.side} /> {digits(d.quantity)} at {Number(d.price) === 0 ? "the market price" : digits(d.price)}, {day(d.time)} {clock(d.time)}</> : "no such order";
  return (
    <div class="notice-line">
      <p>{same}The {same ? "next one" : "first decision"} differs. Reasons can be an order that filled late, an outage, or changed settings.</p>
      <dl class="known">
        <dt>Live</dt>
        <dd>{order(c.live)}</dd>
        <dt>Backtest</dt>
        <dd>{order(c.backtest)}</dd>
      </dl>
    </div>
  );
}
