package backtest

import (
	"math/rand/v2"
	"slices"

	"hedgehog/data/performance"
	"hedgehog/exchange/decimal"
)

// Resampled says how much a result depends on single parts of its period. Each of 1000 runs joins 30 pieces of the equity
// curve, drawn at random and with replacement.
type Resampled struct {
	ProfitShare      Range `json:"profit_share"`       // as a fraction of the budget
	MaxDrawdownShare Range `json:"max_drawdown_share"` // as a fraction of the peak before it
}

// Range is where a figure lies in 90 % of the runs. It is lower in 5 %, and higher in 5 %.
type Range struct {
	Low  decimal.Decimal `json:"low"`
	High decimal.Decimal `json:"high"`
}

const (
	// minResampled is the number of closed positions from which a result is resampled.
	minResampled = 30
	resampleRuns = 1000
	// pieces is the number of pieces in a run. With minResampled positions, one is about as long as a position, so that a
	// fall mostly stays together with its recovery.
	pieces = minResampled
)

// resample sets Resampled if there are enough cycles, by a circular block bootstrap of the changes of the equity. budget
// is the equity at the start, without EarlierProfit.
func (p *Performance) resample(curve []Point, budget decimal.Decimal) {
	if p.Cycles < minResampled || len(curve) == 0 {
		return
	}
	n, start, missed := len(curve), budget.Add(p.EarlierProfit).RoughFloat64(), p.missedDrawdown(curve)
	changes, before := make([]float64, n), start
	for i := range curve {
		equity := curve[i].Equity.RoughFloat64()
		changes[i], before = equity-before, equity
	}
	changes = append(changes, changes...) // a piece goes on at the beginning
	length := (n + pieces - 1) / pieces
	most := max(1, -p.ProfitShare.RoughFloat64(), p.MaxDrawdownShare.RoughFloat64()) // loss; only a larger account can lose more than the budget
	random := rand.New(rand.NewPCG(1, 1))
	shares, drawdowns := make([]float64, resampleRuns), make([]float64, resampleRuns)
	for i := range resampleRuns {
		equity, peak, lowest := start, start, 1.0
		for left := n; left > 0; left -= length {
			for _, change := range changes[random.IntN(n):][:min(length, left)] {
				if equity += change; equity > peak {
					peak = equity
				} else if equity < lowest*peak {
					lowest = equity / peak
				}
			}
		}
		shares[i], drawdowns[i] = max(equity/budget.RoughFloat64()-1, -most), min(1-lowest+missed, most)
	}
	p.Resampled = &Resampled{ProfitShare: rangeOf(shares), MaxDrawdownShare: rangeOf(drawdowns)}
}

// missedDrawdown returns by how much MaxDrawdownShare is larger than the points of the curve show.
func (p *Performance) missedDrawdown(curve []Point) float64 {
	seen := 0.0
	for i := range curve {
		seen = max(seen, curve[i].Drawdown.RoughFloat64())
	}
	return max(p.MaxDrawdownShare.RoughFloat64()-seen, 0)
}

// rangeOf returns the range of the values, which it sorts.
func rangeOf(values []float64) Range {
	slices.Sort(values)
	outside := len(values) / 20
	at := func(i int) decimal.Decimal { return decimal.NewFromFloat(values[i]).Round(performance.RatioPlaces) }
	return Range{Low: at(outside), High: at(len(values) - 1 - outside)}
}
