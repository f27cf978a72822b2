// The view of a kept backtest.

import { Refusal } from "../api";
import { budget, exits, shown } from "../draft";
import { strategyPath } from "../route";
import { Button, Section, confirm } from "../ui";
import { useLoaded } from "./load";
import * as requests from "./requests";
import { ResultView } from "./result";
import { Period, State, ended, labelOf } from "./runs";
import { readDraft, writeDraft, writeSetup } from "./saved";
import type { BacktestChart, BacktestResult } from "../api.gen";

export type Run = BacktestResult & { chart: BacktestChart | null };

/** Returns a backtest with its chart. There is none before it is done, and none for those of earlier releases. */
export async function loadRun(id: string): Promise<Run> {
  const b = await requests.backtest(id);
  if (b.result?.settings?.params) b.settings.params = b.result.settings.params; // with the defaults, which the request may lack
  try {
    return { ...b, chart: b.state === "done" ? await requests.backtestChart(id) : null };
  } catch (e) {
    if (e instanceof Refusal && (e.status === 404 || e.status === 409)) return { ...b, chart: null };
    throw e;
  }
}

export function Missing({ title, error }: { title: string; error: string }) {
  if (!error) return <p class="empty">Loading …</p>;
  return (
    <>
      <h1>{title}</h1>
      <p class="error" role="alert">{error}</p>
      <p>Each node keeps its own backtests. See <a href="#/backtests">those of this node</a>.</p>
    </>
  );
}

export function RunView({ id }: { id: string }) {
  const { data: b, error } = useLoaded(id, () => loadRun(id), { again: (run) => (run && !ended(run) ? 500 : 0) });
  if (!b || error) return <Missing title="Backtest" error={error} />;
  const settings = [...Object.entries(b.settings.params ?? {}), ...commonOf(b).filter(([, text]) => /[1-9]/.test(text))];
  const text = (name: string, value: string) => shown(exits.find((f) => f.name === name) ?? budget, value);
  return (
    <>
      <div class="head">
        <div>
          <h1>{labelOf(b)}</h1>
          <p class="facts-line">Backtest{b.name && ` of ${b.settings.strategy} on ${b.symbol}`} <Period backtest={b} /> {b.state !== "done" && <State backtest={b} />}</p>
        </div>
        <div class="buttons">
          <a class="button" href="#/backtests">All backtests</a>
          {b.state === "done" && <a class="button" href={requests.reportPath(id)} target="_blank" rel="noreferrer">Report in a window</a>}
          <Button kind="primary" need="trade" onClick={() => reopen(b)}>Continue from here</Button>
        </div>
      </div>
      {b.error && <p class="error" role="alert">{b.error}</p>}
      {b.result && <ResultView result={b.result} chart={b.chart} />}
      <Section title={b.source ? "Settings and script" : "Settings"}>
        <dl class="facts">{settings.map(([name, value]) => <div key={name}><dt>{name.replaceAll("_", " ")}</dt><dd>{text(name, value)}</dd></div>)}</dl>
        {b.source && <pre class="code" tabIndex={0}>{b.source}</pre>}
      </Section>
      {b.state === "done" && !b.chart && (
        // The report is a separate page. The sandbox prevents it from calling the API.
        <iframe class="report" sandbox="allow-scripts" src={requests.reportPath(id)} title={`Report of the backtest of ${b.symbol}`} />
      )}
    </>
  );
}

const commonOf = ({ settings }: Run) => [budget, ...exits].map((f): [string, string] => [f.name, String(settings[f.name as keyof typeof settings] ?? f.default)]);

/** Opens the script, settings and period of a backtest on the bench. It asks before it replaces another draft. */
function reopen(b: Run): void {
  const id = b.settings.strategy;
  const run = async () => {
    // A version is opened without a draft, unless it has been removed.
    const stored = id.includes("@") && (await requests.strategy(id).catch(() => null))?.source === b.source;
    writeDraft(id, { ...(b.source && !stored && { source: b.source }), params: b.settings.params ?? {} });
    writeSetup({ symbol: b.symbol, from: b.from_us, to: b.to_us, data: b.candles ? "candles" : "trades", common: Object.fromEntries(commonOf(b)) });
    location.hash = strategyPath(id);
    return `The draft of ${id} is replaced`;
  };
  const { source } = readDraft(id);
  if (source === undefined || source === b.source) void run();
  else confirm({ title: `Replace your draft of ${id}?`, text: "It differs from the script of this backtest, and is only in this browser.", action: "Replace", danger: true, run });
}
