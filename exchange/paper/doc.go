// Package paper trades with play money on the prices of a market, such as a real exchange's.
//
// A Client takes its market data from a Market and keeps the orders itself, in a sim.Engine. It fills
// them with the trades that pass through StreamTrades, after the caller has seen them. An order rests
// until a trade that happened after it was accepted goes strictly through its price. A market order or a
// marketable limit order gets the price of the last trade.
//
// # Clusters
//
// Each node has a Client of its own, and nothing is shared but the replicated log. A Client keeps the
// orders of the symbols that its node trades, according to Config.Lease. When the node gets a symbol,
// the Client first gets the symbol's orders from the log, with Config.Orders, and then matches the
// trades since the log's latest news: at most 20,000, so that orders can stay open that an older trade
// would have filled. Without the lease, it fills nothing, and calls about orders fail with
// exchange.ErrUnavailable.
//
// An order that the log does not know the outcome of has ended without a fill. The trader can then
// place it again.
package paper
