// Package trading runs the books of a node.
//
// A Trader connects a trader.Book with the bus, the exchange and the replicated log. The Book
// decides; the Trader only performs its actions. Calls run concurrently, and their outcomes return
// to the goroutine of Run, which is the only one that uses the Book. A slow response of the
// exchange or of the log therefore never delays the reaction to a trade.
//
// Package parts calls Books.Trade for each book of the symbols that the node owns. Trade starts a
// Trader from the replicated log, and ends it with the lease. All traders share an AccountCache,
// Fees and a SettingsFeed. Risk connects them with the risk limits, and Evidence with the check.
package trading
