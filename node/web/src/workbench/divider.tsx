// The border between the two sides of the workbench.

import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { store, stored } from "../stored";

/** The widths of the left side in pixels. */
const widths = { least: 360, usual: 424, most: 800 };

const within = (width: number) => Math.round(Math.max(widths.least, Math.min(width, widths.most)));

/** Sets the width of the left side, by dragging or with the arrow keys. */
export function Divider() {
  const element = useRef<HTMLHRElement>(null);
  const [width, setWidth] = useState(() => within(Number(stored("editor-width")) || widths.usual));
  useLayoutEffect(() => element.current?.parentElement?.style.setProperty("--editor", `${width}px`), [width]);
  const set = (to: number) => {
    setWidth(within(to));
    store("editor-width", String(within(to)));
  };
  return (
    <hr
      ref={element}
      class="between"
      tabIndex={0}
      aria-label="Editor width"
      aria-orientation="vertical"
      aria-valuemin={widths.least}
      aria-valuemax={widths.most}
      aria-valuenow={width}
      onPointerDown={(e) => e.currentTarget.setPointerCapture(e.pointerId)}
      onPointerMove={(e) => e.currentTarget.hasPointerCapture(e.pointerId) && set(e.clientX - 12)}
      onKeyDown={(e) => set(width + ({ ArrowLeft: -24, ArrowRight: 24 }[e.key] ?? 0))}
    />
  );
}
