package risk

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Earned returns the closed profit of a step of a basket's book, and whether a basket that reinvests needs new shares for it.
func Earned(before, after *strategy.Totals) (profit decimal.Decimal, resize bool) {
	profit = closedProfit(after).Sub(closedProfit(before))
	return profit, !profit.IsZero() || before.Positions > 0 && after.Positions == 0
}

// closedProfit is strategy.BookState.ClosedProfit for a basket's book, from its totals alone. It also has what open positions
// have received beyond their cost.
func closedProfit(t *strategy.Totals) decimal.Decimal {
	if t.Positions == 0 {
		return t.Cash.Add(t.Invested)
	}
	return t.Cash.Add(t.Used).Sub(t.Buying)
}

// Reinvest takes a new budget. After a loss, the open positions have more than their share of it. The free places then divide
// what is left, or the last of them would stay empty.
func (b *Basket) Reinvest(budget decimal.Decimal) {
	b.Budget, b.MaxShare = budget, budget
	if free := b.Hold - b.Open; free > 0 {
		share, _ := budget.Sub(b.Used).QuoRem(decimal.NewFromInt(int64(free)), exchange.UnitPlaces)
		b.MaxShare = decimal.Max(strategy.LeastBudget, share)
	}
}
