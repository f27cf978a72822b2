// The icons, each a path on a grid of 16 by 16.

const paths = {
  bars: "M2.5 13.5h11M4.5 11V8M8 11V2.5M11.5 11V5.5",
  candles: "M5 2v2.5M5 11v3M3.5 4.5h3V11h-3zM11 3.5V6M11 10v2.5M9.5 6h3v4h-3z",
  check: "M3.5 8.5l3 3 6-7",
  code: "M5.5 4.5 2 8l3.5 3.5M10.5 4.5 14 8l-3.5 3.5",
  down: "M4.5 6.5 8 10l3.5-3.5",
  download: "M8 2.5v8M4.8 7.5 8 10.7l3.2-3.2M3 13.5h10",
  eye: "M1.5 8C3 5.3 5.2 3.8 8 3.8S13 5.3 14.5 8C13 10.7 10.8 12.2 8 12.2S3 10.7 1.5 8zM6.3 8a1.7 1.7 0 1 0 3.4 0 1.7 1.7 0 1 0-3.4 0",
  full: "M2.5 6V2.5H6M10 2.5h3.5V6M13.5 10v3.5H10M6 13.5H2.5V10",
  halt: "M5.6 2h4.8L14 5.6v4.8L10.4 14H5.6L2 10.4V5.6zM5.5 8h5",
  info: "M2 8a6 6 0 1 0 12 0A6 6 0 1 0 2 8M8 7.5V11M8 5.2h.01",
  list: "M2 8h2.5l2-5 3 10 2-5H14",
  more: "M3.2 8a.4.4 0 1 0 .8 0 .4.4 0 1 0-.8 0M7.6 8a.4.4 0 1 0 .8 0 .4.4 0 1 0-.8 0M12 8a.4.4 0 1 0 .8 0 .4.4 0 1 0-.8 0",
  move: "M2.5 8h10.5M9.5 4.5 13 8l-3.5 3.5",
  nodes: "M2.5 3h11v4h-11zM2.5 9h11v4h-11zM5 5h.01M5 11h.01",
  none: "M2.5 8a5.5 5.5 0 1 0 11 0 5.5 5.5 0 1 0-11 0M4.2 11.8l7.6-7.6",
  overview: "M2.5 2.5h4.5v6H2.5zM9.5 2.5h4v3h-4zM9.5 8h4v5.5h-4zM2.5 11h4.5v2.5H2.5z",
  plus: "M8 3.5v9M3.5 8h9",
  right: "M6.5 4.5 10 8l-3.5 3.5",
  search: "M2.5 7a4.5 4.5 0 1 0 9 0 4.5 4.5 0 1 0-9 0M10.3 10.3l3.2 3.2",
  settings:
    "M2.5 5h6M11.5 5h2M2.5 11h2M7.5 11h6M8.5 5a1.5 1.5 0 1 0 3 0 1.5 1.5 0 1 0-3 0M4.5 11a1.5 1.5 0 1 0 3 0 1.5 1.5 0 1 0-3 0",
  shield: "M8 1.8l5 1.8v4c0 3-2 5.3-5 6.6-3-1.3-5-3.6-5-6.6v-4zM5.9 7.9l1.5 1.5 2.7-3",
  warn: "M8 2.2l6.3 11H1.7zM8 6.5v3M8 11.4h.01",
  x: "M4 4l8 8M12 4l-8 8",
};

export type IconName = keyof typeof paths;

/** An icon. Screen readers skip it, so it needs a text or a label beside it. */
export function Icon({ name, class: more = "" }: { name: IconName; class?: string }) {
  return (
    <svg class={`icon ${more}`} viewBox="0 0 16 16" aria-hidden="true">
      <path d={paths[name]} />
    </svg>
  );
}
