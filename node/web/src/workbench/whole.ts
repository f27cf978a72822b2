// A basket's backtest in the form of one symbol's, so that the same components show both.

import type { Backtest, BacktestChart } from "../api.gen";

/** Returns a chart with the figures and the curve of its whole basket, if it has them. Candles and trades stay those of its symbol. */
export function wholeOf(chart: BacktestChart): BacktestChart {
  if (!chart.basket?.equity) return chart;
  const { equity, budget, profits, ...figures } = chart.basket;
  // Where the basket lacks one of these figures, the symbol's must not take its place.
  const { funding, resampled, break_even_slippage, ...rest } = chart.result;
  return { ...chart, equity, result: { ...rest, ...figures, settings: { ...rest.settings, budget } } };
}

/** Returns a kept backtest with the summary of its whole basket, if it has one. */
export const withWholeSummary = <B extends Backtest>(b: B): B =>
  b.basket_summary ? { ...b, summary: b.basket_summary } : b;
