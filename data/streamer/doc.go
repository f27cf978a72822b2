// Package streamer receives trades and order updates from the exchange and
// publishes them on the bus.
//
// A Streamer publishes the trades of one symbol twice: on TRADE_EVENTS:<SYMBOL> when they
// arrive, for traders and viewers, and on TRADE_HISTORY:<SYMBOL> complete and in order, for
// the collector and the aggregator. The node starts one for each symbol that needs trades.
// An Orders publishes the updates of the account's orders on ORDERS:<SYMBOL>. The node runs
// a single one, because the exchange has one order stream per account.
//
// A Price has the latest price of a symbol and its age, for traders, limits, signals and the
// status. While the stream is quiet or broken, the node's Poller keeps it current.
//
// Before it: the exchange client (package exchange/binance, or exchange/sim) calls the
// Streamer for each trade of the symbol. After it: package bus delivers the trade to the
// trader, and the history to the collector and the aggregator.
//
// Ordering: the history has each trade once, in order of id, without gaps. After a
// reconnect, and after a start if trades are stored already, it first fetches the trades
// that were missed, within the exchange's limits. Live trades do not wait for that. Trades
// that the exchange no longer has are logged and counted (Stats.Missing).
//
// Slow consumers: publishing blocks while a lossless subscription of the topic is full.
// A slow disk fills the queue between stream and history (exchange.TradeQueue), never that
// of a trader. When that queue is full, its trades are dropped and fetched again later.
//
// Trade ids are checked: when an id jumps, the exchange has to confirm that its
// trades have got that far, or the trade is dropped. When ids start again from a low
// number, as after a reset of the exchange's testnet, the Streamer continues with
// the new ids.
package streamer
