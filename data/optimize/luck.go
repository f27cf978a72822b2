package optimize

import (
	"math"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Returns describes the distribution of an account's returns: the changes of its value in periods of equal
// length. The deflated Sharpe ratio is computed from it.
type Returns struct {
	Sharpe   float64 `json:"sharpe"` // mean / standard deviation, 0 if nothing was traded
	Skewness float64 `json:"skewness"`
	Kurtosis float64 `json:"kurtosis"` // 3 for a normal distribution
}

// periods is the number of periods into which a backtest is divided to compute its returns.
const periods = 100

// mark is the end of a period, and the latest price before it.
type mark struct {
	time  exchange.Micros
	price exchange.Units
}

// marksOf returns the marks of a backtest from from to to.
func marksOf(trades *Trades, from, to exchange.Micros) []mark {
	marks := make([]mark, periods)
	for i := range marks {
		end := from + (to-from)*exchange.Micros(i+1)/periods
		marks[i] = mark{end, trades.before(end).Price}
	}
	return marks
}

// account tracks the value of an account from its fills and funding. The value starts at 0, so it is the profit.
type account struct {
	marks       []mark
	base        string // base asset
	cash, units float64
	value       float64   // at the end of the latest finished period
	changes     []float64 // change of the value in each finished period
}

// fill updates the account with a fill. It is used as backtest.Config.Fill.
func (a *account) fill(f exchange.Fill) error {
	a.advance(f.Time)
	quantity := f.Quantity.InexactFloat64()
	amount := quantity * f.Price.InexactFloat64()
	if f.Side == exchange.Buy {
		a.units, a.cash = a.units+quantity, a.cash-amount
	} else {
		a.units, a.cash = a.units-quantity, a.cash+amount
	}
	if f.CommissionAsset == a.base {
		a.units -= f.Commission.InexactFloat64()
	} else {
		a.cash -= f.Commission.InexactFloat64()
	}
	return nil
}

// fund adds a funding payment. It is used as backtest.Config.Funded.
func (a *account) fund(at exchange.Micros, amount decimal.Decimal) {
	a.advance(at)
	a.cash += amount.InexactFloat64()
}

// advance computes the value of the account at the end of each period that has ended by now.
func (a *account) advance(now exchange.Micros) {
	for len(a.changes) < periods {
		end := &a.marks[len(a.changes)]
		if now < end.time {
			return
		}
		value := a.cash
		if a.units != 0 {
			value += a.units * end.price.Float()
		}
		a.changes = append(a.changes, value-a.value)
		a.value = value
	}
}

// returnsOfAll returns the distribution of the returns of the accounts together, at the end of their backtests.
func returnsOfAll(accounts []account) Returns {
	changes := make([]float64, periods)
	for i := range accounts {
		a := &accounts[i]
		a.advance(math.MaxInt64)
		for n, change := range a.changes {
			changes[n] += change
		}
	}
	return returnsOf(changes)
}

func returnsOf(changes []float64) Returns {
	n := float64(len(changes))
	var mean float64
	for _, c := range changes {
		mean += c / n
	}
	var second, third, fourth float64
	for _, c := range changes {
		d := c - mean
		second, third, fourth = second+d*d/n, third+d*d*d/n, fourth+d*d*d*d/n
	}
	if second == 0 {
		return Returns{}
	}
	return Returns{Sharpe: mean / math.Sqrt(second), Skewness: third / math.Pow(second, 1.5), Kurtosis: fourth / (second * second)}
}

// luck returns the probability that the best of the trials would reach the Sharpe ratio of best if the
// expected return of all of them were zero. This is 1 minus the deflated Sharpe ratio of Bailey and López de
// Prado (2014). The more the Sharpe ratios of the trials differ, the higher the probability. luck returns nil
// if the best trial has not traded.
func luck(best Returns, trials []Trial) *float64 {
	if best == (Returns{}) {
		return nil
	}
	n := float64(len(trials))
	var mean, variance float64
	for i := range trials {
		mean += trials[i].In.Returns.Sharpe / n
	}
	for i := range trials {
		d := trials[i].In.Returns.Sharpe - mean
		variance += d * d / max(n-1, 1)
	}
	expected := 0.0 // expected maximum of the Sharpe ratios if no trial has merit
	if n > 1 {
		const euler = 0.5772156649
		expected = math.Sqrt(variance) * ((1-euler)*quantile(1-1/n) + euler*quantile(1-1/(n*math.E)))
	}
	s := best.Sharpe
	deviation := math.Sqrt(max(1-best.Skewness*s+(best.Kurtosis-1)/4*s*s, 1e-9) / (periods - 1))
	p := math.Erfc((s-expected)/deviation/math.Sqrt2) / 2
	return &p
}

// quantile returns the p-quantile of the standard normal distribution.
func quantile(p float64) float64 { return math.Sqrt2 * math.Erfinv(2*p-1) }
