package performance

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
)

// Periods has an account's equity at the end of each day in UTC. If its prices are from longer candles, the periods are those
// candles, since the prices within them are unknown.
type Periods struct {
	length exchange.Micros
	first  exchange.Micros // start of the first period
	end    exchange.Micros // of the current period
	equity []float64       // the first element is the initial equity
}

// NewPeriods returns the periods of an account that starts at a time. candleMinutes is 0 for real trades.
func NewPeriods(start exchange.Micros, candleMinutes int, initial float64) Periods {
	minutes := max(candleMinutes, 24*60)
	first, length := exchange.CandleStart(start, minutes), exchange.Minutes(minutes)
	return Periods{length: length, first: first, end: first + length, equity: []float64{initial}}
}

// Sum returns the periods of an account that has the profits of one or more parts. They have the longest length among these.
func Sum(initial float64, parts []Periods) Periods {
	first := slices.MinFunc(parts, func(a, b Periods) int { return cmp.Compare(a.first, b.first) }).first
	var length, last exchange.Micros
	for _, p := range parts {
		length, last = max(length, p.length), max(last, p.end-p.length)
	}
	sum := NewPeriods(first, int(length/exchange.Minute), initial)
	for sum.end-length < last {
		equity := initial
		for _, p := range parts {
			equity += p.equity[min(max(int((sum.end-p.first)/p.length), 0), len(p.equity)-1)] - p.equity[0]
		}
		sum.Advance(sum.end, equity)
	}
	return sum
}

// End returns when the current period ends.
func (p *Periods) End() exchange.Micros { return p.end }

// Advance ends all periods that are over at the time now, with the given equity.
func (p *Periods) Advance(now exchange.Micros, equity float64) {
	for ; p.end <= now; p.end += p.length {
		p.equity = append(p.equity, equity)
	}
}

// Adjust replaces the initial equity and that at the end of each period, in the order of time.
func (p *Periods) Adjust(adjusted func(at exchange.Micros, equity float64) float64) {
	for i, equity := range p.equity {
		p.equity[i] = adjusted(p.first+exchange.Micros(i)*p.length, equity)
	}
}
