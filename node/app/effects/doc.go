// Package effects forecasts what a change does to positions and orders.
//
// A Forecaster sees the commands of a request before they are proposed, and copies the replicated state to a fork before the first.
// In a dry run, it then keeps them from being proposed. Afterwards it applies them to the fork, and runs a trading.Rehearsal for each
// book whose settings or conditions differ: first as it was, so that what happens anyway is no effect, and then as it is to be.
// The books commit their steps to the fork, where risk limits and portfolios act as they do in the log. The price stands still, and
// every order is accepted. At the end, each book's holdings are compared with those from before.
//
// Any node can forecast, once it has caught up with the leader. It reads prices and candles from the exchange, and sends it nothing else.
// A forecast that fails or takes too long fails no change: what it has not found out is in api.Effects.Unknown.
//
// A new setting or command needs no code here.
package effects
