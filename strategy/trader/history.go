package trader

import (
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// CandleBuilder builds the candles of one length from past trades, as a book does.
type CandleBuilder struct{ series *series }

// NewCandleBuilder returns a builder of candles with a length in minutes.
func NewCandleBuilder(minutes int) CandleBuilder {
	s := newSeries(strategy.Series{Minutes: minutes})
	s.keep = math.MaxInt
	return CandleBuilder{s}
}

// Add adds the next trades.
func (b CandleBuilder) Add(trades []exchange.Trade) {
	for i := range trades {
		b.series.add(&trades[i])
	}
}

// Closed returns all candles but the current one. Their Time is 0 before the first trade.
func (b CandleBuilder) Closed() strategy.Candles { return b.series.from(0) }

// Preload gives the series of the builder's length the candles before now. In a backtest it takes the place of
// Book.LoadCandles, and is called before the first trade.
func (c *CandleSet) Preload(now exchange.Micros, b CandleBuilder) {
	if b.series.start == 0 {
		return
	}
	b.series.closeUntil(now)
	closed := b.Closed()
	closed = closed.Between(now, now, b.series.Minutes)
	for _, s := range c.series {
		if s.Symbol != "" || s.Minutes != b.series.Minutes {
			continue
		}
		own := *s
		*s = *b.series
		s.Series, s.keep = own.Series, own.keep
		s.open, s.high, s.low = slices.Clone(closed.Open), slices.Clone(closed.High), slices.Clone(closed.Low)
		s.close, s.volume = slices.Clone(closed.Close), slices.Clone(closed.Volume)
	}
}
