// The view of one symbol: its price, chart, positions, orders and strategies.

import { useEffect, useMemo } from "preact/hooks";
import * as api from "../api";
import { places } from "../decimal";
import { tradingError } from "../failures";
import { count, sentence, stamp } from "../format";
import { statuses } from "../prices";
import { live, notice, now } from "../store";
import { Notice, Scroll, Section, useAnswer } from "../ui";
import { Feed } from "./feed";
import { Market } from "./market";
import { Others } from "./others";
import { Records } from "./records";
import { Strategies } from "./strategies";
import { Ticker } from "./ticker";
import "./symbol.css";

export function SymbolView({ symbol }: { symbol: string }) {
  const feed = useMemo(() => new Feed(symbol, live), [symbol]);
  useEffect(() => {
    feed.start();
    return () => feed.stop();
  }, [feed]);
  const active = statuses.value.get(symbol);
  // The status contains only active symbols. Load the settings again after each notice, which may report a change.
  const stored = useAnswer(() => api.setting(symbol), notice.value);
  const books = (active ?? stored)?.books ?? [];
  const decimals = active?.tick_size ? places(active.tick_size) : feed.decimals.value;
  const strategies = <Strategies feed={feed} books={books} />;
  return (
    <>
      <Ticker feed={feed} decimals={decimals} />
      <div class="stack">
        <Problems feed={feed} />
        <Market feed={feed} books={books} decimals={decimals} />
        <Records feed={feed} decimals={decimals} books={books.length} strategies={strategies} />
      </div>
      <div class="stack">
        <Section title="Strategies" count={books.length} class="fixed wide books">
          <Scroll label="The strategies of the symbol">{strategies}</Scroll>
        </Section>
        <Others feed={feed} decimals={decimals} />
      </div>
    </>
  );
}

/** What keeps the symbol from being traded or shown as usual, the worst first. */
function Problems({ feed }: { feed: Feed }) {
  const s = statuses.value.get(feed.symbol);
  const since = s?.halted_since_us ? ` since ${stamp(s.halted_since_us, now.value)}` : "";
  const outlook = s?.market_status === "RESTRICTED" ? "" : ". New orders wait until it resumes trading";
  const problems = [
    feed.error.value,
    s?.halted ? `${s.symbol}: ${s.halted}${since}${outlook}` : tradingError(s),
    s?.streaming && !s.stream_connected && "the connection for live prices is lost",
    ...(s?.parts ?? []).map(
      (p) => p.last_error && `${p.name} restarted ${count(p.restarts, "time")}, last error: ${p.last_error}`,
    ),
    s && s.trades_missing > 0 && `${count(s.trades_missing, "trade")} of the market could not be loaded`,
    ...feed.orderGaps.value,
    ...feed.tradeGaps.value,
  ].filter((text): text is string => Boolean(text));
  if (problems.length === 0) return null;
  return (
    <Notice tone="warn" alert={feed.error.value !== ""}>
      {problems.map(sentence).join(" ")}
    </Notice>
  );
}
