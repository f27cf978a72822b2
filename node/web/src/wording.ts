// The node writes its messages for the command line. This gives them the page's names for fields, buttons and positions.

import { exitFields, phrases } from "./api.gen";
import { count, moment } from "./format";

/** The commands that the page has a control for. The first match counts. */
const controls: [RegExp, string][] = [
  [/^resume/, "“Resume”"],
  [/^halt$/, "“Halt”"],
  [/^sell/, "“Sell”"],
  [/^trade allow-real-money/, "“Allow real money”"],
  [/^limits set/, "“Risk limits”"],
  [/^position add/, "the position's “Add funds”"],
  [/^position close/, "the position's “Close”"],
  [/^position set/, "the position's “Stop price” or “Take-profit price”"],
  [/^(trade )?positions/, "“Open positions”"],
  [/^order cancel/, "the order's “Cancel”"],
  [/^orders/, "“Orders”"],
  [/^balance/, "“Balances”"],
  [/^cluster status/, "“Cluster”"],
  [/^(trade|basket) stop.* --sell/, "“Stop and sell”"],
  [/^(trade|cluster) remove/, "“Remove”"],
  [/^(trade|basket) settings(?!.*--exits)/, "“Settings”"],
  [/^basket start/, "“Start” or “Settings”"],
  [/^trade start/, "“Start a strategy”"],
  [/^data (download|import)/, "the workbench's “Data”"],
];

/** Returns the name of a setting as forms have it, in lower case. */
export const fieldName = (name: string) =>
  name === "minutes" ? "timeframe" : name.replace(/^(stop|take)_(loss|profit)/, "$1-$2").replace(/_/g, " ");

const sameName = [
  ...exitFields.map((f) => f.name),
  ...["budget", "reinvest", "leverage", "weights", "symbols", "drift"],
  ...["safety_orders", "step_scale", "volume_scale", "trail_up", "buy_above", "buy_below", "sell_above"],
];

/** The fields of forms, by the names of their flags with underscores. */
const fields = new Map([
  ...sameName.map((name) => [name, fieldName(name)] as const),
  ["profit_target", "take-profit"],
  ["first_scale", "first order ratio"],
  ["rsi_below", "RSI level"],
  ["hold", "max positions"],
  ["quote", "quote asset"],
  ["every", "schedule"],
  ["add", "deposit"],
  ["own", "“Use these coins”"],
  ["max_delay", "the maximum delay of"],
  ["min_profit", "the minimum profit"],
]);

export const positionName = (p: { symbol: string; book: string; number: number }) =>
  `${p.book} #${p.number} on ${p.symbol}`;

/** Returns the source of a regular expression that matches a phrase, with a group for each %s (a word) and %d. */
export const patternOf = (phrase: string) =>
  phrase
    .replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")
    .replaceAll("%s", "(\\w+)")
    .replaceAll("%d", "(\\d+)");

const refusals = [phrases.notPossibleNow, phrases.invalidSettings, phrases.invalidRequest].map(patternOf).join("|");

function prose(text: string): string {
  return text
    .replace(new RegExp(`(\\w+ position \\d+: )?(${refusals}): `, "g"), "")
    .replace(/: want /g, ": choose ")
    .replace(/\bto_us (\d+)/g, (_, us) => `the end, ${moment(Number(us))}`)
    .replace(/\bfrom_us (\d+)/g, (_, us) => `the start, ${moment(Number(us))}`)
    .replace(/ \(--set [^)]*\)/g, "")
    .replace(/--own (?=[\d"])/g, "your ")
    .replace("--own: the coins", "your coins")
    .replace(/--hold (\d+) allows/, "its maximum of $1 allows")
    .replace(/--[a-z-]+|\b[a-z]+(_[a-z]+)+\b/g, (name) => fields.get(name.replace("--", "").replace(/-/g, "_")) ?? name)
    .replace(/\b([A-Z\d][A-Z\d.-]{3,})\/([a-z][\w-]*)\/(\d+)/g, "$2 #$3 on $1")
    .replace(/^([A-Z\d][A-Z\d.-]{3,})(?:\/|, (?=\S+:))([a-z][\w-]*)/, "$2 on $1")
    .replace(new RegExp(patternOf(phrases.orderCounts), "g"), (_, side, was, is) =>
      is - was > 0 ? `places ${count(is - was, `${side} order`)}` : `removes ${count(was - is, `${side} order`)}`,
    );
}

/** The advice to download history, which has no quotes. */
const download = /with hedgehog data download (\S+) --timeframe (\w+) --from ([\d-]+).*/;

/** Rewords a message of the node. A command without a control stays as it is, with its flags. */
export function reword(text: string): string {
  const command = (quoted: string) =>
    controls.find(([pattern]) => pattern.test(/^'hedgehog (.*)'$/.exec(quoted)?.[1] ?? ""))?.[1] ?? quoted;
  return text
    .replace(download, "in the workbench's “Data”: $2 candles of $1 from $3")
    .replace("hedgehog data download fetches", "a download in the workbench's “Data” fetches")
    .split(/('hedgehog [^']+'|hedgehog .*)/)
    .map((part, i) => (i % 2 === 1 ? command(part) : prose(part)))
    .join("")
    .replace(/\brun (?=“|the \w+'s “)/g, "use ");
}
