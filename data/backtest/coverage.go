package backtest

import (
	"time"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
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

// Gap is a time whose trades or candles are missing.
type Gap struct {
	From exchange.Micros `json:"from"`
	To   exchange.Micros `json:"to"`
}

// Gaps counts gaps that do not overlap. The zero value has none.
type Gaps struct {
	count   int
	length  exchange.Micros // of all together
	longest Gap
}

// Add adds the gap between two times.
func (g *Gaps) Add(from, to exchange.Micros) {
	if g.count == 0 || to-from > g.longest.To-g.longest.From {
		g.longest = Gap{from, to}
	}
	g.count++
	g.length += to - from
}

// maxQuiet is the longest time without trades at the start or end of a period that is not a gap. No ids show there whether
// trades are missing or there were none.
const maxQuiet = exchange.Micros(time.Hour / time.Microsecond)

// coverage returns the coverage after the last trade.
func (r *run) coverage() Coverage {
	gaps, first, last, quiet := r.feed.gaps, r.first.Time, r.feed.last.Time, maxQuiet
	if minutes := r.config.CandleMinutes; minutes > 0 {
		length := exchange.Micros(minutes) * 60 * 1_000_000
		first, last, quiet = exchange.CandleStart(first, minutes), exchange.CandleStart(last, minutes)+length, max(quiet, length-1)
		if r.config.MissingCandles != nil {
			gaps = *r.config.MissingCandles
		}
	}
	c := Coverage{From: first, To: max(last, r.config.To), Share: decimal.New(1, 0)}
	if r.config.From > 0 {
		c.From = min(first, r.config.From)
	}
	if first-c.From > quiet {
		gaps.Add(c.From, first)
	}
	if c.To-last > quiet {
		gaps.Add(last, c.To)
	}
	if c.Gaps, c.Longest = gaps.count, gaps.longest; gaps.length > 0 {
		span := c.To - c.From
		c.Share = decimal.NewFromInt(int64(max(span-gaps.length, 0))).DivRound(decimal.NewFromInt(int64(span)), sharePlaces)
	}
	return c
}
