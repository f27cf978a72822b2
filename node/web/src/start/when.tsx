// The field that says when a strategy starts a deal.

import { withParams } from "../draft";
import { useTyped } from "../form";
import { isDCA, isOn, isShortDCA, usualValues } from "../ownparams";
import { Select } from "../ui";
import type { GroupProps } from "./props";

/** The parameters of dca that Start has the fields for. */
export const rsiParams = ["rsi_below", "rsi_period", "rsi_minutes"];

/** Whether deals wait for a signal. */
export interface OnSignal {
  on: boolean;
  set: (on: boolean) => void;
}

/** signal is missing where the strategy cannot wait for one. */
export function Start({ draft, set, input, fields, signal }: GroupProps & { signal: OnSignal | undefined }) {
  // A 0 on the way to another number does not switch the RSI off.
  const [typed, setTyped] = useTyped((text: string) => text === draft.params.rsi_below);
  const [deal, short] = [isDCA(draft.strategy), isShortDCA(draft.strategy)];
  if (!deal && !signal) return null;
  const waits = deal && isOn(draft.params.rsi_below);
  const byRSI = typed !== null || waits;
  const defaults = Object.fromEntries(fields.filter((f) => rsiParams.includes(f.name)).map((f) => [f.name, f.default]));
  const choose = (start: string) => {
    const wantsRSI = start.endsWith("rsi");
    signal?.set(start.startsWith("signal"));
    if (wantsRSI === byRSI) return;
    setTyped(null);
    set(withParams(draft, wantsRSI ? { rsi_below: usualValues.rsi_below } : defaults));
  };
  const setLevel = (text: string) => {
    setTyped(text);
    set(withParams(draft, { rsi_below: text }));
  };
  const rsi = short ? "RSI above" : "RSI below";
  const help = signal?.on
    ? `Each alert from TradingView, or a click, permits one deal.${deal ? "" : " The strategy's own condition must hold too."} You get the webhook URL after the start.`
    : deal && `${short ? "Sells short" : "Buys"} whenever it holds nothing.`;
  return (
    <div class={byRSI ? "settings quarters" : "fields"}>
      <Select
        label="Start"
        value={[signal?.on && "signal", byRSI && "rsi"].filter(Boolean).join(" ") || "once"}
        set={choose}
        help={byRSI ? "" : help}
      >
        <option value="once">At once</option>
        {deal && <option value="rsi">{rsi}</option>}
        {signal && <option value="signal">On a signal</option>}
        {signal && deal && <option value="signal rsi">Signal and RSI</option>}
      </Select>
      {byRSI && (
        <>
          {input("rsi_below", {
            help: waits ? "" : `With ${short ? "0 or 100" : "0"}, it starts at once.`,
            set: setLevel,
          })}
          {input("rsi_period", { help: "" })}
          {input("rsi_minutes", { help: "" })}
        </>
      )}
    </div>
  );
}
