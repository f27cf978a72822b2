// The table of strategies. A basket is one row, which unfolds to its members.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import type { BasketMember } from "../api.gen";
import { basketItems } from "../basketactions";
import { startBasket } from "../basketsettings";
import { budgetText } from "../budget";
import { add, multiply, sign } from "../decimal";
import { tradingError } from "../failures";
import { money, price, rough, share } from "../format";
import { memberState } from "../memberstates";
import { hasWeights, kindOf, titleOf } from "../portfolio/draft";
import { startPortfolio } from "../portfolio/form";
import { decimalsOf, pauseOf, priceOf, profits, statuses, tickers } from "../prices";
import { resultsPath } from "../route";
import { strategyItems } from "../start/actions";
import { startStrategy } from "../start/open";
import { clustered, currency, moves, status } from "../store";
import { moveText } from "../takeover";
import {
  Button,
  Change,
  type Column,
  Empty,
  Gain,
  Icon,
  Loading,
  Menu,
  Meter,
  Nothing,
  Protected,
  Search,
  Section,
  Spark,
  State,
  SymbolName,
  stateName,
  Table,
} from "../ui";
import { showBalances } from "./balances";
import { showMembers } from "./basket";
import { baskets, heldPositions, rates } from "./data";
import { type BasketRow, budgetOf, type Row, rowsOf, type StrategyRow, search } from "./rows";

/** A row as it is shown. A member below its basket has the basket's row. */
type Line = Row & { within?: BasketRow };

export function Strategies() {
  const [sought, setSought] = useState<string | null>(null);
  const [unfolded, setUnfolded] = useState<string[]>([]);
  const loaded = status.value && profits.value && baskets.value && heldPositions.value;
  const rows = loaded ? rowsOf(status.value!.symbols, profits.value!, baskets.value!, heldPositions.value!) : null;
  const unfold = (r: Row): Line[] =>
    "basket" in r && unfolded.includes(r.key) ? [r, ...r.members.map((m) => ({ ...m, within: r }))] : [r];
  const toggle = (key: string) =>
    setUnfolded(unfolded.includes(key) ? unfolded.filter((k) => k !== key) : [...unfolded, key]);
  const none = rows?.length === 0;
  const start = (
    <Button kind="primary" icon="plus" need="trade" label="Start a strategy" onClick={() => startStrategy()}>
      <span>
        Start<span class={none ? "" : "wide"}> a strategy</span>
      </span>
    </Button>
  );
  const tools = (
    <>
      {!none && <Filter text={sought} set={setSought} />}
      <Button kind="quiet" class="wide" need="trade" onClick={showBalances}>
        Use my coins
      </Button>
      <Button kind="quiet" class="wide" need="trade" onClick={() => startPortfolio()}>
        Start a portfolio
      </Button>
      <Button kind="quiet" class="wide" need="trade" onClick={() => startBasket()}>
        Start a basket
      </Button>
      {!none && start}
    </>
  );
  return (
    <Section title="Strategies" class="fixed strategies" count={rows?.length} extra={tools}>
      {!rows ? (
        <Loading />
      ) : none ? (
        <Empty title="Nothing trades yet">{start}</Empty>
      ) : (
        <Table<Line>
          caption="Strategies"
          rows={sought?.trim() ? search(rows, sought) : rows.flatMap(unfold)}
          id={(r) => r.key}
          mark={(r) => (r.within ? "within" : "")}
          empty="No matching strategies"
          columns={columns(unfolded, toggle)}
        />
      )}
    </Section>
  );
}

/** A button that turns into a field. text is null until then. On a phone it is there only for a long list. */
function Filter({ text, set }: { text: string | null; set: (text: string | null) => void }) {
  const place = useRef<HTMLSpanElement>(null);
  const open = text !== null;
  useLayoutEffect(() => {
    if (open) place.current?.querySelector("input")?.focus();
  }, [open]);
  return (
    <span class="row filter" ref={place}>
      {open ? (
        <Search label="Search the strategies" value={text} set={set} />
      ) : (
        <Button kind="quiet" icon="search" label="Search the strategies" onClick={() => set("")} />
      )}
    </span>
  );
}

const dayOf = (r: Row) => ("symbol" in r ? tickers.value.get(r.symbol)?.day : undefined);

/** Returns the change of a symbol's price in 24 hours, as a fraction. */
function changeOf(r: Row): number | undefined {
  const [day, last] = [dayOf(r), "symbol" in r ? priceOf(r.symbol) : undefined];
  return day && last ? Number(last) / Number(day.open) - 1 : undefined;
}

/** Returns the status of a row as that of a book. A basket that is stopping sells as planned, unless it was stopped at once. */
function statusOf(r: Row) {
  if ("basket" in r && r.basket.stopped_now) return r.basket.book.selling && r.sum.holding > 0 ? "stopping" : "off";
  return "basket" in r
    ? ({ on: "on", stopping: "shutdown", off: "off" } as const)[r.basket.status]
    : (r.book?.status ?? "off");
}

const standingOf = (r: Row) => ({
  status: statusOf(r),
  holding: r.sum.holding,
  pausedUntil: "symbol" in r ? pauseOf(r.symbol, r.name) : undefined,
});

const memberOf = (r: Line): BasketMember | undefined =>
  r.within?.basket.members.find((m) => "symbol" in r && m.symbol === r.symbol);

function columns(unfolded: string[], toggle: (key: string) => void): Column<Line>[] {
  // Members stay below their basket, since the sort is stable.
  const by = (value: (r: Row) => string | number) => (r: Line) => value(r.within ?? r);
  const converted = (r: Row, amount: string) => Number(amount) * Number(rates.value?.[r.quote] ?? 0);
  return [
    {
      head: "Symbol",
      main: true,
      cell: (r) => <Name row={r} open={unfolded.includes(r.key)} toggle={toggle} />,
      sort: by((r) => r.key),
    },
    {
      head: "Strategy",
      wide: true,
      cell: (r) => (
        <span class="soft name" title={r.name}>
          {r.name}
        </span>
      ),
      sort: by((r) => r.name),
    },
    { head: "Price", end: true, wide: true, cell: (r) => <Price row={r} /> },
    { head: "24 hours", class: "apart", cell: (r) => <Day row={r} />, sort: by((r) => changeOf(r) ?? 0) },
    {
      head: "Price and change",
      title: "Price",
      end: true,
      class: "narrow",
      cell: (r) => (
        <>
          <Price row={r} />
          <span class="share">{"symbol" in r && <Change fraction={changeOf(r)} />}</span>
        </>
      ),
    },
    {
      head: "State",
      wide: true,
      cell: (r) => <RowState row={r} />,
      sort: by((r) => stateName(standingOf(r))),
    },
    {
      head: "Stop",
      wide: true,
      cell: (r) => <Protected protection={r.protection} />,
      sort: by((r) => r.protection?.state ?? "~"),
    },
    {
      head: "Invested",
      end: true,
      wide: true,
      cell: (r) => <Invested row={r} />,
      sort: by((r) => converted(r, r.sum.invested)),
    },
    {
      head: "Profit",
      title: `Profit, ${currency.value}`,
      end: true,
      class: "edge",
      cell: (r) => <Earned row={r} />,
      sort: by((r) => converted(r, r.sum.profit)),
    },
    {
      head: "Node",
      absent: !clustered.value,
      wide: true,
      class: "roomy apart",
      cell: (r) => ("symbol" in r ? <Owner symbol={r.symbol} /> : <Nothing />),
    },
    { head: "", wide: true, cell: (r) => <Actions row={r} /> },
  ];
}

function Name({ row: r, open, toggle }: { row: Row; open: boolean; toggle: (key: string) => void }) {
  const exposed = r.protection?.state === "none" || r.protection?.state === "unprotected";
  return (
    <>
      {"basket" in r ? (
        <button type="button" class="sign fold" aria-expanded={open} onClick={() => toggle(r.key)}>
          <Icon name={open ? "down" : "right"} class="dim" />
          <b>
            {r.removed
              ? "Removed"
              : kindOf(r.basket) === "basket" && !r.basket.symbols
                ? `Top ${r.basket.top}`
                : titleOf(r.basket)}
          </b>{" "}
          <span class="unseen">{kindOf(r.basket) === "basket" ? `basket ${r.name}` : r.name}</span>
        </button>
      ) : (
        <SymbolName symbol={r.symbol} quote={r.quote} link />
      )}
      {exposed && (
        <span
          class={`narrow sign exposed ${r.protection?.state === "none" ? "warn" : "danger"}`}
          role="img"
          aria-label={r.protection?.state === "none" ? "No stop-loss" : "Unprotected"}
        >
          <Icon name={r.protection?.state === "none" ? "none" : "warn"} />
        </span>
      )}
      <small class="narrow dim name">
        {r.name} · {stateName(standingOf(r)).replace(/^./, (first) => first.toLowerCase())}
      </small>
    </>
  );
}

function Price({ row: r }: { row: Row }) {
  const last = "symbol" in r ? priceOf(r.symbol) : undefined;
  return "symbol" in r && last ? price(last, decimalsOf(r.symbol)) : <Nothing />;
}

function Day({ row: r }: { row: Row }) {
  if ("basket" in r) {
    if (r.removed) return <Nothing />;
    return (
      <button type="button" class="link" onClick={() => showMembers(r.name)}>
        {hasWeights(r.basket) ? "Weights" : `${r.basket.open} of ${r.basket.hold}`}
        <span class="wide">{hasWeights(r.basket) ? " and signals" : r.basket.on_signal ? " deals" : " positions"}</span>
      </button>
    );
  }
  const past = dayOf(r)?.sparkline.slice(0, -1);
  return (
    <span class="row">
      <Spark values={past ? [...past, Number(priceOf(r.symbol))] : []} />
      <span class="share day wide">
        <Change fraction={changeOf(r)} />
      </span>
    </span>
  );
}

function RowState({ row: r }: { row: Line }) {
  const member = memberOf(r);
  const of = "symbol" in r ? statuses.value.get(r.symbol) : undefined;
  const problem = ("symbol" in r && r.book?.reason) || of?.halted || tradingError(of, r.name);
  return (
    <span class="row">
      {member && member.state !== "open" && (member.state !== "ready" || member.signal) ? (
        <span class={member.state === "failed" ? "danger" : "dim"} title={member.reason}>
          {memberState(member)}
        </span>
      ) : (
        <State {...standingOf(r)} />
      )}
      {problem && (
        <span class="sign warn" role="img" aria-label={problem} title={problem}>
          <Icon name="warn" />
        </span>
      )}
    </span>
  );
}

/** What is invested, in the currency of the total, or else in its own asset. */
function Invested({ row: r }: { row: Row }) {
  const rate = rates.value?.[r.quote];
  const budget = add(budgetOf(r), r.sum.reinvested);
  const part = (amount: string) => (sign(budget) > 0 ? Number(amount) / Number(budget) : 0);
  const limit = sign(budget) > 0 ? ` of ${rough(budget, r.quote)}` : "";
  const changed = sign(r.sum.reinvested) === 0 ? "" : `; budget ${budgetText(budgetOf(r), budget, r.quote)}`;
  return (
    <span class="row" title={`${money(r.sum.invested, r.quote)}${limit} ${r.quote}${changed}`}>
      {sign(r.sum.invested) > 0 ? (
        <span class="num">
          {rate ? money(multiply(r.sum.invested, rate), currency.value) : money(r.sum.invested, r.quote)}
          {!rate && r.quote !== currency.value && <small class="dim"> {r.quote}</small>}
        </span>
      ) : (
        <Nothing />
      )}
      <Meter used={part(r.sum.invested)} pending={part(r.sum.buying)} />
    </span>
  );
}

/** The profit in the currency of the total, or else in its own asset. */
function Earned({ row: r }: { row: Row }) {
  const rate = rates.value?.[r.quote];
  return (
    <>
      {rate || r.quote === "" ? (
        <Gain amount={multiply(r.sum.profit, rate ?? "1")} asset={currency.value} />
      ) : (
        <Gain amount={r.sum.profit} asset={r.quote} unit />
      )}
      <span class="share num dim">{share(r.sum.profit, budgetOf(r), 1)}</span>
    </>
  );
}

function Owner({ symbol }: { symbol: string }) {
  const [node, move] = [statuses.value.get(symbol)?.node, moves.value.get(symbol)];
  if (!node) return <Nothing />;
  return (
    <span class={move ? "accent name" : "dim name"} title={move ? moveText(symbol, move) : node}>
      {node}
    </span>
  );
}

function Actions({ row: r }: { row: Row }) {
  const small = "button quiet square small";
  if (!("basket" in r)) return <StrategyMenu row={r} class={small} />;
  if (r.removed) return null;
  return (
    <Menu
      label={`Actions for ${kindOf(r.basket)} ${r.name}`}
      class={small}
      items={[
        resultsItem(r.name),
        hasWeights(r.basket)
          ? { name: "Weights", help: "Allocation, signals and webhook URL", run: () => showMembers(r.name) }
          : r.basket.on_signal
            ? { name: "Signals", help: "Pairs, signals and webhook URL", run: () => showMembers(r.name) }
            : { name: "Symbols", help: "Included and excluded symbols", run: () => showMembers(r.name) },
        ...basketItems(r.basket, r.sum.holding),
      ]}
    />
  );
}

function StrategyMenu({ row: r, class: classes }: { row: StrategyRow; class: string }) {
  const items = r.book
    ? strategyItems(r.symbol, r.book, r.sum.holding)
    : [{ name: "Start…", need: "trade" as const, run: () => startStrategy({ symbol: r.symbol, book: r.name }) }];
  return (
    <Menu
      label={`Actions for ${r.name} on ${r.symbol}`}
      class={classes}
      items={[resultsItem(r.name, r.symbol), ...items]}
    />
  );
}

const resultsItem = (book: string, symbol?: string) => ({
  name: "Results",
  run: () => location.assign(resultsPath(book, symbol)),
});
