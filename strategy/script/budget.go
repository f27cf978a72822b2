package script

import "hedgehog/exchange/decimal"

// SetBudget implements strategy.Resizer.
func (s *scripted) SetBudget(budget decimal.Decimal) {
	s.budget, s.latest = budget.InexactFloat64(), nil
	if len(s.upcoming) > 0 { // these answers are for the former budget, and the child has later candles
		s.sent, s.upcoming = nil, nil
	}
}
