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
// place it again. Only a perpetual's stop counts as placed.
//
// # Perpetuals
//
// A new owner also restores the position and the bill cursor, with Config.Position. It derives the bills that the log lacks
// from the market again, and a bill's id is its time, so each is booked once. One-minute candles stand in for missed trades
// beyond the 20,000, for up to two weeks.
//
// A funding payment depends only on the position's size at its time, the last price before it, and the market's rate. So it
// can be settled late, even after the position has ended. A rate that is not published within ten minutes counts as missing;
// see sim.NextFunding. While rates cannot be read, nothing is assumed.
package paper
