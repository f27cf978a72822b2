package backtest

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Coverage says for how much of its period a backtest had trades or candles.
type Coverage struct {
	// The period that was asked for. Where none was given, it begins or ends with the data.
	From exchange.Micros `json:"from"`
	To   exchange.Micros `json:"to"`
	// Fraction of the period that is not in a gap.
	Share   decimal.Decimal `json:"share"`
	Gaps    int             `json:"gaps"`                 // number of gaps
	Longest Gap             `json:"longest_gap,omitzero"` // missing without gaps
}

// Gap is a time whose trades or candles are missing. Candles without trades count as missing.
type Gap struct {
	From exchange.Micros `json:"from"`
	To   exchange.Micros `json:"to"`
}

// gaps counts gaps that do not overlap. The zero value has none.
type gaps struct {
	count   int
	length  exchange.Micros // of all together
	longest Gap
}

// add adds the gap between two times.
func (g *gaps) add(from, to exchange.Micros) {
	if g.count == 0 || to-from > g.longest.To-g.longest.From {
		g.longest = Gap{from, to}
	}
	g.count++
	g.length += to - from
}

// watchCandles returns the trades. If they stand for candles, their ids have no holes, so it adds the gaps between the
// candles to candleGaps while they are read.
func (c *Config) watchCandles(trades Trades) Trades {
	if c.CandleMinutes == 0 || c.NoCurve {
		return trades
	}
	c.candleGaps = new(gaps)
	g, minutes := c.candleGaps, c.CandleMinutes
	return func(yield func([]exchange.Trade, error) bool) {
		var end exchange.Micros // of the latest candle
		for batch, err := range trades {
			for i := range batch {
				if at := batch[i].Time; at == end {
					end += exchange.Minutes(minutes)
				} else if at > end {
					start := exchange.CandleStart(at, minutes)
					if end > 0 && start > end {
						g.add(end, start)
					}
					end = start + exchange.Minutes(minutes)
				}
			}
			if !yield(batch, err) {
				return
			}
		}
	}
}

// maxQuiet is the longest time without trades at the start or end of a period that is not a gap. No ids show there whether
// trades are missing or there were none.
const maxQuiet = exchange.Hour

// coverage returns the coverage after the last trade.
func (r *run) coverage() Coverage {
	gaps, first, last, quiet := r.feed.gaps, r.first.Time, r.feed.last.Time, maxQuiet
	if r.config.candleGaps != nil {
		gaps = *r.config.candleGaps
	}
	if minutes := r.config.CandleMinutes; minutes > 0 {
		length := exchange.Minutes(minutes)
		first, last, quiet = exchange.CandleStart(first, minutes), exchange.CandleStart(last, minutes)+length, length-1
	}
	c := Coverage{From: first, To: max(last, r.config.To), Share: decimal.New(1, 0)}
	if r.config.From > 0 {
		c.From = min(first, r.config.From)
	}
	if first-c.From > quiet {
		gaps.add(c.From, first)
	}
	if c.To-last > quiet {
		gaps.add(last, c.To)
	}
	if c.Gaps, c.Longest = gaps.count, gaps.longest; gaps.length > 0 {
		span := c.To - c.From
		c.Share = decimal.NewFromInt(int64(max(span-gaps.length, 0))).DivRound(decimal.NewFromInt(int64(span)), sharePlaces)
	}
	return c
}
