// The view of one strategy: its script and settings on one side, and what they lead to on the other.

import { signal } from "@preact/signals";
import { useEffect, useMemo } from "preact/hooks";
import { budget, exits, shown } from "../draft";
import { lazy } from "../lazy";
import { strategyPath } from "../route";
import { FieldInput } from "../start/fields";
import { may } from "../store";
import { Badge, Button, Choice, Section } from "../ui";
import { Actions } from "./actions";
import { versionOf, versions } from "./catalog";
import { History } from "./history";
import { Where } from "./list";
import { LiveTrading } from "./live";
import { useLoaded } from "./load";
import { MarketBar } from "./market";
import { Sliders } from "./params";
import * as requests from "./requests";
import { ResultView } from "./result";
import { KeptRuns } from "./runs";
import { Search } from "./search";
import { useTrial, type Subject, type Trial } from "./trial";

const Editor = lazy(() => import("./editor").then((m) => m.Editor));

const tabs = ["Result", "Search", "Backtests", "Live", "History"] as const;
type Tab = (typeof tabs)[number];

/** The open tab. It stays when another version opens. */
const tab = signal<{ name: string; tab: Tab } | null>(null);

export function Bench(subject: Subject) {
  const t = useTrial(subject);
  const open = tab.value?.name === t.name ? tab.value.tab : may("trade") ? "Result" : "Backtests";
  const show = (to: Tab) => void (tab.value = { name: t.name, tab: to });
  useEffect(() => {
    // The history takes files that are dropped onto the page.
    const enter = (e: DragEvent) => e.dataTransfer?.types.includes("Files") && show("History");
    document.addEventListener("dragenter", enter);
    return () => document.removeEventListener("dragenter", enter);
  }, []);
  return (
    <>
      <div class="head">
        <Title trial={t} />
        <Actions trial={t} kept={() => show("Backtests")} started={() => show("Live")} />
      </div>
      <div class={`bench${t.source === undefined || open === "Search" ? " narrow" : ""}`}>
        <div class="stack inputs">
          {t.source !== undefined && <Script trial={t} source={t.source} />}
          <Settings trial={t} />
        </div>
        <div class="stack">
          <MarketBar market={t.market} />
          <div class="tools">
            <Choice legend="Show" options={tabs} name={(name) => name} chosen={open} choose={show} />
            <span class="unit computing">{t.preview.busy ? "Computing …" : t.broken && "Script error"}</span>
            <Choice legend="Test on" options={["candles", "trades"] as const} name={(d) => d} chosen={t.market.data} choose={(data) => t.market.set({ data })} />
          </div>
          {open === "Result" && <Outcome trial={t} />}
          {open === "Search" && <Search request={t.request} params={t.strategy.params} draft={t.draft} apply={(d) => { t.apply(d); show("Result"); }} />}
          {open === "Backtests" && <KeptRuns />}
          {open === "Live" && <LiveTrading name={t.name} />}
          {open === "History" && <HistoryOf trial={t} />}
        </div>
      </div>
    </>
  );
}

function Title({ trial: t }: { trial: Trial }) {
  const all = versions(t.name);
  return (
    <div>
      <div class="tools">
        <h1>{t.name}</h1>
        {t.stored?.added_us && (
          <select class="version" aria-label="Version" value={t.stored.name} onChange={(e) => (location.hash = strategyPath(e.currentTarget.value))}>
            {all.map((s, i) => <option key={s.name} value={s.name}>version {versionOf(s.name)}{i === 0 && ", the latest"}</option>)}
          </select>
        )}
        {t.changed ? <Badge tone="warn">draft in this browser</Badge> : !t.stored?.added_us && <Badge>{t.stored ? "built in" : "example"}</Badge>}
        <Where name={t.name} />
      </div>
      <p class="facts-line">{t.strategy.summary || "\u00a0"}</p>
    </div>
  );
}

function Script({ trial: t, source }: { trial: Trial; source: string }) {
  const names = useLoaded("", requests.reference, { again: (data) => (data ? 0 : 5000) });
  const verdict = !t.runs || t.check.error ? null : t.check.busy ? <Badge>checking</Badge> : t.findings.length === 0 && <Badge tone="good">no findings</Badge>;
  return (
    <Section title="Script" extra={verdict}>
      <Editor source={source} onChange={may("trade") ? t.setSource : undefined} findings={t.findings} names={names.data ?? []} />
      {t.check.error && <p class="error" role="alert">Not checked: {t.check.error} <Button small onClick={t.check.reload}>Try again</Button></p>}
    </Section>
  );
}

function Settings({ trial: t }: { trial: Trial }) {
  const { common } = t.draft;
  const active = exits.filter((f) => /[1-9]/.test(common[f.name]!) && f.name !== "pause");
  return (
    <Section title="Settings" extra={Object.keys(t.moved).length > 0 && <Button small onClick={t.resetParams}>Use the defaults</Button>}>
      <fieldset disabled={!may("trade")}>
        <Sliders params={t.strategy.params} texts={t.draft.params} set={t.setParam} />
        <details>
          <summary>Budget {common["budget"]}, {active.map((f) => `${f.name.replaceAll("_", " ")} ${shown(f, common[f.name]!)}`).join(", ") || "no exits"}</summary>
          {[budget, ...exits].map((f) => (
            <FieldInput key={f.name} field={f} text={common[f.name]!} set={(text) => t.market.set({ common: { ...common, [f.name]: text } })} />
          ))}
        </details>
        {t.faults.map((f) => <p class="error" key={f}>{f}</p>)}
      </fieldset>
    </Section>
  );
}

function HistoryOf({ trial: { market, check, draft } }: { trial: Trial }) {
  const { symbol, from, to } = market.setup;
  const minutes = market.data === "trades" ? 0 : (check.data?.minutes ?? Number(draft.params["minutes"] ?? 15));
  return <History symbol={symbol} period={{ from_us: from, to_us: to }} minutes={minutes} onChange={market.history.reload} />;
}

/** The latest backtest, and why there is none or no newer one. */
function Outcome({ trial: t }: { trial: Trial }) {
  const { preview, market } = t;
  const { symbol } = market.setup;
  const view = useMemo(() => preview.data && <ResultView result={preview.data.result} chart={preview.data} />, [preview.data]);
  // A download stays in view until it ends, even if its first rows are stored.
  const downloading = market.history.data?.download?.state === "running";
  if (!may("trade")) return <p class="empty">To run a backtest needs the role trade. You can read the kept ones.</p>;
  if (market.history.error) return <p class="error" role="alert">{market.history.error}</p>;
  if (market.history.busy) return <p class="empty">Loading …</p>;
  if (market.rows.length === 0 || downloading) {
    return (
      <>
        {!downloading && <p class="notice-line">This node has no {market.data} of {symbol} yet. Download them, or drop files onto the page.</p>}
        <HistoryOf trial={t} />
      </>
    );
  }
  const reason = !t.runs ? "The result appears here as you write." : t.broken ? "The script has an error." : t.faults.length > 0 ? "A setting is invalid." : "";
  const error = reason === "" && !t.check.busy ? preview.error : "";
  return (
    <>
      {reason && !view && <p class="notice-line">{reason}</p>}
      {error && <p class="error" role="alert">{error} <Button small onClick={preview.reload}>Try again</Button></p>}
      <div class={`stack outcome${reason || error ? " stale" : ""}`} aria-busy={preview.busy}>{view}</div>
    </>
  );
}
