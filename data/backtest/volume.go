package backtest

import (
	"cmp"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// noVolume is the quantity of the trades of a candle that was imported without volume.
const noVolume exchange.Units = 1

// candleVolume returns the limit of partial fills in the current candle, and the candle's start. All fills in a candle share a
// quarter of the previous candle's volume, up to all of its own. The quantities along its path would give away the future:
// where the path turns, and how far it goes.
func (f *feed) candleVolume() (quantity decimal.Decimal, start int64) {
	start = int64(exchange.CandleStart(f.last.Time, f.minutes))
	// Each whole trade has a quarter of its candle's volume. The first candle stands in for the one before it.
	own, previous := f.last.Quantity, f.closed.Quantity
	if own == noVolume || previous == noVolume {
		return decimal.Zero, start
	}
	return decimal.Min(cmp.Or(previous, own).Decimal(), own.Decimal().Mul(decimal.New(4, 0))), start
}
