// Parts of the page that are loaded when they are first shown.

import { signal } from "@preact/signals";
import type { ComponentType } from "preact";
import { Loading, Notice } from "./ui";

/** Returns a component that loads the real one, and then renders it. */
export function lazy<P extends object>(load: () => Promise<ComponentType<P>>): ComponentType<P> {
  const found = signal<ComponentType<P> | "failed" | null>(null);
  let asked = false;
  return (props) => {
    if (!asked)
      void load().then(
        (c) => (found.value = c),
        () => (found.value = "failed"),
      );
    asked = true;
    const Loaded = found.value;
    if (Loaded === "failed")
      return (
        <Notice tone="danger" alert>
          This part of the web UI could not be loaded, perhaps because the node was upgraded. Reload the page.
        </Notice>
      );
    return Loaded ? <Loaded {...props} /> : <Loading />;
  };
}
