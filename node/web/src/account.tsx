// The exchange account: risk limits.

import { useState } from "preact/hooks";
import * as api from "./api";
import { faultOf, numberOf, type Field } from "./draft";
import { FieldInput } from "./start/fields";
import { overview, refresh } from "./store";
import { DialogForm, openDialog } from "./ui";
import { assetLimitFields, limitFields, type AssetLimits, type Limits } from "./api.gen";

/** Opens the form to change the risk limits. */
export function changeLimits(): void {
  const o = overview.value;
  if (o) openDialog(() => <LimitsForm limits={o.account.limits} assets={o.assets.map((a) => a.asset)} />);
}

function LimitsForm({ limits, assets }: { limits: Limits; assets: string[] }) {
  const names = [...new Set([...assets, ...Object.keys(limits.assets ?? {})])];
  const [common, setCommon] = useState(() => texts(limitFields, limits));
  const [amounts, setAmounts] = useState(() => Object.fromEntries(names.map((a) => [a, texts(assetLimitFields, limits.assets?.[a])])));
  const faults = [...limitFields.map((f) => faultOf(f, common[f.name]!)), ...names.flatMap((a) => assetLimitFields.map((f) => faultOf(f, amounts[a]![f.name]!)))].filter(Boolean);
  return (
    <DialogForm
      title="Risk limits"
      action="Save"
      ready={faults.length === 0}
      run={async () => {
        await api.setLimits({
          ...limits,
          ...valuesOf(limitFields, common),
          assets: Object.fromEntries(names.map((a) => [a, valuesOf(assetLimitFields, amounts[a]!) as AssetLimits])),
        });
        void refresh();
        return "The risk limits are saved";
      }}
    >
      <p class="note">They apply to all strategies together, and only to orders that buy. 0 disables a limit.</p>
      {names.map((a) => (
        <fieldset key={a}>
          <legend>{a}</legend>
          {assetLimitFields.map((f) => (
            <FieldInput key={f.name} field={f} text={amounts[a]![f.name]!} set={(text) => setAmounts({ ...amounts, [a]: { ...amounts[a], [f.name]: text } })} />
          ))}
        </fieldset>
      ))}
      <fieldset>
        <legend>All assets</legend>
        {limitFields.map((f) => <FieldInput key={f.name} field={f} text={common[f.name]!} set={(text) => setCommon({ ...common, [f.name]: text })} />)}
      </fieldset>
      {faults.map((f) => <p class="error" key={f}>{f}</p>)}
    </DialogForm>
  );
}

const texts = (fields: Field[], values: object = {}): Record<string, string> =>
  Object.fromEntries(fields.map((f) => [f.name, String((values as Record<string, unknown>)[f.name] ?? f.default)]));

/** Returns the texts of fields in the form of the API, in which counts are numbers. */
const valuesOf = (fields: Field[], typed: Record<string, string>): object =>
  Object.fromEntries(fields.map((f) => [f.name, f.unit === "count" ? Number(numberOf(typed[f.name]!)) : typed[f.name]]));
