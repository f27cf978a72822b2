// A basket's backtest in the form of one symbol's, so that the same components show both.

import type { Backtest, BacktestChart } from "../api.gen";

/** Returns the chart with the basket's figures and equity curve, if present. Its candles and trades are unchanged. */
export function wholeOf(chart: BacktestChart): BacktestChart {
  if (!chart.basket?.equity) return chart;
  const { equity, budget, profits, ...figures } = chart.basket;
  // Drop the symbol's optional figures, so that they are not shown as the basket's.
  const { funding, resampled, break_even_slippage, ...rest } = chart.result;
  return { ...chart, equity, result: { ...rest, ...figures, settings: { ...rest.settings, budget } } };
}

/** Returns a saved backtest with the basket's summary, if present. */
export const withWholeSummary = <B extends Backtest>(b: B): B =>
  b.basket_summary ? { ...b, summary: b.basket_summary } : b;
