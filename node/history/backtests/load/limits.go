package load

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

// setsBudget reports whether the change has a budget.
func (s *Strategy) setsBudget() bool {
	var change struct{ Budget any }
	_ = json.Unmarshal(s.Change, &change) // Settings.Merge reports an invalid one
	return change.Budget != nil
}

// fitBudgets lowers default budgets to what the risk limits of the database allow, and sets OverLimit if others exceed that.
func (s *Setup) fitBudgets(ctx context.Context, db *storage.DB, r *Request) error {
	if db == nil || r.Settings != nil || r.CompareLive {
		return nil
	}
	if first := &s.Parts[0]; first.Own != nil && first.Settings.Strategy == manual.Name { // it has no budget
		return nil
	}
	all, err := db.Replicated.Limits(ctx)
	if err != nil {
		return err
	}
	asset := s.Parts[0].Symbol.QuoteAsset
	limits := all.Assets[asset]
	fits, kind := r.largestBudget(limits)
	if fits.IsZero() {
		return nil
	}
	for i := range s.Parts {
		p := &s.Parts[i]
		isDefault := !p.FromBook && !r.Strategies[i%len(r.Strategies)].setsBudget()
		if isDefault && p.Settings.Budget.GreaterThan(fits) {
			p.Settings.Budget = roundBudget(fits)
			p.Lowered = true
		}
	}
	exceeds := s.Parts[0].Settings.Budget.GreaterThan(fits)
	each := ""
	if len(s.Parts) > 1 && !r.sharesBudget() {
		exceeds = s.sumsExceed(limits)
		each = " each"
	}
	if exceeds {
		s.OverLimit = fmt.Sprintf("the budget exceeds your risk limit %q, which also refuses orders in a backtest: a budget of %s %s%s fits",
			kind, roundBudget(fits), asset, each)
	}
	return nil
}

// sumsExceed reports whether the budgets of all parts, or of one symbol's parts, add up to more than their limit.
func (s *Setup) sumsExceed(limits strategy.AssetLimits) bool {
	above := func(sum, limit decimal.Decimal) bool { return limit.IsPositive() && sum.GreaterThan(limit) }
	var total decimal.Decimal
	bySymbol := make(map[string]decimal.Decimal)
	for i := range s.Parts {
		name, budget := s.Parts[i].Symbol.Name, s.Parts[i].Settings.Budget
		total = total.Add(budget)
		bySymbol[name] = bySymbol[name].Add(budget)
		if above(total, limits.Budget) || above(bySymbol[name], limits.SymbolBudget) {
			return true
		}
	}
	return false
}

func (r *Request) sharesBudget() bool { return r.Basket != nil || r.Hold != 0 || r.Weights != nil }

// largestBudget returns the largest budget that all parts can have, and the limit that decides it. It returns 0 if there is no limit.
func (r *Request) largestBudget(limits strategy.AssetLimits) (budget decimal.Decimal, kind string) {
	count := func(n int) decimal.Decimal { return decimal.NewFromInt(int64(n)) }
	total, bySymbol := limits.Budget, limits.SymbolBudget
	switch {
	case r.Basket != nil:
		bySymbol = bySymbol.Mul(count(r.Basket.Hold))
	case r.Hold != 0:
		bySymbol = bySymbol.Mul(count(r.Hold))
	case r.Weights != nil:
		var largest decimal.Decimal
		for _, weight := range r.Weights.Weights {
			largest = decimal.Max(largest, weight.Abs())
		}
		if largest.IsPositive() {
			bySymbol = bySymbol.Div(largest)
		} else { // signals fill equal slots
			bySymbol = bySymbol.Mul(count(cmp.Or(r.Weights.Hold, len(r.Symbols))))
		}
	default:
		total = total.Div(count(len(r.Symbols) * len(r.Strategies)))
		bySymbol = bySymbol.Div(count(len(r.Strategies)))
	}
	symbolDecides := bySymbol.IsPositive() && (total.IsZero() || bySymbol.LessThan(total))
	if symbolDecides {
		return bySymbol, strategy.RefusedSymbolBudget
	}
	return total, strategy.RefusedBudget
}

// roundBudget rounds a budget down to an amount that is easy to type.
func roundBudget(budget decimal.Decimal) decimal.Decimal {
	if budget.GreaterThan(decimal.New(1, 0)) {
		return budget.RoundFloor(2)
	}
	return budget.RoundFloor(exchange.UnitPlaces)
}

// LimitNotes returns OverLimit as a sentence, or nothing.
func (s *Setup) LimitNotes() []string {
	if s.OverLimit == "" {
		return nil
	}
	return []string{"Warning: " + s.OverLimit + "."}
}
