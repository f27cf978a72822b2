// The preferences: theme, currency, time zone and access.

import * as api from "../api";
import { chooseCurrency, currency, leave, may, overview, session } from "../store";
import { chooseLook, look, looks } from "../theme";
import { Button, Choice, Icon, Popover, Select, useAnswer } from "../ui";
import { browserZone, switchZone, zone } from "../zone";
import { Access, Attribution } from "./footer";

export function Preferences() {
  return (
    <Popover label="Preferences" class="button quiet square" button={<Icon name="settings" />}>
      {() => (
        <div class="form">
          <div class="field">
            <span>Theme</span>
            <Choice
              legend="Theme"
              options={looks}
              name={(l) => l[0]!.toUpperCase() + l.slice(1)}
              chosen={look.value}
              choose={chooseLook}
            />
          </div>
          {may("read") && <Currency />}
          {browserZone !== "UTC" && (
            <div class="field">
              <span>Time zone</span>
              <Choice
                legend="Time zone"
                options={["UTC", browserZone]}
                name={(z) => z}
                chosen={zone}
                choose={(z) => z !== zone && switchZone()}
              />
            </div>
          )}
          <small class="dim">
            <Access />
          </small>
          {session.value?.access === "session" && <Button onClick={leave}>Log out</Button>}
          <small class="dim">
            Hedgehog {session.value?.version} on {session.value?.node} · <Attribution />
          </small>
        </div>
      )}
    </Popover>
  );
}

function Currency() {
  const rates = useAnswer(() => api.rates(currency.value));
  const all = new Set([
    currency.value,
    ...(overview.value?.assets.map((a) => a.asset) ?? []),
    ...(rates?.currencies ?? []),
  ]);
  return (
    <Select label="Display currency" value={currency.value} set={chooseCurrency}>
      {[...all].sort().map((c) => (
        <option key={c}>{c}</option>
      ))}
    </Select>
  );
}
