// The time zone of all times on the page: UTC, unless the user has chosen that of the browser.

import { store, stored } from "./stored";

const local = stored("zone") === "local";

export const browserZone = Intl.DateTimeFormat().resolvedOptions().timeZone;

/** The name of the zone, such as UTC or Europe/Berlin. */
export const zone = local ? browserZone : "UTC";

/** Changes between UTC and the browser's zone. It loads the page again, so that charts change, too. */
export function switchZone(): void {
  store("zone", local ? "utc" : "local");
  location.reload();
}

/** Returns a time in milliseconds as the zone's clocks show it: 2026-06-15T12:30:05. */
export function wallTime(ms: number): string {
  const offset = local ? new Date(ms).getTimezoneOffset() * 60_000 : 0;
  return new Date(ms - offset).toJSON()?.slice(0, 19) ?? "";
}

/** Returns the milliseconds of a time in the form of wallTime, which may lack the seconds. */
export function parseWallTime(text: string): number {
  return new Date(local ? text : text + "Z").getTime();
}
