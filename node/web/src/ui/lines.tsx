// The list of a change's warnings and effects.

import type { ComponentChildren } from "preact";
import type { Line } from "../effects";
import { Icon } from "./icon";
import { Scroll } from "./panel";

/** children stand at the right of the list. */
export function Lines({ label, lines, children }: { label: string; lines: Line[]; children?: ComponentChildren }) {
  return (
    <div class={lines[0]?.kind === "warning" ? "notice lines warn" : "notice lines"}>
      <Scroll label={label}>
        <ul>
          {lines.map(({ kind, text }) => (
            <li key={text}>
              <Icon name={kind === "warning" ? "warn" : "info"} class={kind === "warning" ? "warn" : "dim"} />
              <span>
                <span class="unseen">{kind}: </span>
                {text}
              </span>
            </li>
          ))}
        </ul>
      </Scroll>
      {children}
    </div>
  );
}
