package backtest

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Period has trades in memory for the backtests of a search. These have the same results as on their own, but share the
// candles, the indicators of series, and an index of the prices. It is safe for concurrent use.
type Period struct {
	batches [][]exchange.Trade
	index   []index // by batch
	ranges  ranges  // if the trades are made from candles
	candles *Candles
	past    *strategy.Past
	others  sharedPages
}

// span summarizes spanLength trades, or the last ones of a batch.
type span struct {
	low, high   exchange.Units // low is 0 if trades are missing or invalid
	close       exchange.Units
	start, time exchange.Micros // of the first and the last trade
}

const spanLength = 16

// index has the spans of a batch, and a wide one for each spanLength of these.
type index struct{ spans, wide []span }

// join returns the span of successive ones.
func join(spans []span) span {
	all := spans[len(spans)-1]
	for _, s := range spans {
		all.low, all.high = all.low.Min(s.low), all.high.Max(s.high)
		all.start = min(all.start, s.start)
	}
	return all
}

// NewPeriod returns the period of the trades, which must not change. No batch may be empty. They are a part of the trades
// of candles, which has the history before them, or is nil if there is none. Indicators use up to about memory bytes.
func NewPeriod(batches [][]exchange.Trade, candles *Candles, memory int64) *Period {
	if candles == nil {
		candles = NewCandles(nil, batches)
	}
	candles = candles.since(batches[0][0])
	load := func(minutes int) strategy.Candles {
		all, last := candles.all(minutes), batches[len(batches)-1]
		return all.Between(batches[0][0].Time, last[len(last)-1].Time, minutes)
	}
	p := &Period{batches: batches, index: make([]index, len(batches)), candles: candles, past: strategy.NewPast(load, memory)}
	p.others.parts = make(map[page][]*strategy.PastSeries)
	var before exchange.Trade
	for i, batch := range batches {
		p.ranges.add(batch)
		x := &p.index[i]
		x.spans = make([]span, 0, len(batch)/spanLength+1)
		for trades := range slices.Chunk(batch, spanLength) {
			s := span{low: trades[0].Price, start: trades[0].Time}
			for _, t := range trades {
				if s.low, s.high = s.low.Min(t.Price), s.high.Max(t.Price); t.ID != before.ID+1 || t.Time < before.Time || t.Quantity <= 0 {
					s.low = 0
				}
				before = t
			}
			s.close, s.time = before.Price, before.Time
			x.spans = append(x.spans, s)
		}
		for spans := range slices.Chunk(x.spans, spanLength) {
			x.wide = append(x.wide, join(spans))
		}
	}
	return p
}

// FirstPrice returns the price of the first trade.
func (p *Period) FirstPrice() exchange.Units { return p.batches[0][0].Price }

// Task returns the backtest of the period with a configuration. Its Config must be used only with its Trades.
func (p *Period) Task(config Config) Task {
	config.period = p
	return Task{Config: config, Trades: func(yield func([]exchange.Trade, error) bool) {
		for _, batch := range p.batches {
			if !yield(batch, nil) {
				return
			}
		}
	}}
}
