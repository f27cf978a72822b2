// The fields with which the forms of a strategy and of a portfolio ask for the user's coins.

import { group } from "../decimal";
import { price, rough } from "../format";
import { assets, decimalsOf } from "../prices";
import { Choice, Input } from "../ui";
import { coinFaults, coinsOf, costOf, type Handover, type Use, uses } from "./coins";

const names: Record<Use, string> = { manual: "Hold with exits", dca: "dca", grid: "grid", portfolio: "Portfolio" };

const helps: Record<Use, string> = {
  manual: "Keeps the coins, and sells them only at an exit that you set.",
  dca: "The coins replace the first purchase of a deal. Safety orders spend the rest of the budget. Later deals use cash, unless you finish the strategy.",
  grid: "The coins fill the levels above the price. Each level sells at its line, even below the price paid.",
  portfolio: "The coins count towards their weight. What exceeds it is sold.",
};

interface Props {
  handover: Handover;
  set: (h: Handover) => void;
  use: Use;
  choose: (use: Use) => void;
  /** The present price, if it is known. */
  last: string | undefined;
}

export function CoinFields({ handover: h, set, use, choose, last }: Props) {
  const [base, quote] = assets(h.symbol);
  const faults = coinFaults(h);
  return (
    <>
      <div class="field">
        <span>Use them for</span>
        <Choice
          legend="Use them for"
          class="boxed"
          options={uses}
          name={(u) => names[u]}
          chosen={use}
          choose={choose}
        />
        <small>{helps[use]}</small>
      </div>
      <div class="fields">
        <Input
          label="Quantity"
          unit={base}
          decimal
          help={
            h.available
              ? `Of ${group(h.available)} that are free. The rest stays untouched.`
              : "The paper account gets these coins."
          }
          value={h.quantity}
          set={(quantity) => set({ ...h, quantity })}
          error={h.quantity === "" && !h.available ? "" : faults.quantity}
        />
        <Input
          label="Price paid"
          unit={quote}
          decimal
          placeholder={last ? price(last, decimalsOf(h.symbol)) : "Present price"}
          help="Optional. Profit, stop-loss and take-profit count from it."
          value={h.price}
          set={(price) => set({ ...h, price })}
          error={faults.price}
        />
      </div>
    </>
  );
}

/** Returns the help of a budget that includes the cost of the coins. */
export function includedText(h: Handover, last: string | undefined): string {
  const [cost, quote] = [costOf(coinsOf(h), last), assets(h.symbol)[1]];
  return `It includes the cost of your coins${cost ? `, about ${rough(cost, quote)} ${quote}` : ""}. The rest is cash.`;
}
