// Amounts, names and states. A colour always comes with a sign, a shape or a word.

import type { ComponentChildren } from "preact";
import type { Book, Protection } from "../api.gen";
import { assetsOf, change, clock, count, gain, money, nothing, stamp } from "../format";
import { symbolPath } from "../route";
import { Icon } from "./icon";

export function Badge(p: { tone?: "plain" | "accent" | "warn" | "danger" | "real"; children: ComponentChildren }) {
  return <span class={`badge ${p.tone ?? ""}`}>{p.children}</span>;
}

/** Returns the class that colours a gain or a loss. */
export function trend(value: string | number): string {
  return Number(value) > 0 ? "up" : Number(value) < 0 ? "down" : "num";
}

/** Stands for a value that does not exist. */
export function Nothing() {
  return <span class="dim">{nothing}</span>;
}

interface AmountProps {
  amount: string;
  asset: string;
  /** Shows the asset after the amount. */
  unit?: boolean;
}

/** A gain or a loss, with its sign and colour. */
export function Gain({ amount, asset, unit }: AmountProps) {
  const text = gain(amount, asset);
  return (
    <span class={trend(/[1-9]/.test(text) ? amount : 0)} title={`${amount} ${asset}`}>
      {text}
      {unit && <small class="dim"> {asset}</small>}
    </span>
  );
}

export function Money({ amount, asset, unit }: AmountProps) {
  return (
    <span class="num" title={`${amount} ${asset}`}>
      {money(amount, asset)}
      {unit && <small class="dim"> {asset}</small>}
    </span>
  );
}

/** A fraction in percent, with its sign and colour. */
export function Change({ fraction, decimals }: { fraction: number | null | undefined; decimals?: number }) {
  return fraction == null ? <Nothing /> : <span class={trend(fraction)}>{change(fraction, decimals)}</span>;
}

/** A symbol with its base asset in bold. With link, it leads to the symbol's view. */
export function SymbolName({ symbol, quote, link }: { symbol: string; quote?: string | undefined; link?: boolean }) {
  const [base] = assetsOf(symbol, quote);
  const name = (
    <>
      <b>{base}</b>
      <span class="dim">{symbol.slice(base.length)}</span>
    </>
  );
  return link ? <a href={symbolPath(symbol)}>{name}</a> : <span>{name}</span>;
}

/** The side of an order. */
export function Side({ side }: { side: "BUY" | "SELL" }) {
  return (
    <span class="sign">
      <i class={side === "BUY" ? "mark" : "mark sell"} />
      {side === "BUY" ? "Buy" : "Sell"}
    </span>
  );
}

interface Standing {
  status: Book["status"];
  /** The number of positions that hold something. */
  holding: number;
  /** The end of the pause after an exit, in microseconds. */
  pausedUntil: number | undefined;
}

/** Returns the words for the state of a strategy. */
export function stateName({ status, holding, pausedUntil }: Standing): string {
  // The end is rounded up to a minute, or it would look overdue.
  const idle = pausedUntil ? `Paused until ${stamp(Math.ceil(pausedUntil / 60e6) * 60e6, Date.now())}` : "Waiting";
  return {
    on: holding > 0 ? count(holding, "position") : idle,
    shutdown: "Finishing",
    stopping: "Stopping",
    off: "Stopped",
  }[status];
}

export function State(standing: Standing) {
  const { status, holding } = standing;
  const dot = { on: holding > 0 ? "" : "idle", shutdown: "half", stopping: "half", off: "off" }[status];
  return (
    <span class={dot === "idle" || dot === "off" ? "sign dim" : "sign"}>
      <i class={`dot ${dot}`} />
      {stateName(standing)}
    </span>
  );
}

const protections = {
  exchange: ["soft", "shield", "At exchange", "holds even if all nodes fail"],
  node: ["soft", "eye", "Bot watches", "works only while the bot runs"],
  closing: ["soft", "move", "Closing", "it is being closed"],
  none: ["warn", "none", "No stop-loss", "none is set"],
  unprotected: ["danger", "warn", "Unprotected", "a stop-loss is set, but no node is watching it"],
} as const;

/** Who would sell a position at its stop-loss. */
export function Protected({ protection }: { protection: Protection | undefined }) {
  if (!protection) return <Nothing />;
  const [tone, icon, name, help] = protections[protection.state];
  return (
    <span class={`sign ${tone}`} title={protection.reason ?? help}>
      <Icon name={icon} />
      {protection.until_us ? `${name} until ${clock(protection.until_us)}` : name}
    </span>
  );
}

const width = (fraction: number) => ({ "--at": `${100 * Math.min(1, Math.max(0, fraction || 0))}%` });

/** A bar beside figures that say the same. used and pending, which is hatched, are fractions. near makes it amber. */
export function Meter({ used, pending = 0, near }: { used: number; pending?: number; near?: boolean }) {
  return (
    <span class={near ? "meter near" : "meter"}>
      <i style={width(used)} />
      {pending > 0 && <i style={width(Math.min(pending, 1 - used))} />}
    </span>
  );
}

/** A small curve of prices, oldest first. */
export function Spark({ values }: { values: number[] }) {
  const [low, high] = [Math.min(...values), Math.max(...values)];
  const y = (v: number) => (high === low ? 10 : 19 - (18 * (v - low)) / (high - low));
  const points =
    values.length < 2 ? [] : values.map((v, i) => `${((72 * i) / (values.length - 1)).toFixed(1)},${y(v).toFixed(1)}`);
  return (
    <svg
      class={`spark ${trend((values.at(-1) ?? 0) - (values[0] ?? 0))}`}
      viewBox="0 0 72 20"
      preserveAspectRatio="none"
      aria-hidden="true"
    >
      <polyline points={points.join(" ")} />
    </svg>
  );
}
