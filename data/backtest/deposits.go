package backtest

import (
	"hedgehog/data/performance"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// deposit is money that is put into a portfolio after its start.
type deposit struct {
	time   exchange.Micros
	amount decimal.Decimal
}

// growth chains the returns of a portfolio between its deposits, so that these count neither as a gain nor against a loss.
type growth struct {
	deposits []deposit       // that are still to come
	added    decimal.Decimal // sum of the others
	equity   float64         // with them
	factor   float64         // what 1 at the start has become
}

// until takes the equity without deposits at the end of a period. Its deposits count as made at its start.
func (g *growth) until(end exchange.Micros, equity float64) {
	for ; len(g.deposits) > 0 && g.deposits[0].time < end; g.deposits = g.deposits[1:] {
		g.added, g.equity = g.added.Add(g.deposits[0].amount), g.equity+g.deposits[0].amount.RoughFloat64()
	}
	before := g.equity
	if g.equity = equity + g.added.RoughFloat64(); before > 0 {
		g.factor *= g.equity / before
	}
}

// addDeposits corrects a result that was computed without deposits. Profits become fractions of all the money that was put
// in. The curve's drawdown and the annual figures are weighted by time. days is that of wallet.days.
func (p *Portfolio) addDeposits(deposits []deposit, days performance.Periods) {
	p.deposits = deposits
	initial := p.Wallet
	start := initial.Add(p.EarlierProfit).RoughFloat64()
	g := growth{deposits: deposits, equity: start, factor: 1}
	peak := 1.0
	for i := range p.Curve {
		point, end := &p.Curve[i], p.To+1
		if i+1 < len(p.Curve) {
			end = p.Curve[i+1].Time
		}
		g.until(end, point.Equity.RoughFloat64())
		peak = max(peak, g.factor)
		point.Drawdown = decimal.NewFromFloat(1 - g.factor/peak).Round(sharePlaces)
		point.Equity = point.Equity.Add(g.added)
	}
	p.Wallet = initial.Add(g.added)
	p.ProfitShare = p.Profit.DivRound(p.Wallet, sharePlaces)

	g = growth{deposits: deposits, equity: start, factor: 1}
	days.Adjust(func(at exchange.Micros, equity float64) float64 {
		g.until(at, equity)
		return g.factor
	})
	p.Annual = days.Annual(p.To-p.From, g.factor, p.MaxDrawdownShare.RoughFloat64())

	for i := range p.Results {
		p.Results[i].rebase(initial, p.Wallet)
	}
}

// rebase makes a result that was computed for one budget refer to another. It drops the annual figures.
func (r *Result) rebase(from, to decimal.Decimal) {
	r.Settings.Budget, r.Annual = to, performance.Annual{}
	r.ProfitShare, r.MaxDrawdownShare = r.Profit.DivRound(to, sharePlaces), r.MaxDrawdown.DivRound(to, sharePlaces)
	r.BuyAndHold, _ = performance.BuyAndHoldAfter(r.EarlierProfit, to, to, r.held(to))
	r.Exposure = r.Exposure.Mul(from).DivRound(to, sharePlaces)
	for n := range r.Curve {
		r.Curve[n].Equity = r.Curve[n].Equity.Add(to.Sub(from))
	}
}
