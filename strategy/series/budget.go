package series

import "hedgehog/exchange/decimal"

// SetBudget implements strategy.Resizer.
func (r *Rules) SetBudget(budget decimal.Decimal) { r.budget = budget }
