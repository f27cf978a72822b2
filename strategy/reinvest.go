package strategy

import (
	"errors"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// With Settings.Reinvest, the present budget is Settings.Budget plus the closed profit since Settings.ReinvestFrom was stored.
// Both are in the replicated state, and neither needs old positions. A basket has one budget, and gives its books their shares.

// LeastBudget is what is left of a budget that is lost, since settings with a budget of 0 are invalid. It buys nothing.
var LeastBudget = decimal.New(1, -exchange.UnitPlaces)

// ErrPortfolioReinvests refuses Settings.Reinvest for a portfolio.
var ErrPortfolioReinvests = errors.New("a portfolio always reinvests its profits: leave out --reinvest")

// Resizer is a Strategy that can follow Settings.Reinvest. Every strategy that spends Market.Budget must be one, and so must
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

// ClosedProfit returns the profit of all positions of the book that have ended. positions must include all open ones.
func (s *BookState) ClosedProfit(positions []*Position) decimal.Decimal {
	profit := s.Totals.Cash.Add(s.RemainderCost)
	for _, p := range positions {
		if p.End == 0 {
			profit = profit.Sub(p.Profit())
		}
	}
	return profit
}

// PresentBudget returns the budget at a closed profit.
func (s *Settings) PresentBudget(closed decimal.Decimal) decimal.Decimal {
	if s.ReinvestFrom == nil || s.Basket {
		return s.Budget
	}
	return decimal.Max(LeastBudget, s.Budget.Add(closed).Sub(*s.ReinvestFrom).RoundFloor(exchange.UnitPlaces))
}

// NeedsProfit reports whether Merge has turned Reinvest on or off, or has given it a new budget. SettleBudget must follow.
func (s *Settings) NeedsProfit() bool { return s.Reinvest == (s.ReinvestFrom == nil) }

// SettleBudget completes a Merge, given the closed profit at that moment. Earlier profits never count. When Reinvest is
// turned off, the budget keeps its losses but not its profits, so that the change never raises it.
func (s *Settings) SettleBudget(closed decimal.Decimal) {
	switch {
	case !s.NeedsProfit():
	case s.Reinvest:
		s.ReinvestFrom = &closed
	default:
		s.Budget, s.ReinvestFrom = decimal.Min(s.Budget, s.PresentBudget(closed)), nil
	}
}
