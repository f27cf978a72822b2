// The search for settings: what to vary, the progress, and the result.

import { useEffect, useState } from "preact/hooks";
import { call, data } from "../api";
import { group } from "../decimal";
import { exits, type Draft, type Field } from "../draft";
import { Button, Section } from "../ui";
import { defaultRange, maxSteps, valuesOf, type Range } from "./searchplan";
import { Outcome } from "./searchresult";
import type { BacktestRequest, Param, Search as Job, SearchRequest } from "../api.gen";
import "./search.css";

interface Props {
  /** The backtest whose settings are varied, as for a preview. */
  request: BacktestRequest;
  /** The parameters of its strategy. */
  params: Param[];
  /** The present settings. */
  draft: Draft;
  /** Called with the settings that the user has chosen from the result. */
  apply: (draft: Draft) => void;
}

const objectives = { profit: "profit", drawdown_adjusted: "profit for its drawdown", sharpe: "Sharpe ratio", sortino: "Sortino ratio", calmar: "Calmar ratio" };

const path = (id: string) => `/searches/${encodeURIComponent(id)}`;

/** The state of the panels, by strategy and name. It keeps a search while the user views the backtest of its settings. */
const kept = new Map<string, unknown>();

/** Like useState, with a value that outlives the component. */
function useKept<T>(key: string, initial: T): [T, (value: T) => void] {
  const [, render] = useState({});
  const set = (value: T) => {
    kept.set(key, value);
    render({});
  };
  return [kept.has(key) ? (kept.get(key) as T) : initial, set];
}

export function Search({ request, params, draft, apply }: Props) {
  const fields: Field[] = [...params, ...exits.filter((f) => f.unit === "fraction")];
  const isParam = (name: string) => params.some((p) => p.name === name);
  const present = (name: string) => (isParam(name) ? draft.params : draft.common)[name] ?? "";
  // Both have only what the user has changed, so the rest follows the script and the sliders.
  const [ticked, setTicked] = useKept<Record<string, boolean>>(`${draft.book} ticked`, {});
  const [ranges, setRanges] = useKept<Record<string, Range>>(`${draft.book} ranges`, {});
  const [objective, setObjective] = useKept("objective", "profit");
  const [trials, setTrials] = useKept("trials", "200");
  const { job, error, start, cancel } = useSearch();
  const [searched, setSearched] = useKept("searched", "");

  const usual = params.filter((p) => p.unit !== "minutes" && p.unit !== "price" && p.low !== p.high).slice(0, 2);
  const rows = fields.map((field) => {
    const range = ranges[field.name] ?? defaultRange(field, present(field.name));
    return { field, range, on: ticked[field.name] ?? usual.some((p) => p === field), values: valuesOf(field, range) };
  });
  const chosen = rows.filter((r) => r.on);
  const faults = chosen.flatMap((r) => (typeof r.values === "string" ? [r.values] : []));
  const combinations = chosen.reduce((n, r) => n * r.values.length, 1);
  const subject = JSON.stringify({ ...request, settings: draft.strategy });
  const submit = (e: Event) => {
    e.preventDefault();
    setRanges({ ...ranges, ...Object.fromEntries(chosen.map((r) => [r.field.name, r.range])) }); // they stay when settings are applied
    setSearched(subject);
    start({ ...request, objective, trials: Number(trials), vary: chosen.map((r) => `${r.field.name}=${(r.values as string[]).join(",")}`) });
  };
  const use = (values: Record<string, string>) => {
    const next = { ...draft, params: { ...draft.params }, common: { ...draft.common } };
    for (const [name, value] of Object.entries(values)) {
      if (fields.some((f) => f.name === name)) (isParam(name) ? next.params : next.common)[name] = value;
    }
    apply(next);
  };
  const running = job?.state === "running";
  return (
    <Section title="Search for settings">
      <form class="search" onSubmit={submit}>
        {rows.map(({ field, range, on }) => (
          <RangeRow
            key={field.name} field={field} range={range} on={on}
            tick={(value) => setTicked({ ...ticked, [field.name]: value })} set={(r) => setRanges({ ...ranges, [field.name]: r })}
          />
        ))}
        <div class="pair">
          <label class="field">
            <span>Rank by</span>
            <select value={objective} onChange={(e) => setObjective(e.currentTarget.value)}>
              {Object.entries(objectives).map(([value, name]) => <option key={value} value={value}>{name}</option>)}
            </select>
          </label>
          <label class="field">
            <span>Trials at most</span>
            <input type="number" required min={1} max={5000} value={trials} onInput={(e) => setTrials(e.currentTarget.value)} />
          </label>
        </div>
        {faults.map((fault) => <p key={fault} class="error">{fault}</p>)}
        {running ? (
          <div class="tools">
            <progress max={job.trials || 1} {...(job.trials > 0 && { value: job.done })} aria-label="Progress of the search" />
            <span>{job.symbol}: {job.trials > 0 ? `${job.done} of ${job.trials} trials` : "reading the history"}</span>
            <Button need="trade" label="Cancel the search" onClick={cancel}>Cancel</Button>
          </div>
        ) : (
          <div class="tools">
            <Button submit kind="primary" need="trade" disabled={chosen.length === 0 || faults.length > 0}>Search</Button>
            {faults.length === 0 && <span class="unit">{plan(chosen.length, combinations, Number(trials))}</span>}
          </div>
        )}
        {(error || job?.error) && <p class="error" role="alert">{error || job?.error}</p>}
      </form>
      {job?.result && searched !== subject && <p class="note">This search was not started with the present script, symbol and period.</p>}
      {job?.result && <Outcome key={job.id} result={job.result} fields={fields} present={present} use={use} />}
    </Section>
  );
}

function plan(settings: number, combinations: number, trials: number): string {
  if (settings === 0) return "Choose the settings to vary.";
  const all = `${group(BigInt(combinations).toString())} combinations`;
  return combinations <= trials ? `It tries all ${all}.` : `It tries ${trials} of ${all}, and prefers those near good ones.`;
}

function RangeRow({ field: f, range, on, tick, set }: { field: Field; range: Range; on: boolean; tick: (on: boolean) => void; set: (r: Range) => void }) {
  const input = (part: keyof Range, name: string) => (
    <label>
      <span class="unseen">{f.name} </span>{name}
      <input
        {...(part === "steps" ? { type: "number", min: 2, max: maxSteps } : { inputMode: "decimal" })} autoComplete="off"
        value={range[part]} onInput={(e) => set({ ...range, [part]: e.currentTarget.value.trim() })}
      />
    </label>
  );
  return (
    <div class="search-range">
      <label class="check" title={f.help}>
        <input type="checkbox" checked={on} onChange={(e) => tick(e.currentTarget.checked)} />
        <span><span class="unseen">Vary </span>{f.name}</span>
      </label>
      {on && (f.unit === "minutes" ? <span class="unit">all lengths of candles</span> : <>{input("low", "from")}{input("high", "to")}{input("steps", "steps")}</>)}
    </div>
  );
}

/** Follows the search that the user starts, or the one that the node runs when the page opens. */
function useSearch() {
  const [job, setJob] = useKept<Job | null>("job", null);
  const [error, setError] = useState("");
  useEffect(() => {
    call<Job[]>("GET", "/searches").then(
      (a) => a.data[0]?.state === "running" && setJob(a.data[0]),
      () => {}, // starting one shows the problem
    );
  }, []);
  useEffect(() => {
    if (job?.state !== "running") return;
    let current = true;
    const timer = setTimeout(() => {
      call<Job>("GET", path(job.id)).then(data).then(
        (now) => current && (setJob(now), setError("")),
        (e: Error & { status?: number }) => current && (setJob(e.status === 404 ? null : { ...job }), setError(e.message)),
      );
    }, 300);
    return () => {
      current = false;
      clearTimeout(timer);
    };
  }, [job]);
  const fail = (e: Error) => setError(e.message);
  const start = (request: SearchRequest) => {
    setError("");
    call<Job>("POST", "/searches", request).then((a) => setJob(a.data), fail);
  };
  const cancel = () => {
    setJob(null);
    setError("");
    call("DELETE", path(job!.id)).catch((e: Error) => (setJob(job), fail(e)));
  };
  return { job, error, start, cancel };
}
