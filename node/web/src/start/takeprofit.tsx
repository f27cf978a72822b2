// The take-profit of dca and naive, which is their parameter profit_target. That of dca can trail.

import { useState } from "preact/hooks";
import { exits, shown, withParams } from "../draft";
import { isOn, isShortDCA, nameIn, rivalExits, usualValues } from "../ownparams";
import { Check, Notice } from "../ui";
import { fieldName } from "../wording";
import type { GroupProps } from "./props";

/** The parameters that TakeProfit has the fields for. */
export const takeProfitParams = ["profit_target", "trail"];

export function TakeProfit({ draft, set, input }: GroupProps) {
  const [typing, setTyping] = useState(false); // a 0 on the way to 0.5 does not switch trailing off
  const trailing = typing || isOn(draft.params.trail);
  const short = isShortDCA(draft.strategy);
  const distanceHelp = short ? "Covers this far above the low." : "Sells this far below the high.";
  const setTrail = (trail: string, typed: boolean) => {
    setTyping(typed);
    set(withParams(draft, { trail }));
  };
  // Without its start, a trailing stop would sell at a loss, so the two go together.
  const competing = isOn(draft.common.trailing_from) ? [...rivalExits, "trailing_stop"] : rivalExits;
  const rivals = exits
    .filter((f) => competing.includes(f.name) && /[1-9]/.test(draft.common[f.name]!))
    .map((f) => `${nameIn(draft.strategy, f.name) ?? fieldName(f.name)} ${shown(f, draft.common[f.name]!)}`);
  return (
    <>
      <div class="fields">
        {input("profit_target", {
          help: trailing
            ? "The trail starts at this profit, after fees."
            : `${short ? "Covers" : "Sells"} a position at this profit, after fees.`,
        })}
        {trailing &&
          input("trail", {
            help: isOn(draft.params.trail) ? distanceHelp : "With 0, it does not trail.",
            small: true,
            set: (text) => setTrail(text, true),
          })}
      </div>
      {"trail" in draft.params && (
        <Check checked={trailing} set={(on) => setTrail(on ? usualValues.trail : "0", false)}>
          Trailing take-profit: follow a {short ? "falling" : "rising"} price
        </Check>
      )}
      {trailing && (
        <small class="dim">
          The trail starts and {short ? "falls" : "rises"} only while a node runs. Its stop rests at the exchange.
        </small>
      )}
      {rivals.length > 0 && (
        <Notice tone="warn" title={`Another exit can take the profit first: ${rivals.join(", ")}`}>
          After its sale, buying pauses as after a stop. To have one take-profit, empty{" "}
          {rivals.length > 1 ? "all of these" : "it"} under “Other exits”.
        </Notice>
      )}
    </>
  );
}
