// The draft of a grid in one symbol: its fields follow the suggestion until the user types in them.

import type { Candle, Strategy } from "../api.gen";
import { type Draft, exits, fittingBudget } from "../draft";
import type { Entered, Form } from "../form";
import { shortGrid } from "../ownparams";
import { assets } from "../prices";
import { overview } from "../store";
import { affordableLevels, suggest, withValues } from "./suggestion";

/** The fields that the suggested range fills. */
const rangeFields = ["lower", "upper", "levels", "stop_price"];

function mostLevelsOf(strategy: Strategy, symbol: string, budget: string | undefined): number {
  const quote = assets(symbol)[1];
  const affordable = affordableLevels(budget || fittingBudget(overview.value?.account.limits, quote), quote);
  return Math.min(affordable, Number(strategy.params.find((f) => f.name === "levels")?.high ?? affordable));
}

/** Returns the draft of a new grid with the suggestion that fits the user's entries. */
export function withSuggestion(d: Draft, s: Strategy, symbol: string, candles: Candle[], entered: Entered): Draft {
  const mostLevels = mostLevelsOf(s, symbol, entered.common.budget);
  return withValues(d, suggest(candles, entered.params, mostLevels, s.name === shortGrid));
}

/** Returns what the fields and the backtest of a grid know of the suggestion. Only a new grid has one. */
export function suggestionOf(form: Form, strategy: Strategy, symbol: string, candles: Candle[], isNew: boolean) {
  const offered = isNew && candles.length > 0;
  const ownRange = "lower" in form.entered.params || "upper" in form.entered.params;
  const reset = () => form.forget([...strategy.params, ...exits].filter((f) => rangeFields.includes(f.name)));
  return {
    candles,
    mostLevels: mostLevelsOf(strategy, symbol, form.draft.common.budget),
    /** Whether the range is the suggested one. */
    suggested: offered && !ownRange,
    /** Returns to the suggestion. It is missing while that applies. */
    reset: offered && ownRange ? reset : undefined,
  };
}
