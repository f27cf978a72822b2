// The views of backtests on the node's stored trades: the list, the form for a new one, and a report.

import { useEffect, useState } from "preact/hooks";
import * as api from "./api";
import { group, round, trim } from "./decimal";
import { differences } from "./compare";
import { draftOf, faultsOf, settingsOf, type Draft } from "./draft";
import { count, moment, percent, price, quantity, span } from "./format";
import { backtestPath } from "./route";
import { BookFields } from "./settings";
import { status } from "./store";
import { Badge, Button, DialogForm, Figure, Gain, Money, Section, Table, confirm, openDialog } from "./ui";
import { parseWallTime, wallTime, zone } from "./zone";
import type { Backtest, BacktestResult, BacktestSummary, Book, ClosedPosition, Coverage, Strategy } from "./api.gen";

/** Loads the backtests periodically, more often while one is waiting or running. reload loads them now. */
function useBacktests(): { list: Backtest[] | null; error: string; reload: () => void } {
  const [list, setList] = useState<Backtest[] | null>(null);
  const [error, setError] = useState("");
  const [loads, setLoads] = useState(0);
  useEffect(() => {
    let current = true;
    api.backtests().then(
      (l) => {
        if (!current) return;
        setList(l);
        setError("");
      },
      (e: Error) => current && setError(e.message),
    );
    return () => {
      current = false;
    };
  }, [loads]);
  const busy = (list ?? []).some((b) => b.state !== "done" && b.state !== "failed");
  useEffect(() => {
    const timer = setTimeout(() => setLoads(loads + 1), busy ? 700 : 15_000);
    return () => clearTimeout(timer);
  }, [loads, busy]);
  return { list, error, reload: () => setLoads(loads + 1) };
}

const states: Record<Backtest["state"], "good" | "bad" | "busy" | "plain"> = {
  done: "good",
  failed: "bad",
  running: "busy",
  waiting: "plain",
};

function StateBadge({ backtest: b }: { backtest: Backtest }) {
  return (
    <>
      <Badge tone={states[b.state] ?? "plain"}>{b.state}</Badge>
      {b.state === "running" && (
        <progress value={b.progress} max={1} aria-label={`Progress of the backtest of ${b.symbol}`}>
          {Math.round(b.progress * 100)} %
        </progress>
      )}
    </>
  );
}

const percents = (text: string) => `${group(trim(round(text, 2)))}\u00a0%`;

export function BacktestsView() {
  const { list, error, reload } = useBacktests();
  const [chosen, setChosen] = useState<ReadonlySet<string>>(new Set());
  const choose = (id: string, on: boolean) => {
    const next = new Set(chosen);
    if (on) next.add(id);
    else next.delete(id);
    setChosen(next);
  };
  const compared = (list ?? []).filter((b) => chosen.has(b.id));
  return (
    <>
      <div class="head">
        <h1>Backtests</h1>
        <div class="buttons">
          <Button kind="primary" need="trade" onClick={() => openDialog(() => <NewForm done={reload} />)}>
            New backtest
          </Button>
        </div>
      </div>
      {error !== "" && <p class="error" role="alert">{error}</p>}
      <Section title="On the trades that this node has stored">
        <Table<Backtest>
          caption="Backtests, latest first"
          rows={list ?? []}
          id={(b) => b.id}
          empty={list === null ? "Loading …" : "No backtests yet."}
          columns={[
            { head: "Symbol", main: true, cell: (b) => (b.state === "done" ? <a href={backtestPath(b.id)}>{b.symbol}</a> : b.symbol) },
            { head: "Strategy", cell: (b) => b.settings.strategy },
            { head: "Period", cell: (b) => <Period backtest={b} /> },
            { head: "State", cell: (b) => <StateBadge backtest={b} /> },
            { head: "Cycles", end: true, cell: (b) => b.summary?.cycles ?? "–" },
            { head: "Profit", end: true, cell: (b) => <Outcome backtest={b} /> },
            { head: "Started", wide: true, cell: (b) => moment(b.created_us) },
            {
              head: "Compare",
              cell: (b) =>
                b.summary && (
                  <input
                    type="checkbox"
                    aria-label={`Compare the backtest of ${b.symbol} with ${b.settings.strategy}, started ${moment(b.created_us)}`}
                    checked={chosen.has(b.id)}
                    onChange={(e) => choose(b.id, e.currentTarget.checked)}
                  />
                ),
            },
            {
              head: "",
              end: true,
              cell: (b) => (
                <Button small need="trade" label={`Delete the backtest of ${b.symbol}`} onClick={() => remove(b, reload)}>
                  Delete
                </Button>
              ),
            },
          ]}
        />
      </Section>
      {compared.length > 1 && <Comparison backtests={compared} />}
      {(list ?? []).filter((b) => b.error).map((b) => (
        <p class="error" key={b.id}>
          {b.symbol}: {b.error}
        </p>
      ))}
    </>
  );
}

/** Finished backtests side by side, with the settings in which they differ. */
function Comparison({ backtests }: { backtests: Backtest[] }) {
  const different = differences(backtests.map((b) => b.settings));
  const rows = backtests.map((b, i) => ({ b, s: b.summary!, settings: different[i]!.join(", ") }));
  return (
    <Section title="Comparison">
      <Table
        caption="The chosen backtests side by side"
        rows={rows}
        id={({ b }) => b.id}
        empty=""
        columns={[
          { head: "Backtest", main: true, cell: ({ b }) => <a href={backtestPath(b.id)}>{`${b.symbol} ${b.settings.strategy}`}</a> },
          { head: "Period", cell: ({ b }) => <Period backtest={b} /> },
          { head: "Different settings", cell: ({ settings }) => settings || "none" },
          { head: "Profit", end: true, cell: ({ s }) => percents(s.profit_percent) },
          { head: "Buy and hold", end: true, cell: ({ s }) => percents(s.buy_and_hold_percent) },
          { head: "Largest drawdown", end: true, cell: ({ s }) => percents(s.max_drawdown_percent) },
          { head: "Sharpe ratio", end: true, cell: ({ s }) => (s.sharpe ? round(s.sharpe, 2) : "–") },
          { head: "Cycles", end: true, cell: ({ s }) => `${s.cycles}, ${s.won} won` },
          { head: "Profit of a cycle", end: true, cell: ({ s }) => (s.expectancy ? <Gain amount={s.expectancy} asset="" /> : "–") },
        ]}
      />
    </Section>
  );
}

function Period({ backtest: b }: { backtest: Backtest }) {
  const coverage = b.summary?.coverage;
  return (
    <>
      {!b.from_us || !b.to_us ? (
        "all stored trades"
      ) : (
        <>
          {moment(b.from_us)} <span class="unit">for {span((b.to_us - b.from_us) / 1_000_000)}</span>
        </>
      )}{" "}
      {coverage && coverage.gaps > 0 && <Badge tone="warn">{covered(coverage)} covered</Badge>}
    </>
  );
}

/** Formats the part of the period that has trades. It is cut after two places, so that it is never rounded up to 100 %. */
const covered = (c: Coverage) => percent(c.share.slice(0, "0.9999".length));

/** Says which trades a backtest had to do without, if any. */
function Gaps({ coverage: c }: { coverage: Coverage }) {
  if (!c.longest_gap) return null;
  return (
    <p>
      This node has trades for {covered(c)} of the period. {c.gaps > 1 ? `The longest of ${count(c.gaps, "gap")}` : "The gap"} is from{" "}
      {moment(c.longest_gap.from)} to {moment(c.longest_gap.to)}.
    </p>
  );
}

/** The closed positions of a backtest, latest first. If there were more cycles, the node has kept only these. */
function Positions({ positions, cycles }: { positions: ClosedPosition[]; cycles: number }) {
  const rows = positions.map((p, i) => ({ ...p, number: cycles - positions.length + i + 1 })).reverse();
  return (
    <Section title="Closed positions" extra={positions.length < cycles && <span class="unit">the latest {positions.length} of {group(String(cycles))}</span>}>
      <Table
        caption="Closed positions, latest first"
        rows={rows}
        id={(p) => p.number}
        empty="No position was closed."
        page={10}
        columns={[
          { head: "No.", main: true, cell: (p) => p.number, sort: (p) => p.number },
          { head: "Entry", cell: (p) => moment(p.entry_time), sort: (p) => p.entry_time },
          { head: "Entry price", cell: (p) => price(p.entry_price, 0) },
          { head: "Exit", cell: (p) => moment(p.exit_time), sort: (p) => p.exit_time },
          { head: "Exit price", cell: (p) => price(p.exit_price, 0) },
          { head: "Closed by", cell: (p) => p.reason.replaceAll("_", " "), sort: (p) => p.reason },
          { head: "Duration", end: true, cell: (p) => span(p.duration_us / 1_000_000), sort: (p) => p.duration_us },
          { head: "Quantity", end: true, wide: true, cell: (p) => quantity(p.quantity) },
          {
            head: "Profit",
            end: true,
            cell: (p) => (
              <span>
                <Gain amount={p.profit} asset="" /> <span class="unit">{percent(round(p.profit_share, 4))}</span>
              </span>
            ),
            sort: (p) => Number(p.profit),
          },
        ]}
      />
    </Section>
  );
}

function Outcome({ backtest: b }: { backtest: Backtest }) {
  if (!b.summary) return <>–</>;
  return (
    <>
      <Gain amount={b.summary.profit} asset="" /> <span class="unit">{percents(b.summary.profit_percent)}</span>
    </>
  );
}

function remove(b: Backtest, done: () => void): void {
  confirm({
    title: `Delete the backtest of ${b.symbol}?`,
    text: b.state === "done" ? "This also deletes its report." : "This stops it.",
    action: "Delete",
    danger: true,
    run: async () => {
      await api.removeBacktest(b.id);
      done();
      return `The backtest of ${b.symbol} is deleted`;
    },
  });
}

const minute = (ms: number) => wallTime(ms).slice(0, 16);

function NewForm({ done }: { done: () => void }) {
  const symbols = (status.value?.symbols ?? []).map((s) => s.symbol);
  const [symbol, setSymbol] = useState(symbols[0] ?? "");
  const [from, setFrom] = useState(() => minute(Date.now() - 86_400_000));
  const [to, setTo] = useState(() => minute(Date.now()));
  const [holes, setHoles] = useState(false);
  const [strategies, setStrategies] = useState<Strategy[]>([]);
  const [books, setBooks] = useState<Book[]>([]);
  const [draft, setDraft] = useState<Draft | null>(null);
  const strategyOf = (name: string) => strategies.find((s) => s.name === name)!;
  useEffect(() => {
    let current = true;
    setDraft(null);
    if (symbol !== "") {
      Promise.all([api.setting(symbol), api.strategies()]).then(
        ([{ books }, all]) => {
          if (!current) return;
          setStrategies(all);
          setBooks(books);
          setDraft(draftOf(all.find((s) => s.name === (books[0]?.strategy ?? "naive")) ?? all[0]!, books[0]));
        },
        () => undefined, // the symbol is incomplete or unknown
      );
    }
    return () => {
      current = false;
    };
  }, [symbol]);
  const faults = draft ? faultsOf(strategyOf(draft.strategy), draft) : [];
  return (
    <DialogForm
      title="New backtest"
      action="Run"
      ready={draft !== null && faults.length === 0}
      run={async () => {
        const micros = (text: string) => (text === "" ? 0 : parseWallTime(text) * 1000);
        await api.startBacktest({
          symbol,
          from_us: micros(from),
          to_us: micros(to),
          book: draft!.book,
          settings: settingsOf(draft!),
          allow_holes: holes,
        });
        done();
        return `The backtest of ${symbol} has started`;
      }}
    >
      <p>This tests a strategy on the past trades that this node has stored. Times are in {zone}.</p>
      <label class="field">
        <span>Symbol</span>
        <input list="backtest-symbols" required autoComplete="off" value={symbol} onInput={(e) => setSymbol(e.currentTarget.value.trim().toUpperCase())} />
        <datalist id="backtest-symbols">
          {symbols.map((s) => (
            <option key={s} value={s} />
          ))}
        </datalist>
      </label>
      <div class="pair">
        <label class="field">
          <span>From</span>
          <input type="datetime-local" value={from} onInput={(e) => setFrom(e.currentTarget.value)} />
        </label>
        <label class="field">
          <span>Until</span>
          <input type="datetime-local" value={to} onInput={(e) => setTo(e.currentTarget.value)} />
        </label>
      </div>
      {draft && books.length > 0 && (
        <div class="buttons start">
          {books.map((b) => (
            <Button small key={b.book} onClick={() => setDraft(draftOf(strategyOf(b.strategy), b))}>
              Use the settings of {b.book}
            </Button>
          ))}
        </div>
      )}
      {draft && <BookFields strategies={strategies} draft={draft} set={setDraft} fixed={false} />}
      {faults.map((f) => <p class="error" key={f}>{f}</p>)}
      <label class="check">
        <input type="checkbox" checked={holes} onChange={(e) => setHoles(e.currentTarget.checked)} />
        <span>Run even if trades are missing</span>
      </label>
    </DialogForm>
  );
}

function Summary({ summary: s }: { summary: BacktestSummary }) {
  return (
    <dl class="figures">
      <Figure name="Profit">
        <Gain amount={s.profit} asset="" /> <span class="unit">{percents(s.profit_percent)}</span>
      </Figure>
      <Figure name="Buy and hold">{percents(s.buy_and_hold_percent)}</Figure>
      <Figure name="Cycles">
        {s.cycles} <span class="unit">{s.won} won</span>
      </Figure>
      <Figure name="Fees">
        <Money amount={s.fees} asset="" />
      </Figure>
      <Figure name="Largest drawdown">
        <Money amount={s.max_drawdown} asset="" /> <span class="unit">{percents(s.max_drawdown_percent)}</span>
      </Figure>
      <Figure name="Trades">
        {group(String(s.trades))} {s.missing_trades > 0 && <span class="unit">{s.missing_trades} missing</span>}
      </Figure>
    </dl>
  );
}

/** One backtest: its figures and its report. */
export function BacktestView({ id }: { id: string }) {
  const [b, setB] = useState<BacktestResult | null>(null);
  const [error, setError] = useState("");
  useEffect(() => {
    let current = true;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const ask = () =>
      api.backtest(id).then(
        (b) => {
          if (!current) return;
          setB(b);
          if (b.state === "running" || b.state === "waiting") timer = setTimeout(ask, 700);
        },
        (e: Error) => current && setError(e.message),
      );
    void ask();
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [id]);
  if (error !== "") {
    return (
      <>
        <h1>Backtest</h1>
        <p class="error" role="alert">{error}</p>
        <p><a href="#/backtests">All backtests</a></p>
      </>
    );
  }
  if (!b) return <p class="empty">Loading …</p>;
  return (
    <>
      <div class="head">
        <div>
          <h1>Backtest of {b.symbol}</h1>
          <p class="facts-line">
            <StateBadge backtest={b} /> {b.settings.strategy} <Period backtest={b} />
          </p>
        </div>
        <div class="buttons">
          {b.state === "done" && (
            <a class="button" href={api.reportPath(id)} target="_blank" rel="noreferrer">
              Report in a window
            </a>
          )}
          <a class="button" href="#/backtests">All backtests</a>
        </div>
      </div>
      {b.error && <p class="error" role="alert">{b.error}</p>}
      {b.summary?.coverage && <Gaps coverage={b.summary.coverage} />}
      {b.summary && <Summary summary={b.summary} />}
      {b.result?.positions && <Positions positions={b.result.positions} cycles={b.result.cycles} />}
      {b.state === "done" && (
        // The report is a separate page. The sandbox prevents it from calling the API.
        <iframe class="report" sandbox="allow-scripts" src={api.reportPath(id)} title={`Report of the backtest of ${b.symbol}`} />
      )}
    </>
  );
}
