package backtest

import (
	"fmt"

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

// covered returns when the run's data begin and end, and the longest time before or after them that is not a gap.
func (r *run) covered() (first, last, quiet exchange.Micros) {
	minutes := r.config.CandleMinutes
	if minutes == 0 {
		return r.first.Time, r.feed.last.Time, maxQuiet
	}
	length := exchange.Minutes(minutes)
	return exchange.CandleStart(r.first.Time, minutes), exchange.CandleStart(r.feed.last.Time, minutes) + length, length - 1
}

// coverWhole makes the coverage of each result refer to the period of all runs, and warns of those that begin late or end early.
// They share their money, so this changes what the others can buy.
func (w *wallet) coverWhole(results []Result) {
	from, to, tolerance := w.runs[0].covered()
	for _, r := range w.runs {
		first, last, quiet := r.covered()
		from, to, tolerance = min(from, first), max(to, last), max(tolerance, quiet)
	}
	for i, r := range w.runs {
		first, last, _ := r.covered()
		if max(first-from, to-last) <= tolerance {
			continue
		}
		out := &results[i]
		warning := fmt.Sprintf("it has prices only from %s to %s, but the backtest runs from %s to %s",
			minute(first), minute(last), minute(from), minute(to))
		if to-last > tolerance && len(out.Open) > 0 {
			warning += ", so its last position keeps its money from the other symbols"
		}
		out.WarnFirst(WarnShortPeriod, warning+": download the rest, or choose another period")
		out.Coverage = r.coverage(min(from, out.Coverage.From), max(to, out.Coverage.To))
	}
}

// coverage returns the coverage of a period after the last trade. 0 stands for the beginning or the end of the data.
func (r *run) coverage(from, to exchange.Micros) Coverage {
	gaps := r.feed.gaps
	if r.config.candleGaps != nil {
		gaps = *r.config.candleGaps
	}
	first, last, quiet := r.covered()
	c := Coverage{From: first, To: max(last, to), Share: decimal.New(1, 0)}
	if from > 0 {
		c.From = min(first, from)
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
