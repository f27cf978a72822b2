// Package data groups the packages that move and store market data on a node.
//
// A trade event passes through them in this order:
//
//	exchange ──> streamer ──┬─> bus ──> trader (strategy/builtin/naive)
//	                        └─> history ──> bus ──┬─> aggregator ──> bus ──> collector
//	                                              └─> collector ──> storage
//
// In detail:
//
//  1. streamer receives the trade from the exchange and publishes it at once on
//     TRADE_EVENTS:<SYMBOL>. Its history puts the trades in order, fetches those that
//     are missing, and publishes them on TRADE_HISTORY:<SYMBOL>.
//  2. bus appends it to the queue of each subscription.
//  3. collector takes events off its queue in batches and writes them to the
//     database.
//  4. aggregator adds the trade to the open candles and publishes the candles
//     that it completes on OHLC:<SYMBOL>, where collector stores them too.
//
// To read the code in that order, start at Trade in streamer/streamer.go, then
// read Publisher.Publish in bus/bus.go, Run in collector/collector.go, and Run
// in aggregator/aggregator.go.
//
// A slow disk delays the history but loses no trade, and it does not delay traders.
//
// Package publisher replays stored trades on the bus. The other packages work on
// stored trades: history fetches them, export writes them to files, backtest and
// optimize test strategies on them.
package data
