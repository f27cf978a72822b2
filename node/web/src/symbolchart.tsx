// The chart of a symbol's candles, with the bot's fills, orders and exits, and the indicators of its strategies.

import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { CandlestickSeries, type CandlestickData, type IChartApi, type ISeriesApi, type Time, type UTCTimestamp } from "lightweight-charts";
import * as api from "./api";
import { colour, newChart, paint } from "./chart";
import type { Feed } from "./feed";
import { lengthName } from "./format";
import { Lines, Swatch, lineColour, type Indicator } from "./indicators";
import { Overlay, labelRoom } from "./overlay";
import { lengths, levels, marks, type Bar } from "./series";
import { now } from "./store";
import { theme } from "./theme";
import { Button, Choice, Section, useAnswer } from "./ui";
import type { Book, BookIndicators } from "./api.gen";

/** The colours of the kinds of levels in the style sheet. */
const levelColours = { buy: "buy", target: "good", stop: "bad" };

export function SymbolChart({ feed, books }: { feed: Feed; books: Book[] }) {
  // The shortest candles of which a day is readable in the window.
  const [minutes, setMinutes] = useState<number>(window.innerWidth < 1380 ? 15 : 5);
  const [wanted, setWanted] = useState(false);
  const found = useAnswer(
    async () => (wanted ? api.indicators(feed.symbol).catch((e: Error) => e.message) : null),
    wanted, wanted && Math.floor(now.value / 60_000), JSON.stringify(books.map((b) => [b.book, b.strategy, b.params])),
  );
  const all = wanted && Array.isArray(found) ? found : [];
  const first = all.find((b) => b.indicators.length > 0)?.minutes;
  useEffect(() => {
    if (first && !all.some((b) => b.minutes === minutes)) setMinutes(first);
  }, [first]);
  const indicators = useMemo(() => all.filter((b) => b.minutes === minutes).flatMap(indicatorsOf), [wanted, found, minutes]);
  return (
    <Section
      title="Price"
      extra={
        <span class="tools">
          <label class="check"><input type="checkbox" checked={wanted} onChange={() => setWanted(!wanted)} /> Indicators</label>
          <Choice<number> legend="Length of the candles" options={lengths} name={lengthName} chosen={minutes} choose={setMinutes} />
        </span>
      }
    >
      <Candles feed={feed} minutes={minutes} books={books} indicators={indicators} />
      <p class="legend">
        <span class="buy">▲ bought</span>
        <span class="sell">▼ sold</span>
        {Object.entries(levelColours).map(([kind, name]) => <span key={kind}><Swatch name={name} /> {kind === "buy" ? "buy order" : kind}</span>)}
        {indicators.map((one, i) => <span key={one.name}><Swatch name={lineColour(i)} /> {one.name}</span>)}
      </p>
      {feed.chartError.value !== "" && <p class="note">Only stored candles are shown: {feed.chartError.value}</p>}
      {wanted && <IndicatorNotes found={found} minutes={minutes} choose={setMinutes} />}
    </Section>
  );
}

const indicatorsOf = ({ book, from_us, minutes, indicators }: BookIndicators): Indicator[] =>
  indicators.map((one) => ({ ...one, from_us, minutes, name: `${book}: ${one.name}` }));

/** Says which indicators are not shown, and why. found is a text after an error. */
function IndicatorNotes({ found, minutes, choose }: { found: BookIndicators[] | string | null; minutes: number; choose: (minutes: number) => void }) {
  if (found === null) return <p class="note">Computing the indicators …</p>;
  if (typeof found === "string") return <p class="note">No indicators: {found}</p>;
  if (found.every((b) => !b.error && b.indicators.length === 0)) return <p class="note">No strategy of this symbol uses indicators.</p>;
  return (
    <>
      {found.filter((b) => b.error).map((b) => <p class="note" key={b.book}>No indicators of {b.book}: {b.error}</p>)}
      {found.filter((b) => b.indicators.length > 0 && b.minutes !== minutes).map((b) => (
        <p class="note" key={b.book}>
          {b.book} decides on other candles. <Button small onClick={() => choose(b.minutes)}>Show {lengthName(b.minutes)}</Button>
        </p>
      ))}
    </>
  );
}

const dataOf = (b: Bar): CandlestickData<Time> => ({ ...b, time: b.time as UTCTimestamp });

interface Parts {
  chart: IChartApi;
  series: ISeriesApi<"Candlestick">;
  overlay: Overlay;
  lines: Lines;
}

/** Shows the latest day if its candles are readable, or else as many as are, and leaves room for the labels. */
function showLatest(chart: IChartApi, element: HTMLElement, count: number, minutes: number): void {
  const width = element.clientWidth - 70; // without the price scale
  const room = width - labelRoom(width);
  const day = 1440 / minutes;
  const shown = day >= 96 && room / day >= 1.2 ? day : room / 6;
  chart.timeScale().setVisibleLogicalRange({ from: count - shown, to: count - 1 + (shown * labelRoom(width)) / room });
}

function Candles({ feed, minutes, books, indicators }: { feed: Feed; minutes: number; books: Book[]; indicators: Indicator[] }) {
  const place = useRef<HTMLDivElement>(null);
  const parts = useRef<Parts | null>(null);
  const [count, setCount] = useState(0);
  const look = theme.value;
  const decimals = feed.decimals.value;
  const orders = feed.orders.value;
  const positions = feed.positions.value;

  useEffect(() => {
    const chart = newChart(place.current!);
    chart.applyOptions({ handleScroll: { vertTouchDrag: false } }); // a finger on the chart scrolls the page
    const series = chart.addSeries(CandlestickSeries, { borderVisible: false });
    const overlay = new Overlay(chart, series);
    series.attachPrimitive(overlay);
    parts.current = { chart, series, overlay, lines: new Lines(chart, place.current!) };
    return () => {
      parts.current = null;
      chart.remove();
    };
  }, []);

  useEffect(() => {
    const { chart, series, lines } = parts.current!;
    // Grey candles leave the colours to the bot's trades.
    const [up, down] = [colour(place.current!, "rising"), colour(place.current!, "quiet")];
    paint(chart, place.current!);
    lines.paint();
    series.applyOptions({ upColor: up, wickUpColor: up, downColor: down, wickDownColor: down, priceLineColor: down });
  }, [look]);

  useEffect(() => {
    parts.current!.series.applyOptions({ priceFormat: { type: "price", precision: decimals, minMove: 10 ** -decimals } });
  }, [decimals]);

  useEffect(() => parts.current!.lines.show(indicators), [indicators]);

  useEffect(() => {
    let before = -Infinity;
    feed.draw(minutes, (news) => {
      const at = parts.current;
      if (!at) return;
      if ("latest" in news) return at.series.update(dataOf(news.latest));
      at.overlay.bars = news.all;
      at.series.setData(news.all.map(dataOf));
      // Otherwise the user keeps the view.
      if (before < 300 && news.all.length > before + 1) showLatest(at.chart, place.current!, news.all.length, minutes);
      setCount((before = news.all.length));
    });
  }, [feed, minutes]);

  useEffect(() => {
    const names = { ...levelColours, sell: "sell", back: "panel" };
    const colours = Object.fromEntries(Object.entries(names).map(([key, name]) => [key, colour(place.current!, name)])) as typeof names;
    parts.current!.overlay.show({ marks: marks(orders.values(), minutes), levels: levels(orders.values(), positions.values(), books), colours });
  }, [orders, positions, JSON.stringify(books), minutes, look]);

  return (
    <div
      ref={place} class="chart" role="img"
      aria-label={`${count} candles of ${lengthName(minutes)} of ${feed.symbol}, with the bot's fills and open orders, which the tables below have too`}
    />
  );
}
