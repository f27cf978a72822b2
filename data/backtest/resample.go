package backtest

import (
	"math/rand/v2"
	"slices"

	"github.com/shopspring/decimal"
)

// Resampled says how much a result depends on single positions. Each of 1000 runs draws as many positions as the backtest
// has, at random and with replacement, and adds their profits to the budget. Open positions count at the last price.
type Resampled struct {
	ProfitShare Range `json:"profit_share"` // as a fraction of the budget
	// As a fraction of the peak before it. It lacks the falls while a position is open.
	MaxDrawdownShare Range `json:"max_drawdown_share"`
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
	// maxDraws limits the work of a run. More positions are drawn in groups of consecutive ones.
	maxDraws = 1000
)

// resample sets Resampled if there are enough cycles. profits are those of the cycles, and initial is the equity
// at the start.
func (p *Performance) resample(profits []float64, open []OpenPosition, initial decimal.Decimal) {
	if len(profits) < minResampled {
		return
	}
	profits = slices.Clip(profits)
	for _, o := range open {
		profits = append(profits, o.Profit.InexactFloat64())
	}
	var groups []float64
	for group := range slices.Chunk(profits, (len(profits)+maxDraws-1)/maxDraws) {
		sum := 0.0
		for _, profit := range group {
			sum += profit
		}
		groups = append(groups, sum)
	}
	start := initial.InexactFloat64()
	most := max(1, -p.ProfitShare.InexactFloat64()) // loss; only a larger account can lose more than the budget
	random := rand.New(rand.NewPCG(1, 1))
	shares, drawdowns := make([]float64, resampleRuns), make([]float64, resampleRuns)
	for i := range resampleRuns {
		equity, peak, lowest := start, start, 1.0
		for range groups {
			if equity += groups[random.IntN(len(groups))]; equity > peak {
				peak = equity
			} else if equity < lowest*peak {
				lowest = equity / peak
			}
		}
		shares[i], drawdowns[i] = max(equity/start-1, -most), min(1-lowest, most)
	}
	p.Resampled = &Resampled{ProfitShare: rangeOf(shares), MaxDrawdownShare: rangeOf(drawdowns)}
}

// rangeOf returns the range of the values, which it sorts.
func rangeOf(values []float64) Range {
	slices.Sort(values)
	outside := len(values) / 20
	at := func(i int) decimal.Decimal { return decimal.NewFromFloat(values[i]).Round(ratioPlaces) }
	return Range{Low: at(outside), High: at(len(values) - 1 - outside)}
}
