// Package sim is a simulated exchange: it keeps the orders and balances of its
// accounts and fills the orders when trades reach their price.
//
// An Engine is the matching engine with all state. Its methods are safe for concurrent
// use, and it starts no goroutines. Trades come from a feed that the caller runs: Replay
// replays past trades, Walk makes the trades of Generators, which
// compute lively, realistic or classic prices from a seed. Clients reach an Engine through package
// exchange/sim/binanceserver, which speaks Binance's protocol, exchange/sim/okxserver, which speaks OKX's, or in the same
// process through Client, which implements exchange.Exchange for tests and backtests.
//
// A GeneratedMarket has the trades of Generators without an Engine, as market data for package
// exchange/paper.
//
// # Matching
//
// A limit order rests until a trade goes strictly through its price: below that of a buy,
// above that of a sell. Then it fills completely, at its own price and as maker. With
// Config.PartialFills, the orders share the quantity of the trade in
// price-time priority instead. Orders never match each other.
//
// A limit order is marketable if the last trade is already through its price. It fills at once, at the price of that trade
// and as taker. With Config.PartialFills, its remainder takes the following trades at their prices, and rests from the first
// one that is not through its price.
//
// A market order fills at once, at the price of the last trade and as taker. It expires if
// there was no trade yet. With Config.PartialFills it gets at most the quantity of that
// trade, and the rest expires. Limit orders that are immediate or cancel, or fill or kill, fill in
// the same way if that price is as good as theirs.
//
// A stop order is triggered by a trade at its stop price or beyond. It then becomes a
// market or limit order, for which this trade is the last
// one. A buy without a limit price locks what it costs at its stop price. If the price has
// jumped so far that the account cannot pay for the order, the order expires.
//
// The two orders of an OCO lock the higher of their two amounts. When one of them is
// triggered or has its first fill, the other expires.
//
// Engine.Amend changes the quantity or the prices of an open order, and with them what it locks.
//
// # Perpetuals
//
// An account has one Position in each perpetual, with isolated margin. Market orders open it, and reduce-only market
// orders and stop-losses close it. They lock nothing, and the margin is not part of the balances. A trade liquidates
// positions before it triggers stops. The caller settles funding, with NextFunding and Engine.Fund.
//
// With Config.Netting, an order against the position closes it, and its rest opens the opposite one. A reduce-only order is
// cut down to the position, a stop only when it is triggered. Limit orders are accepted too; see LimitExits.
// Positions are liquidated by a mark
// price, which is the last price unless Engine.ShiftMark moves it, and pay LiquidationFee. Liquidations, Engine.Deleverage and
// Engine.Settle are orders of the account, not bills. Each fill has a trade id of its own. Besides its margin and fee, an
// entry needs free money for its loss at the mark price.
//
// # Ordering
//
// All events of an Engine have one order. A trade is delivered to the listeners of its
// symbol before the reports of the fills that it causes.
//
// # Slow consumers
//
// An Engine never waits for a listener. Feeds may do so: a Replay at full speed waits
// until the listeners have received its trades.
//
// # Persistence
//
// With a data directory, the state survives a crash of the process, but not a loss of
// power. Every change is appended to a log before it is applied and answered. New replays
// the log, which is replaced by a snapshot when it has grown. If a change cannot be
// logged or journalled, it is not made. Trades, closed orders and fills are kept up to
// the limits in Config, and klines up to KeptMinutes; older ones are deleted.
package sim
