// The trades of a backtest as a list, and one of them with the values that led to it.

import { group } from "../decimal";
import { lengthName, moment, span } from "../format";
import { Button, Gain, Section, Side, Table } from "../ui";
import { digits, share } from "./figures";
import type { BacktestChart, ClosedPosition } from "../api.gen";

export type Trade = BacktestChart["trades"][number];

type Listed = ClosedPosition & { open?: boolean };

const closedBy = (t: Listed) => (t.open ? "still open" : t.reason.replaceAll("_", " "));

interface ListProps<T> {
  title: string;
  /** Oldest first. */
  trades: T[];
  /** The number of all closed trades, of which the list may have only the latest. */
  closed?: number;
  selected?: T | null;
  pick?: (t: T) => void;
}

export function TradeList<T extends Listed>({ title, trades, closed, selected, pick }: ListProps<T>) {
  const listed = trades.filter((t) => !t.open).length;
  const omitted = (closed ?? listed) - listed;
  const rows = trades.map((t, i) => ({ t, number: omitted + i + 1 })).reverse();
  return (
    <Section title={title} extra={omitted > 0 && <span class="unit">the latest {group(String(listed))} of {group(String(closed))}</span>}>
      <Table
        caption={`${title}, latest first`}
        rows={rows}
        id={(r) => r.number}
        empty="Nothing was bought."
        page={10}
        mark={({ t }) => (!pick ? "" : t === selected ? "pickable picked" : "pickable")}
        columns={[
          {
            head: "No.",
            main: true,
            cell: ({ t, number }) => (pick ? <button type="button" class="link" aria-label={`Show trade ${number}`} onClick={() => pick(t)}>{number}</button> : number),
            sort: (r) => r.number,
          },
          { head: "Entry", cell: ({ t }) => <time>{moment(t.entry_time)}</time>, sort: ({ t }) => t.entry_time },
          { head: "Bought at", end: true, cell: ({ t }) => digits(t.entry_price) },
          { head: "Sold at", end: true, cell: ({ t }) => (t.open ? "–" : digits(t.exit_price)) },
          { head: "Duration", end: true, cell: ({ t }) => (t.open ? "–" : span(t.duration_us / 1_000_000)), sort: ({ t }) => t.duration_us },
          { head: "Closed by", cell: ({ t }) => closedBy(t), sort: ({ t }) => closedBy(t) },
          {
            head: "Profit",
            end: true,
            cell: ({ t }) => <span><Gain amount={t.profit} asset="" /> <span class="unit">{share(t.profit_share)}</span></span>,
            sort: ({ t }) => Number(t.profit),
          },
        ]}
      />
    </Section>
  );
}

export function TradeDetails({ trade: t, close }: { trade: Trade; close: () => void }) {
  const stop = t.stops?.at(-1);
  return (
    <div class="trade" role="group" aria-label="The chosen trade">
      <div>
        <h3><Side side="BUY" /> at {digits(t.entry_price)} <time class="unit">{moment(t.entry_time)}</time></h3>
        {t.entry && <Known decision={t.entry} />}
      </div>
      <div>
        <h3>{t.open ? "Still open" : <><Side side="SELL" /> at {digits(t.exit_price)} <time class="unit">{moment(t.exit_time)}</time></>}</h3>
        {t.exit ? <Known decision={t.exit} /> : !t.open && <p>Sold by the exit “{closedBy(t)}”, not by a decision.</p>}
        {stop && !t.exit && <p>The stop was at {digits(stop.price)}.</p>}
      </div>
      <p class="trade-end">
        <span>Profit <Gain amount={t.profit} asset="" /> <span class="unit">{share(t.profit_share)} of {digits(t.cost)}</span></span>
        <Button small label="Close the trade's details" onClick={close}>Close</Button>
      </p>
    </div>
  );
}

/** What the strategy knew when it decided. */
function Known({ decision: d }: { decision: NonNullable<Trade["entry"]> }) {
  const c = d.candle;
  return (
    <dl class="known">
      <dt>Decided</dt>
      <dd>{moment(d.time_us)} at {digits(d.price)}</dd>
      {c && (
        <>
          <dt>Candle</dt>
          <dd>{moment(c.start_us)}, {lengthName(c.minutes)}</dd>
          <dt>Open, close</dt>
          <dd>{digits(c.open)}, {digits(c.close)}</dd>
          <dt>Low, high</dt>
          <dd>{digits(c.low)}, {digits(c.high)}</dd>
        </>
      )}
      {d.values.flatMap((v) => [<dt>{v.name}</dt>, <dd><b>{v.results.map(digits).join(", ")}</b></dd>])}
      {d.printed?.flatMap((line) => [<dt>Printed</dt>, <dd>{line}</dd>])}
    </dl>
  );
}
