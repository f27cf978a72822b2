package backtest

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// reinvest adds the profit of a member's step to the budget of its basket, as the replicated log does. others is the usage
// without the member, and gets the new limits. Each run takes its share before its next trade.
func (r *run) reinvest(others *risk.Basket, before, after *strategy.Totals) {
	if !r.config.Settings.Reinvest {
		return
	}
	profit, resize := risk.Earned(before, after)
	if !resize {
		return
	}
	p := r.member.places
	p.budget = p.budget.Add(profit)
	others.Reinvest(decimal.Max(strategy.LeastBudget, p.budget.RoundFloor(exchange.UnitPlaces)))
	p.limits.Budget, p.limits.MaxShare = others.Budget, others.MaxShare
	for _, other := range p.runs {
		other.member.deducted = true
	}
}
