package performance

import (
	"math"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

const (
	year = 365 * exchange.Day
	// minAnnual is the minimum time from the first to the last trade of a run with annual figures. The trades of 30 days
	// begin and end a little within them.
	minAnnual = 30*exchange.Day - 2*exchange.Hour
	// RatioPlaces is the number of decimal places of figures that are computed with floats.
	RatioPlaces = 4
)

// Annual has the figures that refer to a year. They are statistics, computed with floats and rounded to four decimal
// places.
type Annual struct {
	// Compound annual growth rate as a fraction. The annual figures are null if the backtest is shorter than 30 days,
	// or if their divisor is 0.
	CAGR *decimal.Decimal `json:"cagr"`
	// Average daily return divided by the standard deviation of the daily returns, times √365.
	//
	// Days are in UTC, and the risk-free rate is 0. A backtest on weekly candles uses weekly returns.
	Sharpe *decimal.Decimal `json:"sharpe"`
	// Like sharpe, but only days with a loss count for the deviation.
	Sortino *decimal.Decimal `json:"sortino"`
	// CAGR divided by the maximum drawdown as a fraction.
	Calmar *decimal.Decimal `json:"calmar"`
}

// Annual returns the annual figures of the periods that have ended. span is the time from the first trade to the last, growth is
// the final equity divided by the initial equity, and drawdown is the maximum drawdown as a fraction.
func (p *Periods) Annual(span exchange.Micros, growth, drawdown float64) Annual {
	if span < minAnnual {
		return Annual{}
	}
	cagr := math.Pow(max(growth, 0), float64(year)/float64(span)) - 1
	returns := make([]float64, 0, len(p.equity))
	sum := 0.0
	for i, equity := range p.equity[1:] {
		change := 0.0
		if p.equity[i] > 0 {
			change = equity/p.equity[i] - 1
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
	scale := mean * math.Sqrt(float64(year)/float64(p.length))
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
		d := decimal.NewFromFloat(quotient).Round(RatioPlaces)
		return &d
	}
	return nil
}
