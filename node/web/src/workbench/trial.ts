// The state of a strategy on the bench: its draft, its check, and the backtest that follows both.

import { useEffect, useLayoutEffect, useMemo, useRef, useState } from "preact/hooks";
import type { BacktestRequest, Param, StoredHistory, Strategy } from "../api.gen";
import {
  commonFaultsOf,
  differing,
  draftOf,
  faultOf,
  fittingBudget,
  rejectionOf,
  settingsOf,
  wantsOf,
  withBudget,
} from "../draft";
import { warn } from "../effects";
import { type Entered, type Entries, familyOf, formOf } from "../form";
import { assetsOf, isPerpetual } from "../format";
import { isPerpetualGrid, shortGrid, timeframeOf, usedParams } from "../ownparams";
import { stopBeyond } from "../start/suggestion";
import { may, overview, status } from "../store";
import { nameOf } from "./catalog";
import { available, useHistory } from "./history";
import { useLoaded } from "./load";
import * as requests from "./requests";
import { type Changes, marketOf, readDraft, readSetup, type Setup, slippage, writeDraft, writeSetup } from "./saved";

/** What is opened on the bench. */
export interface Subject {
  /** As in the address. The draft is saved under it. */
  id: string;
  /** The built-in strategy or the stored version; missing for examples and new scripts. */
  stored: Strategy | undefined;
  /** The source of the stored version or the example. */
  original: string | undefined;
}

export type Trial = ReturnType<typeof useTrial>;

/** The debounce delays in milliseconds. The check waits longer, so that findings do not flicker during typing. */
const pauses = { preview: 80, check: 250 };

export function useTrial({ id, stored, original }: Subject) {
  const name = nameOf(id);
  const [changes, change] = useChanges(id, original);
  const market = useMarket();
  const source = changes.source ?? original; // missing for built-in strategies
  const unsaved = changes.source !== undefined || !stored;
  const runs = may("trade") && source?.trim() !== "";

  const check = useLoaded(runs ? (source ?? null) : null, (signal) => requests.check(source!, signal), {
    pause: pauses.check,
  });
  const broken = runs && (check.data?.findings.some((f) => f.severity === "error") ?? false);
  // While the top level of the script has an error, its parameters are unknown. The sliders then stay as they were.
  const declared = useRef(stored?.params ?? []);
  if (check.data?.minutes) declared.current = check.data.params;
  const params = declared.current;

  const strategy: Strategy = {
    name: unsaved ? name : stored.name,
    summary: check.data?.summary || stored?.summary || "",
    params,
    ...(!unsaved && stored.added_us && { added_us: stored.added_us }), // by which forms know a script
  };
  const basket = market.setup.symbols.length > 0;
  const slots = basket ? market.setup.hold : 1;
  const budget = fittingBudget(overview.value?.account.limits, assetsOf(market.setup.symbol)[1], 1 / slots);
  const defaults = withBudget(draftOf(strategy), budget);
  // A grid on a perpetual needs a stop price. That follows its range until the user enters one.
  const initial = (entered: Entered) => {
    if (!isPerpetualGrid(strategy.name)) return defaults;
    const stop_price = stopBeyond(entered.params, strategy.name === shortGrid);
    return { ...defaults, common: { ...defaults.common, stop_price } };
  };
  // The browser keeps the shared entries with the setup, and the strategy's own with its draft.
  const family = familyOf(strategy);
  const entries: Entries = { shared: market.setup.common, own: { [family]: changes.params } };
  const save = ({ shared, own }: Entries) => {
    change((c) => ({ ...c, params: own[family]! }));
    if (JSON.stringify(shared) !== JSON.stringify(entries.shared)) market.set({ common: shared });
  };
  const formIn = (symbol: string) => {
    const form = formOf(entries, { strategy, symbol, basket }, initial, save);
    return { ...form, moved: differing(form.draft.params, defaults.params) as Record<string, string> };
  };
  const { draft, moved, set, forget } = formIn(marketOf(market.setup));
  useNewDefaults(params, forget);
  const wants = wantsOf(strategy, draft);
  const faults = [...commonFaultsOf(draft), faultOf(slippage, market.setup.slippage)].filter(Boolean);
  const invalid = wants.size > 0 || faults.length > 0;

  // The request leaves out the defaults of a script, so that it need not wait for the check.
  const request: BacktestRequest = {
    symbol: market.setup.symbol,
    ...(basket && { symbols: market.setup.symbols, hold: market.setup.hold }),
    from_us: market.setup.from,
    to_us: market.setup.to,
    candles: market.data === "candles",
    allow_holes: true,
    ...(/[1-9]/.test(market.setup.slippage) && { slippage: market.setup.slippage }),
    book: "draft",
    settings: {
      ...settingsOf(draft, market.setup.symbol),
      params: source === undefined ? usedParams(draft.strategy, draft.params) : moved,
    },
    ...(unsaved && { source: source! }),
  };
  const downloading = market.history.download?.state === "running";
  const hasHistory = market.rows.length > 0 && market.lacking.length === 0;
  const ready = runs && !(broken && !check.busy) && hasHistory && !downloading && !invalid;
  const preview = useLoaded(
    ready ? JSON.stringify([request, market.history.all.map(available)]) : null,
    (signal) => requests.preview(request, signal),
    { pause: pauses.preview },
  );

  // A decision can also fail on real prices only.
  const latest = broken || preview.busy || preview.error ? null : preview.data;
  const failed = latest?.findings;
  const findings = useMemo(
    () => (runs ? [...(check.data?.findings ?? []), ...(failed ?? [])] : []),
    [runs, check.data, failed],
  );
  const sound = runs && !broken && !check.busy;
  return {
    id,
    name,
    stored,
    source,
    unsaved,
    strategy,
    draft,
    moved,
    /** Returns the draft and the moved parameters with the prices of another symbol. */
    testedIn: formIn,
    /** The parameters and the prices of all symbols, as the browser keeps them. */
    ownEntries: changes.params,
    /** What each invalid parameter needs. */
    wants,
    /** The errors in the other settings. */
    faults,
    /** Whether there are any of either. */
    invalid,
    /** The setting that the node has refused for the backtest. */
    rejected: rejectionOf(draft, preview.error),
    request,
    market,
    check,
    preview,
    findings,
    broken,
    runs,
    changed: changes.source !== undefined,
    /** Whether the script can be saved. */
    sound,
    /** Whether the settings can be traded, too. */
    valid: sound && !invalid,
    /** The length of the candles that the backtest needs, or 0 for trades. */
    minutes: market.data === "trades" ? 0 : (check.data?.minutes ?? timeframeOf(draft.strategy, draft.params) ?? 15),
    setSource: (text: string) => change((c) => ({ ...c, source: text })),
    set,
    resetParams: () => forget(params),
    discard: () => change(() => ({ params: {} })),
  };
}

/** Returns the changes of a strategy, and a function that changes and saves them. */
function useChanges(id: string, original: string | undefined): [Changes, (how: (c: Changes) => Changes) => void] {
  const tidy = (c: Changes): Changes => (c.source === original ? { params: c.params } : c);
  const [changes, setChanges] = useState(() => tidy(readDraft(id)));
  const latest = useRef(changes);
  const change = (how: (c: Changes) => Changes) => {
    latest.current = tidy(how(latest.current));
    setChanges(latest.current);
    if (!writeDraft(id, latest.current))
      warn("This browser cannot store the draft: save the strategy before you leave");
  };
  return [changes, change];
}

/** Calls reset with the parameters whose default the user has just changed in the script, so that it wins over the slider. */
function useNewDefaults(params: Param[], reset: (changed: Param[]) => void): void {
  const before = useRef(params);
  // biome-ignore lint/correctness/useExhaustiveDependencies: reset is new in every render
  useEffect(() => {
    const changed = params.filter((p) =>
      before.current.some((old) => old.name === p.name && old.default !== p.default),
    );
    before.current = params;
    if (changed.length > 0) reset(changed);
  }, [params]);
}

export type Market = ReturnType<typeof useMarket>;

/** Returns the setup, and what the node has stored for it. */
function useMarket() {
  const [chosen, setChosen] = useState(readSetup);
  // The first status can arrive after the workbench has opened. Later ones do not change the symbol.
  const first = useRef("");
  if (!first.current && status.value) first.current = status.value.symbols?.[0]?.symbol ?? "BTCUSDT";
  const symbol = chosen.symbol || first.current || "BTCUSDT";
  // A symbol outside of the basket is tested alone.
  const setup = { ...chosen, symbol, symbols: chosen.symbols.includes(symbol) ? chosen.symbols : [] };
  const history = useHistory(setup.symbol, setup.symbols);
  const stored = available(history.known);
  const data = setup.data || (stored.length > 0 && !stored.some((s) => s.kind === "candles") ? "trades" : "candles");
  const set = (part: Partial<Setup>) => {
    setChosen({ ...setup, ...part });
    writeSetup({ ...setup, ...part });
  };
  // Replace the typed symbols with the exchange's spelling, which the node returns.
  const spelled = history.all.map((h) => h.symbol);
  // biome-ignore lint/correctness/useExhaustiveDependencies: only a new answer counts
  useLayoutEffect(() => {
    if (history.known && spelled.join() !== (setup.symbols.join() || symbol))
      set({ symbol: history.known.symbol, symbols: setup.symbols.length > 0 ? spelled : [] });
  }, [spelled.join()]);
  const ofKind = (s: StoredHistory) => (s.kind === "candles") === (data === "candles");
  const usable = (s: StoredHistory) => ofKind(s) && s.to_us >= setup.from && s.from_us < (setup.to || Infinity);
  const lacking = history.all.filter((h) => !available(h).some(usable));
  return { setup, set, data, history, rows: stored.filter(ofKind), lacking, ofKind };
}

/** Reports whether a backtest can have a stop price or a take-profit price: in one spot symbol, or as a grid on a perpetual. */
export const canEnd = (setup: { symbol: string; symbols: string[] }, strategy: string) =>
  isPerpetualGrid(strategy) || (setup.symbols.length === 0 && !isPerpetual(setup.symbol));
