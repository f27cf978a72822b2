// The fields of a portfolio's form, and the request that they make.

import type { Basket, BasketChange, Limits } from "../api.gen";
import { compare, multiply, sign, sum, trim } from "../decimal";
import { differing, fittingBudget, numberOf } from "../draft";
import { percent } from "../format";

/** The text of the fields. Drift and stop-loss are in percent. */
export type Draft = Record<
  "budget" | "weights" | "symbols" | "drift" | "every" | "add" | "stop" | "quote" | "leverage",
  string
>;

/** Reports whether a basket has weights. */
export const hasWeights = (b: Basket): boolean => b.cash !== undefined;

export type Kind = "basket" | "signal basket" | "portfolio";

/** Returns what users call it: the API has portfolios among its baskets. */
export const kindOf = (b: Basket): Kind => (hasWeights(b) ? "portfolio" : b.on_signal ? "signal basket" : "basket");

/** Is kindOf for the start of a title. */
export const titleOf = (b: Basket) => kindOf(b).replace(/^./, (first) => first.toUpperCase());

const inPercent = (fraction = "0") => (sign(fraction) !== 0 ? trim(multiply(fraction, "100")) : "");

export function draftOf(b?: Basket, limits?: Limits, quote = "USDT"): Draft {
  if (!b) {
    const weights = "BTC=60%, ETH=40%";
    return {
      budget: fittingBudget(limits, quote, 0.6),
      weights,
      symbols: "",
      drift: "5",
      every: "never",
      add: "",
      stop: "",
      quote,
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
    weights[name] = trim(weight);
  }
  return weights;
}

/** Says how weights without a percent sign are read, or returns "". */
export function weightsHint(text: string): string {
  const bare =
    weightsOf(
      listOf(text)
        .filter((item) => /=.*[1-9][^%]*$/.test(item) && !item.endsWith("%"))
        .join(),
    ) ?? {};
  const read = Object.entries(bare).map(([name, weight]) => `${name} gets ${percent(weight)}`);
  return read.length > 0 ? `Without %, a weight is a fraction: ${read.join(", ")}.` : "";
}

/** Returns the fraction of a field in percent, which may be empty, or null. */
export function fractionOf(text: string): string | null {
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
    faults.weights = "Only perpetuals can be short, such as ETH.P=-40%.";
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

/** Returns all settings of a draft in the form of the API. Equal values have the same text. */
function valuesOf(d: Draft) {
  const decimal = (n: string | null) => trim(n ?? "0");
  const perpetual = hasPerpetuals(d);
  return {
    quote: d.quote.trim().toUpperCase(),
    weights: weightsOf(d.weights) ?? {},
    symbols: listOf(d.symbols),
    ...(!perpetual && { drift: decimal(fractionOf(d.drift)), every: d.every, add: decimal(numberOf(d.add)) }),
    trading: {
      budget: decimal(numberOf(d.budget)),
      ...(perpetual && { leverage: Number(d.leverage) }),
      stop_loss: decimal(fractionOf(d.stop)),
    },
  };
}

const blank: Draft = {
  budget: "",
  weights: "",
  symbols: "",
  drift: "",
  every: "",
  add: "",
  stop: "",
  quote: "",
  leverage: "",
};

/**
 * Returns the request for a valid draft. For a portfolio that exists it has only the fields that differ from before: weights
 * would undo the signals that have come meanwhile.
 */
export function changeOf(d: Draft, before = blank): BasketChange {
  const [is, was] = [valuesOf(d), valuesOf(before)];
  return { ...differing(is, was), trading: differing(is.trading, was.trading) };
}
