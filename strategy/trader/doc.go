// Package trader carries out the plans of strategies at the exchange.
//
// A Book runs one strategy in one symbol. It is a state machine without I/O: its owner passes it
// trades, order updates and the outcomes of calls, and performs the Actions that it returns. A
// backtest performs them at once; a Trader performs them concurrently, so that a slow response
// of the exchange never holds up the symbol.
//
// # Protocol
//
// Every order has a key, its client order id, which is used once. Before an order is sent, the
// replicated log has a step with the order as pending (strategy.Step). After a failover, the new
// owner of the symbol therefore knows every order that may exist. It continues with everything
// whose outcome is known and queries the rest:
//
//	pending   committed; sent at most once, before Order.SendBy
//	unknown   the outcome of sending is not known: queried until it is, or until giveUpAfter
//	open      accepted by the exchange
//	closed    final, with all fills
//	void      certainly not accepted
//	missing   not found for giveUpAfter; the position continues with another order
//
// An order that is missing stays in the log, and Reconcile looks for it for an hour. If the exchange
// accepts it after all, it is booked on its position, and cancelled if another order has replaced it.
// An unknown order blocks its position and its part of the budget, nothing else.
//
// # Positions and remainders
//
// A position ends when it has no open order and holds less than the exchange would sell. What it
// still holds becomes the book's remainder, which the next sell order includes. The books
// therefore agree with the account exactly. The remainder is negative if a late order has sold more
// than its position held; then the next position sells less.
//
// Positions that an exit closes and that are too small alone are sold together: one takes over the
// remainder, to which the others go. The remainder counts towards the budget, and has a stop of its own.
//
// A position that goes on for years is renewed: a new one takes its coins without an order; see renew.go.
//
// # Parts of a Book
//
// Book connects these types, none of which knows it:
//
//	positionSet  the open and ended positions, and what they use of the budget
//	CandleSet    the strategy's series of candles
//	exitRules    the prices and times at which positions are sold
//	calls        cancellations and queries of orders, and when an order is given up
//	pauses       which orders wait after failures
//	balance      when to read the balance after a sale that it did not cover
//	otherStops   the places for stops that other books and the user take
package trader
