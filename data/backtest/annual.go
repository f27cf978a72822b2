package backtest

import (
	"math"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	year = 365 * exchange.Day
	// minAnnual is the minimum time from the first to the last trade of a run with annual figures. The trades of 30 days
	// begin and end a little within them.
	minAnnual = 30*exchange.Day - 2*maxQuiet
	// ratioPlaces is the number of decimal places of figures that are computed with floats.
	ratioPlaces = 4
)

// Annual has the figures that refer to a year. They are statistics, computed with floats and rounded to four decimal
// places.
type Annual struct {
	// Compound annual growth rate as a fraction. The annual figures are null if the backtest is shorter than 30 days,
	// or if their divisor is 0.
	CAGR *decimal.Decimal `json:"cagr"`
	// Average daily return divided by the standard deviation of the daily returns, times √365.
	//
	// Days are in UTC, and the risk-free rate is 0.
	Sharpe *decimal.Decimal `json:"sharpe"`
	// Like sharpe, but only days with a loss count for the deviation.
	Sortino *decimal.Decimal `json:"sortino"`
	// CAGR divided by the maximum drawdown as a fraction.
	Calmar *decimal.Decimal `json:"calmar"`
}

// annual returns the annual figures of a run. growth is the final equity divided by the initial equity, and
// drawdown is the maximum drawdown as a fraction. days has the initial equity, and then the equity at the end
// of each day.
func annual(span exchange.Micros, growth, drawdown float64, days []float64) Annual {
	if span < minAnnual {
		return Annual{}
	}
	cagr := math.Pow(max(growth, 0), float64(year)/float64(span)) - 1
	returns := make([]float64, 0, len(days))
	sum := 0.0
	for i, equity := range days[1:] {
		change := 0.0
		if days[i] > 0 {
			change = equity/days[i] - 1
		}
		returns = append(returns, change)
		sum += change
	}
	mean := sum / float64(len(returns))
	var deviation, loss float64
	for _, change := range returns {
		deviation += (change - mean) * (change - mean)
		loss += min(change, 0) * min(change, 0)
	}
	scale := mean * math.Sqrt(float64(year/exchange.Day))
	return Annual{
		CAGR:    ratio(cagr, 1),
		Sharpe:  ratio(scale, math.Sqrt(deviation/float64(len(returns)-1))),
		Sortino: ratio(scale, math.Sqrt(loss/float64(len(returns)))),
		Calmar:  ratio(cagr, drawdown),
	}
}

// ratio returns a / b, or nil if the quotient is not a finite number.
func ratio(a, b float64) *decimal.Decimal {
	if quotient := a / b; !math.IsInf(quotient, 0) && !math.IsNaN(quotient) {
		d := decimal.NewFromFloat(quotient).Round(ratioPlaces)
		return &d
	}
	return nil
}

// days has the equity at the end of each day of a run, in UTC.
type days struct {
	first  exchange.Micros // start of the first day
	end    exchange.Micros // of the current day
	equity []float64       // the first element is the budget
}

func newDays(start exchange.Micros, budget decimal.Decimal) days {
	first := start - start%exchange.Day
	return days{first: first, end: first + exchange.Day, equity: []float64{budget.InexactFloat64()}}
}

// advance ends all days that are over at the time now, with the given equity.
func (d *days) advance(now exchange.Micros, equity float64) {
	for ; d.end <= now; d.end += exchange.Day {
		d.equity = append(d.equity, equity)
	}
}
