// Package series computes series of numbers and conditions from candles, and trades on them.
//
// A Builder makes a Graph, which never sees a price. The value of each node depends only on its candle and earlier ones, so
// a graph cannot look ahead. An Evaluator computes the nodes on the window of strategy.Series.Window. A node gives it the
// closed candles, and a backtest also the rest of their block: the code is the same, and so are the bits of the values. The
// trials of a search share the results of indicators. Rules is the strategy that buys and sells by a graph.
//
// A value that is not defined is NaN. A condition is 1, 0 or NaN.
package series
