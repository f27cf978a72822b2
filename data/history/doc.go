// Package history imports historical market data into a node's database.
//
// An Importer stores files of trades and candles. A Downloader fetches such files
// from the exchange's archive and imports them. A Filler requests trades that are missing
// between stored ones from the exchange's API.
//
// Commands create them and call Run, which blocks until the work is done. Everything that
// is stored remains stored when Run fails or is canceled, and the next Run continues from
// there without storing anything twice. Memory use does not depend on the amount of data.
//
// The package accesses the database through the interfaces ImportStore, TradeStore,
// HoleFinder and Sink.
package history
