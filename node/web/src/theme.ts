// The light or dark theme: that of the system, unless the user has chosen one.

import { computed, effect, signal } from "@preact/signals";
import { store, stored } from "./stored";

export const looks = ["system", "light", "dark"] as const;

export type Look = (typeof looks)[number];

/** What the user has chosen. */
export const look = signal<Look>(looks.find((l) => l === stored("look")) ?? "system");

const systemIsDark = signal(false);

export const theme = computed(() => (look.value !== "system" ? look.value : systemIsDark.value ? "dark" : "light"));

export function chooseLook(chosen: Look): void {
  look.value = chosen;
  store("look", chosen);
}

export function beginTheme(): void {
  const system = matchMedia("(prefers-color-scheme: dark)");
  systemIsDark.value = system.matches;
  system.addEventListener("change", () => (systemIsDark.value = system.matches));
  effect(() => {
    document.documentElement.dataset.theme = theme.value;
  });
}
