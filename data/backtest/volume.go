package backtest

import (
	"cmp"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// candleVolume limits partial fills on candles. All fills in a candle share a quarter of the previous candle's volume, up to
// all of its own. The quantities along its path would give away the future: where the path turns, and how far it goes.
type candleVolume struct {
	feed  *feed
	start exchange.Micros // of the latest candle with a fill
	taken decimal.Decimal // by the fills in that candle
}

// noVolume is the quantity of the trades of a candle that was imported without volume.
const noVolume exchange.Units = 1

// available returns what earlier fills have left in the current candle.
func (v *candleVolume) available() decimal.Decimal {
	// Each whole trade has a quarter of its candle's volume. The first candle stands in for the one before it.
	own, previous := v.feed.last.Quantity, v.feed.closed.Quantity
	if own == noVolume || previous == noVolume {
		return decimal.Zero
	}
	share := decimal.Min(cmp.Or(previous, own).Decimal(), own.Decimal().Mul(decimal.New(4, 0)))
	if v.start != v.candle() {
		return share
	}
	return decimal.Max(decimal.Zero, share.Sub(v.taken))
}

// take counts a fill.
func (v *candleVolume) take(quantity decimal.Decimal) {
	if start := v.candle(); start != v.start {
		v.start, v.taken = start, decimal.Zero
	}
	v.taken = v.taken.Add(quantity)
}

func (v *candleVolume) candle() exchange.Micros {
	return exchange.CandleStart(v.feed.last.Time, v.feed.minutes)
}
