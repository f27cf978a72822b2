// The panel of a symbol's chart, with the choice of its candles, indicators and strategies.

import { useComputed } from "@preact/signals";
import { useEffect, useMemo, useState } from "preact/hooks";
import * as api from "../api";
import type { Book, BookIndicators } from "../api.gen";
import { lengthName } from "../format";
import { indicatorName } from "../indicatorname";
import type { Indicator } from "../indicators";
import { lengths } from "../series";
import { now } from "../store";
import { store, stored } from "../stored";
import { Button, Check, Choice, Icon, Menu, Popover, useAnswer } from "../ui";
import { Candles } from "./candles";
import type { Feed } from "./feed";
import { levels, marks } from "./marks";

export function Market({ feed, books, decimals }: { feed: Feed; books: Book[]; decimals: number }) {
  const [minutes, setMinutes] = useState<number>(() => lengths.find((l) => String(l) === stored("candles")) ?? 15);
  const [only, setOnly] = useState("");
  const [full, setFull] = useState(false);
  const [wanted, setWanted] = useState(false);
  const minute = useComputed(() => Math.floor(now.value / 60_000));
  const found = useAnswer(
    async () => (wanted ? api.indicators(feed.symbol).catch((e: Error) => e.message) : null),
    wanted && minute.value,
    JSON.stringify(books.map((b) => [b.book, b.strategy, b.params])),
  );
  const all = useMemo(
    () => (wanted && Array.isArray(found) ? found.filter((b) => only === "" || b.book === only) : []),
    [wanted, found, only],
  );
  const first = all.find((b) => b.indicators.length > 0)?.minutes;
  // biome-ignore lint/correctness/useExhaustiveDependencies: afterwards the user can choose other candles
  useEffect(() => {
    if (first && !all.some((b) => b.minutes === minutes)) setMinutes(first);
  }, [first]);
  const indicators = useMemo(() => all.filter((b) => b.minutes === minutes).flatMap(indicatorsOf), [all, minutes]);

  const [orders, positions] = [feed.orders.value, feed.positions.value];
  const shown = useMemo(() => {
    const own = [...positions.values()].filter((p) => only === "" || p.book === only);
    const ids = new Set(own.flatMap((p) => p.orders.map((o) => o.order_id)));
    const placed = [...orders.values()].filter((o) => only === "" || ids.has(o.order_id));
    const forced = own.flatMap((p) => p.orders.filter((o) => o.leverage && o.order_id === 0)); // liquidations have no id
    return { marks: marks([...placed, ...forced], minutes), levels: levels(placed, own), minutes };
  }, [orders, positions, only, minutes]);

  const choose = (length: number) => {
    store("candles", String(length));
    setMinutes(length);
  };
  return (
    <section
      class={full ? "panel market full" : "panel grow market"}
      aria-label="Chart"
      onKeyDown={(e) => e.key === "Escape" && !e.defaultPrevented && setFull(false)}
    >
      <div class="head ruled">
        <Choice<number> legend="Timeframe" options={lengths} name={lengthName} chosen={minutes} choose={choose} />
        <i class="divider wide" />
        <Popover
          label="Indicators"
          class="button quiet small"
          button={
            <>
              <span class="wide">Indicators</span>
              <Icon name="list" class="narrow" />
              <Icon name="down" class="wide" />
            </>
          }
        >
          {() => (
            <div class="form">
              <Check checked={wanted} set={setWanted}>
                Show what the strategies use
              </Check>
              {wanted && <IndicatorNotes found={found} minutes={minutes} choose={setMinutes} />}
            </div>
          )}
        </Popover>
        <Menu
          label={`In the chart: ${only || "All strategies"}`}
          class="button quiet small wide"
          button={
            <>
              {only || "All strategies"}
              <Icon name="down" />
            </>
          }
          items={["", ...books.map((b) => b.book)].map((book) => ({
            name: book || "All strategies",
            run: () => setOnly(book),
          }))}
        />
        <small class="row end dim wide">
          <i class="mark" />
          Bought
          <i />
          <i class="mark sell" />
          Sold
          <i />
        </small>
        <span class="end narrow" />
        <Button
          kind="quiet"
          icon={full ? "x" : "full"}
          label={full ? "Exit full screen" : "Full screen"}
          onClick={() => setFull(!full)}
        />
      </div>
      <Candles feed={feed} shown={shown} indicators={indicators} decimals={decimals} />
      {feed.chartError.value !== "" && <p class="strip">Only stored candles are shown: {feed.chartError.value}</p>}
    </section>
  );
}

const indicatorsOf = ({ book, from_us, minutes, indicators }: BookIndicators): Indicator[] =>
  indicators.map((one) => ({ ...one, from_us, minutes, name: `${book}: ${indicatorName(one.name)}` }));

/** Says which indicators are not shown, and why. found is a text after an error. */
function IndicatorNotes({
  found,
  minutes,
  choose,
}: {
  found: BookIndicators[] | string | null;
  minutes: number;
  choose: (minutes: number) => void;
}) {
  if (found === null) return <small class="dim">Computing the indicators…</small>;
  if (typeof found === "string") return <small class="dim">No indicators: {found}</small>;
  if (found.every((b) => !b.error && b.indicators.length === 0))
    return <small class="dim">No strategy of this symbol uses indicators.</small>;
  return (
    <>
      {found
        .filter((b) => b.error)
        .map((b) => (
          <small class="dim" key={b.book}>
            No indicators of {b.book}: {b.error}
          </small>
        ))}
      {found
        .filter((b) => b.indicators.length > 0 && b.minutes !== minutes)
        .map((b) => (
          <small class="dim" key={b.book}>
            {b.book} uses another timeframe.{" "}
            <Button small onClick={() => choose(b.minutes)}>
              Show {lengthName(b.minutes)}
            </Button>
          </small>
        ))}
    </>
  );
}
