package control

import (
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/app/service"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// scaler returns the definition of a grid on a perpetual, or nil for another strategy.
func (s *spender) scaler() *strategy.Definition {
	if d, err := builtin.Find(s.book.Strategy); err == nil && d.Scales() {
		return d
	}
	return nil
}

// checkBudgetLimits returns an error if a limit is below the budget of a grid on a perpetual. The budget sets the size of all its lots,
// so the last levels would never be bought. A change that does not raise the budget passes.
func checkBudgetLimits(limits strategy.AssetLimits, before, after spender) error {
	budget := after.book.Budget
	continues := before.scaler() != nil && !budget.GreaterThan(before.book.Budget)
	if after.scaler() == nil || continues {
		return nil
	}
	for _, limit := range []struct {
		name, flag string
		amount     decimal.Decimal
	}{{"budget limit", "budget", limits.Budget}, {"per-symbol limit", "symbol-budget", limits.SymbolBudget}} {
		if limit.amount.Sign() > 0 && budget.GreaterThan(limit.amount) {
			return fmt.Errorf("%w: budget %s: the %s of %s %s would block the grid's last levels: "+
				"lower --budget, or run 'hedgehog limits set --asset %[5]s --%s %s'",
				service.ErrSettings, human.RoundMoney(budget), limit.name, limit.amount, after.quote, limit.flag, budget.RoundCeil(2))
		}
	}
	return nil
}
