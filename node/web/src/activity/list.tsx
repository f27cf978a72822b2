// The list of what has happened, for the overview and for the view Activity.

import { computed } from "@preact/signals";
import { Fragment } from "preact";
import * as api from "../api";
import type { AuditEntry, PositionFill } from "../api.gen";
import { multiply } from "../decimal";
import { count, date, day, fixed, minute, moment, quantity, termsOf } from "../format";
import { exitNames } from "../orders";
import { rates } from "../overview/data";
import { polled } from "../polled";
import { decimalsOf, shortName } from "../prices";
import { symbolPath } from "../route";
import { clustered, currency, events } from "../store";
import { Gain, Icon, Loading } from "../ui";
import { type Entry, entriesOf, type Happening } from "./entries";

const fills = polled(() => api.positionFills(200));
export const trading = polled(() => api.tradingEvents(500));

/** The latest fills and events, newest first; null until the first are known. */
export const activity = computed(() =>
  fills.value || events.value.length > 0 ? entriesOf(fills.value ?? [], events.value, trading.value ?? []) : null,
);

/** Returns the name of a kind of entries, for the choice above a list. */
export const kindName = (kind: Entry["kind"] | "all") =>
  ({ all: "All", orders: "Orders", changes: "Changes", cluster: clustered.value ? "Cluster" : "Events" })[kind];

interface ListProps {
  entries: Entry[] | null;
  label: string;
  /** What to say if there are no entries. */
  empty: string;
  /** Adds quantities and strategies to fills, and wraps long rows. */
  detailed?: boolean;
}

/** Lists entries, with the date above those of earlier days. It scrolls in its panel. */
export function ActivityList({ entries, label, empty, detailed = false }: ListProps) {
  if (!entries) return <Loading />;
  if (entries.length === 0) return <p class="empty dim">{empty}</p>;
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the arrow keys scroll it
    <ol class={detailed ? "feed detailed scroll" : "feed scroll"} tabIndex={0} aria-label={label}>
      {entries.map((e, i) => (
        <Fragment key={e.key}>
          {day(e.time_us) !== day(entries[i - 1]?.time_us ?? Date.now() * 1000) && (
            <li class="day">{date(e.time_us)}</li>
          )}
          <li>
            <time title={moment(e.time_us)}>{minute(e.time_us)}</time>
            {e.kind === "orders" && <Filled fill={e.fill} detailed={detailed} />}
            {e.kind === "changes" && <Changed {...e.change} />}
            {e.kind === "cluster" && <Happened {...e} />}
          </li>
        </Fragment>
      ))}
    </ol>
  );
}

function Changed({ action, by, lines, description = lines }: AuditEntry) {
  return (
    <>
      <Icon name={action === "halt" ? "halt" : "list"} class={action === "halt" ? "danger" : "accent"} />
      <p>
        <b>{action.charAt(0).toUpperCase() + action.slice(1)}</b> by {by}
        {description.map((line) => (
          <span key={line} class="changed">
            {line}
          </span>
        ))}
      </p>
    </>
  );
}

function Filled({ fill: f, detailed }: { fill: PositionFill; detailed: boolean }) {
  const buys = f.side === "BUY";
  return (
    <>
      <i class={buys ? "mark" : "mark sell"} />
      <p title={`${quantity(f.quantity)} ${f.base_asset ?? ""}, ${f.book} #${f.position}`}>
        <a class="subject" href={symbolPath(f.symbol)}>
          <b>
            {f.short ? (buys ? "Covered" : "Shorted") : buys ? "Bought" : "Sold"}{" "}
            {detailed && `${quantity(f.quantity)} `}
            {shortName(f.symbol)}
          </b>
        </a>{" "}
        at <FillPrice fill={f} />
        {detailed && f.leverage && <span class="dim"> · {termsOf(f)}</span>}
        {f.exit && <span class="dim"> · {exitNames[f.exit]}</span>}
        {detailed && f.profit !== undefined && <span class="dim"> · {f.book}</span>}
      </p>
      {f.profit === undefined ? (
        <span class="dim">{f.book}</span>
      ) : (
        <Earned profit={f.profit} asset={f.quote_asset ?? ""} />
      )}
    </>
  );
}

/** A profit in the currency of the total, or else in its own asset. */
function Earned({ profit, asset }: { profit: string; asset: string }) {
  const rate = asset === currency.value ? "1" : rates.value?.[asset];
  return rate ? (
    <Gain amount={multiply(profit, rate)} asset={currency.value} />
  ) : (
    <Gain amount={profit} asset={asset} unit />
  );
}

/** The only part of a row that depends on the status, which changes every second. */
function FillPrice({ fill }: { fill: PositionFill }) {
  return <span class="num">{fixed(Number(fill.price), decimalsOf(fill.symbol, fill.price))}</span>;
}

const marks = {
  move: () => <Icon name="move" class="accent" />,
  info: () => <Icon name="info" class="dim" />,
  up: () => <i class="dot" />,
  failed: () => <i class="dot failed" />,
  left: () => <i class="dot off" />,
  finishing: () => <i class="dot half" />,
  halt: () => <Icon name="halt" class="danger" />,
};

function Happened({ mark, lead, symbols, book, rest }: Happening) {
  const [first] = symbols;
  const subject =
    symbols.length > 1
      ? count(symbols.length, "symbol")
      : first && (
          <a class="subject" href={symbolPath(first)}>
            {shortName(first)}
          </a>
        );
  return (
    <>
      {marks[mark]()}
      <p title={[lead, symbols.join(", "), book, rest].filter(Boolean).join(" ")}>
        {book ? (
          <b>
            {symbols.length > 1 ? (
              `${book} on ${subject}`
            ) : (
              <>
                {subject} {book}
              </>
            )}
          </b>
        ) : (
          <>
            <b>{lead}</b> {subject}
            {first && rest && ":"}
          </>
        )}{" "}
        {rest}
      </p>
    </>
  );
}
