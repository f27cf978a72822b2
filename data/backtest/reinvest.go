package backtest

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// reinvest adds the profit of a member's step to the budget of its basket, as the replicated log does. others is the usage
// without the member, and gets the new limits. The member takes its share at once, and each other run before its next trade.
func (r *run) reinvest(others *risk.Basket, step *strategy.Step, before *strategy.BookState) {
	if !r.config.Settings.Reinvest {
		return
	}
	p := r.member.places
	p.budget = p.budget.Add(risk.Earned(&before.Totals, &step.Totals))
	if !others.ReinvestStep(decimal.Max(strategy.LeastBudget, p.budget.RoundFloor(exchange.UnitPlaces)), step, before, &step.Totals) {
		return
	}
	p.limits.Budget, p.limits.MaxShare = others.Budget, others.MaxShare
	for _, other := range p.runs {
		other.member.deducted = other != r
	}
	r.queue = append(r.queue, event{change: r.takeShare})
}

// measureByWallet makes the figures of each result refer to the whole basket. A symbol of a basket that reinvests also trades
// with the profits of the others, so its first share says nothing, and it has no returns of its own for annual figures.
func (p *Portfolio) measureByWallet() {
	for i := range p.Results {
		r := &p.Results[i]
		r.Resampled = nil
		r.rebase(r.Settings.Budget, p.Wallet)
		if len(r.Curve) > 0 {
			r.drawdownIn(p)
		}
	}
}

// drawdownIn measures each fall of the result's equity against the highest equity that the portfolio has had until then.
func (r *Result) drawdownIn(p *Portfolio) {
	r.MaxDrawdown, r.MaxDrawdownShare = decimal.Zero, decimal.Zero
	own, whole, rest := p.Wallet, p.Wallet, p.Curve
	for n := range r.Curve {
		point := &r.Curve[n]
		for ; len(rest) > 0 && rest[0].Time <= point.Time; rest = rest[1:] {
			whole = decimal.Max(whole, rest[0].Equity)
		}
		own = decimal.Max(own, point.Equity)
		fall := own.Sub(point.Equity)
		if point.Drawdown = fall.DivRound(whole, sharePlaces); point.Drawdown.GreaterThan(r.MaxDrawdownShare) {
			r.MaxDrawdown, r.MaxDrawdownShare = fall, point.Drawdown
		}
	}
}
