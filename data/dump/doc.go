// Package dump reads files of past trades, aggregate trades and candles: those that the exchange
// publishes, those that hedgehog exports, and those of other programs and spreadsheets.
//
// Open first looks at the beginning of a file, whose format package table finds. It takes the
// columns by the names in the header, or by their form if there is none (columns.go), and finds how
// numbers and times are written, the length of the candles and the order of the rows (survey.go).
// The symbol comes from a column or else from the file's name (name.go). Where a file can be
// read in two ways, Open returns an error that names the option that decides.
//
// Files without a header have the columns of the exchange's archive, or the first six of its candles (see
// layoutByForm for those of other exchanges and MetaTrader, and priceorder.go for other price orders):
//
//   - trades: id, price, quantity, quote quantity, time, buyer is maker, best match;
//   - aggregate trades: id, price, quantity, first trade id, last trade id, time, buyer is
//     maker, best match;
//   - candles (klines): open time, open, high, low, close, volume, close time, quote volume,
//     number of trades, taker buy volume, taker buy quote volume, an unused column.
//
// A Reader must be used by a single goroutine. It returns the rows oldest first, and validates each
// (row.go). It leaves out and counts the irregular rows that the exchange's own files have; see Reader.LeftOut.
// Prices with too many places are rounded or refused by imported.RoundPrice.
//
// Trades in the form of the archive are parsed without splitting their lines and without
// allocating (trade.go), and by Reader.Batches on all cores. Any other line takes the general way.
//
// ReadFunding reads the funding rates of perpetuals. Verify compares a file with the checksum that the exchange publishes.
package dump
