// Package optimize searches for the strategy settings that would have performed best on past
// trades, and measures how they performed afterwards.
//
// A Study divides the period of the trades into walk-forward windows, and each window into an
// in-sample part and an out-of-sample part that follows it. A trial is a backtest of one
// combination of settings on each of the two parts. Each backtest starts with the whole budget
// and no position. Trials are ranked by their in-sample results only. Out-of-sample results
// never influence the search. With several markets, a trial trades each with the same settings and a
// budget of its own.
//
// The Method determines which combinations are tried: all of them, a random sample, or those
// that TPE proposes based on the scores of earlier trials. TPE works in generations of a fixed
// size, so the trials depend only on the configuration and the trades, not on the number of
// jobs. Of two trials with equal scores, the one with the lower settings ranks first.
//
// Run starts the workers and waits for them. They share the trades, candles and indicators (see
// backtest.Period). Each finished trial is written to a Store immediately, and trials that are in the
// store are not run again, so an interrupted study can be continued.
package optimize
