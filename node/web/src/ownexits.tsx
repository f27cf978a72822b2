// The fields for a position's own stop and target.

import { useState } from "preact/hooks";
import type { Position } from "./api.gen";
import { compare, sign, trim } from "./decimal";
import { numberOf } from "./draft";
import { quantity } from "./format";
import { assets } from "./prices";
import { Input } from "./ui";

const exits = [
  { name: "own_stop", label: "Stop price", inForce: "stop_price" },
  { name: "own_target", label: "Target price", inForce: "target_price" },
] as const;

/**
 * Returns the fields for a position, or without one for a purchase. changes has only the prices that the user has edited, since
 * a script may have moved the other one meanwhile. An emptied field is 0, which removes the price.
 */
export function useOwnExits(symbol: string, p?: Position) {
  const [texts, setTexts] = useState({ own_stop: p?.own_stop ?? "", own_target: p?.own_target ?? "" });
  const changes: Partial<typeof texts> = {};
  const faults: Partial<typeof texts> = {};
  for (const { name } of exits) {
    const price = numberOf(texts[name] || "0");
    if (price === null || sign(price) < 0) faults[name] = "Enter a price, such as 95.5.";
    else if (compare(price, p?.[name] ?? "0") !== 0) changes[name] = trim(price);
  }
  const fields = (
    <div class="fields">
      {exits.map(({ name, label, inForce }) => (
        <Input
          key={name}
          label={label}
          unit={assets(symbol)[1]}
          placeholder="None"
          help={p && `In force: ${p[inForce] ? quantity(p[inForce]) : "none"}`}
          decimal
          value={texts[name]}
          set={(text) => setTexts((before) => ({ ...before, [name]: text.trim() }))}
          error={faults[name]}
        />
      ))}
    </div>
  );
  const valid = Object.keys(faults).length === 0;
  return { fields, changes, valid, edited: !valid || Object.keys(changes).length > 0 };
}
