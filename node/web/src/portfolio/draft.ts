// The fields of a portfolio's form, and the request that they make.

import type { Basket, BasketChange } from "../api.gen";
import { compare, multiply, sign, sum, trim } from "../decimal";
import { numberOf } from "../draft";

/** The text of the fields. Drift and stop-loss are in percent. */
export type Draft = Record<
  "budget" | "weights" | "symbols" | "drift" | "every" | "add" | "stop" | "quote" | "leverage",
  string
>;

/** Reports whether a basket has weights. */
export const hasWeights = (b: Basket): boolean => b.cash !== undefined;

/** Returns what users call it: the API has portfolios among its baskets. */
export const kindOf = (b: Basket) => (hasWeights(b) ? "portfolio" : "basket");

const inPercent = (fraction = "0") => (sign(fraction) !== 0 ? trim(multiply(fraction, "100")) : "");

export function draftOf(b?: Basket): Draft {
  if (!b) {
    const weights = "BTC=60%, ETH=40%";
    return {
      budget: "1000",
      weights,
      symbols: "",
      drift: "5",
      every: "never",
      add: "",
      stop: "",
      quote: "USDT",
      leverage: "1",
    };
  }
  const members = b.members.filter((m) => m.state !== "leaving");
  return {
    budget: b.budget,
    weights: members.flatMap((m) => (inPercent(m.weight) ? `${m.symbol}=${inPercent(m.weight)}%` : [])).join(", "),
    symbols: members.map((m) => m.symbol).join(", "),
    drift: inPercent(b.drift),
    every: b.every || "never",
    add: b.add ?? "",
    stop: inPercent(b.book.stop_loss),
    quote: b.quote,
    leverage: String(b.book.leverage ?? 1),
  };
}

const listOf = (text: string) =>
  text
    .toUpperCase()
    .replace(/\s*=\s*/g, "=")
    .replace(/\s+%/g, "%")
    .split(/[\s,;]+/)
    .filter(Boolean);

/** Reports whether a draft names a perpetual. */
export const hasPerpetuals = (d: Draft): boolean => /\.P\b/i.test(`${d.weights} ${d.symbols}`);

/** Returns the fractions in a text such as BTC=60%, ETH=40%, or null if it has something else. */
function weightsOf(text: string): Record<string, string> | null {
  const weights: Record<string, string> = {};
  for (const item of listOf(text)) {
    const [name, value = "", more] = item.split("=");
    const weight = numberOf(value, true);
    if (!name || name in weights || more !== undefined || weight === null) return null;
    weights[name] = weight;
  }
  return weights;
}

/** Returns the fraction of a field in percent, which may be empty, or null. */
function fractionOf(text: string): string | null {
  const fraction = numberOf(`${text.replace("%", "").trim() || "0"}%`, true);
  return fraction !== null && sign(fraction) >= 0 && compare(fraction, "1") < 0 ? fraction : null;
}

/** Returns why fields are not valid. */
export function faultsOf(d: Draft): Partial<Draft> {
  const faults: Partial<Draft> = {};
  const [weights, add] = [weightsOf(d.weights), numberOf(d.add.trim() || "0")];
  if (sign(numberOf(d.budget) ?? "0") <= 0) faults.budget = "Enter a number above 0.";
  if (!weights) faults.weights = "Enter each asset once, such as BTC=60%, ETH=40%.";
  else if (!hasPerpetuals(d) && Object.values(weights).some((w) => sign(w) < 0))
    faults.weights = "Only perpetuals can be short, such as ETHUSDT.P=-40%.";
  else if (compare(sum(Object.values(weights).map((w) => w.replace("-", ""))), "1") > 0)
    faults.weights = "Enter at most 100% in all.";
  else if (listOf(`${d.weights} ${d.symbols}`).length === 0) faults.weights = "Enter weights, or symbols for signals.";
  if (fractionOf(d.stop) === null) faults.stop = "Enter 0 to below 100.";
  if (hasPerpetuals(d)) return faults;
  if (fractionOf(d.drift) === null) faults.drift = "Enter 0 to below 100.";
  if (add === null || sign(add) < 0) faults.add = "Enter 0 or more.";
  else if (sign(add) > 0 && d.every === "never") faults.add = "Choose a schedule for deposits.";
  return faults;
}

/**
 * Returns the request for a valid draft. For a portfolio that exists it has only the fields that differ from before: weights
 * would undo the signals that have come meanwhile.
 */
export function changeOf(d: Draft, before?: Draft): BasketChange {
  const hidden = hasPerpetuals(d) ? ["drift", "every", "add"] : ["leverage"];
  const differs = (key: keyof Draft) => !hidden.includes(key) && d[key] !== (before?.[key] ?? "");
  return {
    ...(differs("quote") && { quote: d.quote.trim().toUpperCase() }),
    ...(differs("weights") && { weights: weightsOf(d.weights) ?? {} }),
    ...(differs("symbols") && { symbols: listOf(d.symbols) }),
    ...(differs("drift") && { drift: fractionOf(d.drift) ?? "0" }),
    ...(differs("every") && { every: d.every }),
    ...(differs("add") && { add: numberOf(d.add) ?? "0" }),
    trading: {
      ...(differs("budget") && { budget: numberOf(d.budget) ?? "0" }),
      ...(differs("leverage") && { leverage: Number(d.leverage) }),
      ...(differs("stop") && { stop_loss: fractionOf(d.stop) ?? "0" }),
    },
  };
}
