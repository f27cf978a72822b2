// Where the price of a position stands between its stop-loss and its target.

/** The prices of a position. */
interface Prices {
  short?: boolean | undefined;
  entry: number;
  price: number;
  stop: number | undefined;
  target: number | undefined;
}

/**
 * Returns the place of the price from 0, the stop-loss, to 1, the target. The entry is in the middle. A side without a
 * bound on that side of the entry spans 10% of it.
 */
export function gaugeAt({ short, entry, price, stop, target }: Prices): number {
  const gain = (at = entry) => (short ? entry - at : at - entry);
  const room = gain(price) < 0 ? -gain(stop) : gain(target);
  return Math.min(1, Math.max(0, 0.5 + gain(price) / (room > 0 ? room : entry / 10) / 2));
}

/** A picture beside figures that say the same. */
export function Gauge(p: Prices) {
  const classes = ["gauge", gaugeAt(p) < 0.5 ? "down" : "up", !p.stop && "no-stop", !p.target && "no-target"];
  return (
    <span class={classes.filter(Boolean).join(" ")} style={{ "--at": `${100 * gaugeAt(p)}%` }}>
      <i />
    </span>
  );
}
