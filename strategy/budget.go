package strategy

import (
	"errors"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// The present budget is Settings.Budget plus the profit since Settings.ReinvestFrom was stored. Only Settings.Reinvest lets it exceed
// Settings.Budget. Both are in the replicated state, and neither needs old positions. A basket has one budget, and gives its books
// their shares.

// LeastBudget is what is left of a budget that is lost, since settings with a budget of 0 are invalid. It buys nothing.
var LeastBudget = decimal.New(1, -exchange.UnitPlaces)

// ErrPortfolioReinvests refuses Settings.Reinvest for a portfolio.
var ErrPortfolioReinvests = errors.New("a portfolio always reinvests its profits: leave out --reinvest")

// Resizer is a Strategy that can follow the present budget. Every strategy that spends Market.Budget must be one, and so must
// a wrapper of strategies.
type Resizer interface {
	// SetBudget replaces Market.Budget for the following decisions.
	SetBudget(decimal.Decimal)
}

// SetBudget calls that method if the strategy is a Resizer.
func SetBudget(s Strategy, budget decimal.Decimal) {
	if r, ok := s.(Resizer); ok {
		r.SetBudget(budget)
	}
}

// ClosedProfit returns the profit of all positions of the book that have ended, without their Position.ExemptLoss. positions must
// include all open ones.
func (s *BookState) ClosedProfit(positions []*Position) decimal.Decimal {
	profit := s.Totals.Cash.Add(s.RemainderCost).Add(s.ExemptLoss)
	for _, p := range positions {
		if p.End == 0 {
			profit = profit.Sub(p.Profit())
		}
	}
	return profit
}

// CountedProfit returns the profit that counts for the budget: ClosedProfit, and what open positions have lost by sales. With
// Reinvest, and in a perpetual, such a loss counts as a part of the budget that is in use instead.
func (s *BookState) CountedProfit(positions []*Position, reinvest bool) decimal.Decimal {
	profit := s.ClosedProfit(positions)
	if reinvest {
		return profit
	}
	for _, p := range positions {
		if p.End == 0 && p.Sold.IsPositive() && !p.Perpetual() {
			profit = profit.Add(decimal.Min(decimal.Zero, p.Profit().Add(p.Invested()).Add(p.ExemptLoss())))
		}
	}
	return profit
}

// ReducedShare has what each book of a basket would get of the whole budget, and of exactly what its losses have left.
type ReducedShare struct{ Full, Left decimal.Decimal }

// IsZero reports whether the basket has no net loss.
func (r ReducedShare) IsZero() bool { return r.Full.IsZero() }

// Equal reports whether both amounts are equal.
func (r ReducedShare) Equal(o ReducedShare) bool { return r.Full.Equal(o.Full) && r.Left.Equal(o.Left) }

// FollowsProfit reports whether the book's own profit changes its budget.
func (s *Settings) FollowsProfit() bool { return s.ReinvestFrom != nil && !s.Basket }

// FullBudget returns the budget that the book would have without losses and reinvested profits.
func (s *Settings) FullBudget() decimal.Decimal { return decimal.Max(s.Budget, s.Reduced.Full) }

// PresentBudget returns the budget that a strategy divides among its orders, at a CountedProfit. Without Reinvest, it ignores a loss
// below BudgetSlack and is otherwise rounded down to a multiple of that, since each change replaces buy orders.
func (s *Settings) PresentBudget(profit decimal.Decimal) decimal.Decimal {
	if !s.FollowsProfit() {
		return s.Budget
	}
	return s.Dividable(s.BudgetLeft(profit))
}

// Dividable computes PresentBudget from the result of BudgetLeft.
func (s *Settings) Dividable(left decimal.Decimal) decimal.Decimal {
	if s.Reinvest {
		return left
	}
	step := s.Budget.Mul(BudgetSlack)
	if left.Add(step).GreaterThan(s.Budget) {
		return s.Budget
	}
	steps, _ := left.QuoRem(step, 0)
	return decimal.Max(LeastBudget, steps.Mul(step).RoundFloor(exchange.UnitPlaces))
}

// BudgetLeft returns Budget plus what has counted for it, at a CountedProfit. The book must follow its profit.
func (s *Settings) BudgetLeft(profit decimal.Decimal) decimal.Decimal {
	return decimal.Max(LeastBudget, s.Budget.Add(profit).Sub(*s.ReinvestFrom).RoundFloor(exchange.UnitPlaces))
}

// NetLoss returns the loss that counts for the budget, at a CountedProfit. It can exceed the budget. The book must follow its profit.
func (s *Settings) NetLoss(profit decimal.Decimal) decimal.Decimal {
	return decimal.Max(decimal.Zero, s.ReinvestFrom.Sub(profit))
}

// DropsGains reports whether a change makes the net gain so far void, so that it cannot raise the budget unasked. No change undoes a loss.
func (s *Settings) DropsGains(before *Settings) bool {
	return s.Reinvest && (!before.Reinvest || !s.Budget.Equal(before.Budget))
}

// SettleBudget completes a Merge, given the CountedProfit at that moment.
func (s *Settings) SettleBudget(before *Settings, profit decimal.Decimal) {
	if s.ReinvestFrom == nil || s.DropsGains(before) && profit.GreaterThan(*s.ReinvestFrom) {
		s.ReinvestFrom = &profit
	}
}
