// The choice of what a strategy is tested on: the symbol and the period.

import { useEffect, useState } from "preact/hooks";
import { day, dayUS } from "../format";
import { status } from "../store";
import { parseWallTime } from "../zone";
import type { Market } from "./trial";

const periods = { "last week": 7, "last month": 30, "last 3 months": 91, "last year": 365 };

export function MarketBar({ market: { setup, set, rows } }: { market: Market }) {
  const startOf = (date: string) => (date === "" ? 0 : parseWallTime(date + "T00:00") * 1000);
  const setDate = (end: "from" | "to") => (date: string) => startOf(date) >= 0 && set({ [end]: startOf(date) });
  // Periods end with the stored history, which can be old.
  const end = Math.max(0, ...rows.map((r) => r.to_us)) || Date.now() * 1000;
  const presets = [{ name: "all history", from: 0 }, ...Object.entries(periods).map(([name, days]) => ({ name, from: startOf(day(end - days * dayUS)) }))];
  const preset = presets.find((p) => p.from === setup.from && setup.to === 0);
  return (
    <div class="panel market">
      <label class="field">
        <span>Symbol</span>
        <LateInput type="text" list="bench-symbols" value={setup.symbol} commit={(text) => set({ symbol: text.replace(/[\s/_]/g, "").toUpperCase() })} />
        <Symbols />
      </label>
      <label class="field">
        <span>Period</span>
        <select value={preset?.name ?? ""} onChange={(e) => set({ from: presets.find((p) => p.name === e.currentTarget.value)!.from, to: 0 })}>
          {presets.map((p) => <option key={p.name}>{p.name}</option>)}
          {!preset && <option value="" disabled>these days</option>}
        </select>
      </label>
      <label class="field">
        <span>From</span>
        <LateInput type="date" value={setup.from ? day(setup.from) : ""} commit={setDate("from")} />
      </label>
      <label class="field">
        <span>Until</span>
        <LateInput type="date" value={setup.to ? day(setup.to) : ""} commit={setDate("to")} />
      </label>
    </div>
  );
}

function Symbols() {
  return <datalist id="bench-symbols">{status.value?.symbols?.map((s) => <option key={s.symbol} value={s.symbol} />)}</datalist>;
}

/** An input that reports its text only when the user has finished it. */
function LateInput({ value, commit, ...rest }: { type: "text" | "date"; list?: string; value: string; commit: (text: string) => void }) {
  const [text, setText] = useState(value);
  useEffect(() => setText(value), [value]);
  return <input {...rest} autoComplete="off" value={text} onInput={(e) => setText(e.currentTarget.value)} onChange={(e) => commit(e.currentTarget.value)} />;
}
