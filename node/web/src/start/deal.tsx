// The fields of dca that say what a deal buys.

import { afterLoss, beforeLoss } from "../budget";
import { group } from "../decimal";
import { type Draft, rangeOf, wantOf, withParams } from "../draft";
import { useTyped } from "../form";
import { sentence } from "../format";
import { isShortDCA } from "../ownparams";
import { Input } from "../ui";
import { type Amounts, amountsOf, positive, withAmounts } from "./amounts";
import type { GroupProps } from "./props";
import { rsiParams } from "./when";

/** The parameters that Start and Orders have the fields for. */
export const dealParams = [...rsiParams, "first_scale", "safety_orders", "deviation", "step_scale", "volume_scale"];

/** Completes the amounts that the user has typed. One that is missing equals the other. */
const complete = ({ first, safety }: Partial<Amounts>): Amounts => ({
  first: first ?? safety ?? "",
  safety: safety ?? first ?? "",
});

/** The amounts follow the budget. Once the user types one, the budget follows them, until the user changes that. */
export function Orders(
  p: GroupProps & {
    quote: string;
    perpetual: boolean;
    slots: number;
    lost: string;
    rejected: string | undefined;
    /** Whether the user's coins replace the first purchase, so that the amounts would not be those of the first deal. */
    owned: boolean;
  },
) {
  const { draft, input, slots } = p;
  const withTyped = (d: Draft, some: Partial<Amounts>) =>
    beforeLoss(withAmounts(afterLoss(d, p.lost), complete(some), slots), p.lost);
  const [typed, setTyped] = useTyped((some: Partial<Amounts>) => {
    const { common, params } = withTyped(draft, some);
    return common.budget === draft.common.budget && params.first_scale === draft.params.first_scale;
  });
  const derived = amountsOf(afterLoss(draft, p.lost), slots);
  const amounts = typed ? complete(typed) : { first: group(derived.first), safety: group(derived.safety) };
  const keep = (kept: Partial<Amounts>, d: Draft) => {
    setTyped(kept);
    p.set(withTyped(d, kept));
  };
  const amount = (name: keyof Amounts, label: string, help: string, fault = "") => (
    <Input
      label={label}
      help={help}
      unit={p.quote}
      decimal
      value={amounts[name]}
      set={(text) => keep({ ...(typed ?? (derived.first ? amounts : {})), [name]: text }, draft)}
      error={typed && Number.isNaN(positive(amounts[name])) ? "Enter an amount." : fault}
    />
  );
  const sizing = (name: string, help: string) =>
    input(name, { help, ...(typed && { set: (text: string) => keep(typed, withParams(draft, { [name]: text })) }) });
  const short = isShortDCA(draft.strategy);
  const ratio = p.fields.find((f) => f.name === "first_scale")!;
  const lacksSafety = typed && Number.isNaN(positive(amounts.safety));
  const outOfRange = !lacksSafety && wantOf(ratio, draft.params.first_scale!) !== "";
  const fault = outOfRange
    ? `Enter ${rangeOf(ratio)} times the safety order size.`
    : p.rejected && sentence(p.rejected);
  const whole = typed && draft.common.budget ? `a budget of ${group(draft.common.budget)} ${p.quote}` : "the budget";
  return (
    <>
      <h3>
        Orders
        <small>
          {slots > 1 && `of ${slots} positions `}
          {p.perpetual && "have margins that "}
          {p.owned ? "and your coins " : ""}add up to {whole}
        </small>
      </h3>
      <div class="settings short">
        {!p.owned && amount("first", short ? "First sale" : "First purchase", "The base order.", fault)}
        {!p.owned && amount("safety", "Safety order size", "Of the first one.")}
        {sizing("safety_orders", "How many.")}
        {input("deviation", { help: `The ${short ? "rise" : "fall"} to the first one.` })}
        {input("step_scale", { help: "Factor for distances." })}
        {sizing("volume_scale", "Factor for amounts.")}
      </div>
    </>
  );
}
