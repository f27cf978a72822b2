// What the page knows of the parameters of dca, naive and grid: their names, and when they are in use.

type Params = Record<string, string>;

/** Reports whether a strategy is dca's mirror image, which only sells short. */
export const isShortDCA = (strategy: string) => strategy === "dca-short";

/** Reports whether a strategy is dca, in either direction. */
export const isDCA = (strategy: string) => strategy === "dca" || isShortDCA(strategy);

/** The two directions of the grid on a perpetual. */
export const [longGrid, shortGrid] = ["grid-long", "grid-short"];

/** Reports whether a strategy is the grid on a perpetual, in either direction. */
export const isPerpetualGrid = (strategy: string) => strategy === longGrid || strategy === shortGrid;

/** Reports whether a strategy is a grid, on spot or on a perpetual. */
export const isGrid = (strategy: string) => strategy === "grid" || isPerpetualGrid(strategy);

/** Reports whether a strategy's take-profit is its parameter profit_target. */
export const hasProfitTarget = (strategy: string) => isDCA(strategy) || strategy === "naive";

/** The exits that its own take-profit replaces. They are offered only if a running strategy has them. */
export const replacedExits = ["take_profit", "trailing_from"];

/** The settings that a grid on a perpetual refuses: it would open again what another exit has closed, and its lots are fixed. */
const notOfPerpetualGrid = [...replacedExits, "stop_loss", "trailing_stop", "take_profit_table", "max_age", "reinvest"];

/** Returns the exits that a new strategy does not take. canEnd says that it trades one spot symbol, and so can have a stop price. */
export function refusedExits(strategy: string, canEnd: boolean): string[] {
  if (isPerpetualGrid(strategy)) return notOfPerpetualGrid;
  if (strategy === "grid") return canEnd ? [...replacedExits, "stop_loss", "trailing_stop"] : replacedExits;
  return hasProfitTarget(strategy) ? replacedExits : [];
}

const targetNames = new Map([
  ["profit_target", "take-profit"],
  ["take_profit", "fixed take-profit"],
]);

const dcaNames = new Map([
  ...targetNames,
  ["safety_orders", "safety orders"],
  ["deviation", "deviation"],
  ["step_scale", "step scale"],
  ["volume_scale", "volume scale"],
  ["trail", "trailing distance"],
  ["first_scale", "first purchase ratio"],
  ["rsi_below", "RSI below"],
  ["rsi_period", "RSI period"],
  ["rsi_minutes", "RSI timeframe"],
]);

const shortNames = new Map([...dcaNames, ["first_scale", "first sale ratio"], ["rsi_below", "RSI above"]]);

/** Returns the name that a setting has in a strategy, as within a sentence, if that is not its usual one. */
export function nameIn(strategy: string, name: string): string | undefined {
  if (isDCA(strategy)) return (isShortDCA(strategy) ? shortNames : dcaNames).get(name);
  return hasProfitTarget(strategy) ? targetNames.get(name) : undefined;
}

/** Is nameIn for a label. */
export const labelIn = (strategy: string, name: string) =>
  nameIn(strategy, name)?.replace(/^./, (first) => first.toUpperCase());

/** The values with which dca's trail and start condition are switched on. */
export const usualValues = { trail: "0.002", rsi_below: "30" };

/** Reports whether the text of a setting is something other than 0. An invalid text is, so that its error is shown. */
export const isOn = (text = "0") => !/^0+(\.0*)?%?$/.test(text);

/** Reports whether a strategy with these parameters has a trailing take-profit. */
export const trails = (strategy: string, params: Params = {}) => isDCA(strategy) && isOn(params.trail);

/** Reports whether it is dca, and starts its positions by the RSI. */
export const startsByRSI = (strategy: string, params: Params = {}) => isDCA(strategy) && isOn(params.rsi_below);

/** Reports whether it is a grid with a given range. */
const hasRange = (strategy: string, params: Params) =>
  strategy === "grid" && (isOn(params.lower) || isOn(params.upper));

type Pair = Record<"low" | "high", [name: string, words: string]>;

const gridRange: Pair = { low: ["lower", "the lower price"], high: ["upper", "the upper price"] };

/** The two parameters of a strategy of which the first must be the smaller one, with their names in a sentence. */
export const orderedParams = new Map<string, Pair>([
  ["grid", gridRange],
  [longGrid, gridRange],
  [shortGrid, gridRange],
  ["trend", { low: ["fast", "fast"], high: ["slow", "slow"] }],
  ["reversion", { low: ["buy_below", "buy below"], high: ["sell_above", "sell above"] }],
]);

/** Reports whether a parameter describes the RSI of dca, but does not switch it on. */
export const describesRSI = (strategy: string, name: string) =>
  isDCA(strategy) && (name === "rsi_period" || name === "rsi_minutes");

/** Reports whether a parameter is the width of a grid on a perpetual. Forms need that grid's range, to propose its stop price. */
export const isReplacedByRange = (strategy: string, name: string) => isPerpetualGrid(strategy) && name === "width";

/** Reports whether a parameter is one of the options of dca or grid, and is not in use. */
export function isUnused(strategy: string, params: Params, name: string): boolean {
  if (isReplacedByRange(strategy, name)) return true;
  if (isGrid(strategy)) return ["buy_above", "spacing", "trail_up"].includes(name) && !isOn(params[name]);
  if (!isDCA(strategy)) return false;
  if (name === "trail") return !trails(strategy, params);
  if (name === "first_scale") return Number(params.first_scale ?? 1) === 1;
  return name.startsWith("rsi_") && !startsByRSI(strategy, params);
}

/** Reports whether a strategy needs a price that other strategies can do without. */
export const isRequired = (strategy: string, name: string) =>
  isPerpetualGrid(strategy) && ["lower", "upper", "stop_price"].includes(name);

/** Reports whether the value of a parameter matters, given the others. */
export function hasEffect(strategy: string, params: Params, name: string): boolean {
  if (describesRSI(strategy, name)) return startsByRSI(strategy, params);
  if (strategy !== "grid") return !isReplacedByRange(strategy, name);
  if (name === "width") return !hasRange(strategy, params);
  return name !== "trail_up" || hasRange(strategy, params);
}

/** Returns the parameters that are in use. Only those are shown in summaries, and sent. */
export const usedParams = (strategy: string, params: Params): Params =>
  Object.fromEntries(Object.entries(params).filter(([name]) => !isUnused(strategy, params, name)));

/** Returns the length of the candles that a built-in strategy decides on, in minutes, if it has any. */
export function timeframeOf(strategy: string, params: Params): number | undefined {
  const minutes = startsByRSI(strategy, params) ? params.rsi_minutes : params.minutes;
  return minutes === undefined ? undefined : Number(minutes);
}
