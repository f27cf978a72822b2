package reports

import (
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// stake is what buy and hold invests in a book's symbol: weight / whole of the budget.
type stake struct{ budget, weight, whole decimal.Decimal }

// fellowMembers returns the books of other symbols that share a basket's budget with a book of this symbol.
func fellowMembers(baskets []replicated.BasketState, symbol string) (others []api.Profit) {
	for i := range baskets {
		if _, traded := baskets[i].Totals[symbol]; !traded {
			continue
		}
		for other := range baskets[i].Totals {
			if other != symbol {
				others = append(others, api.Profit{Symbol: other, Book: baskets[i].Name()})
			}
		}
	}
	return others
}

// divideBudget sets the stakes of a basket's books. In each period, its budget is divided equally among those with a span. A portfolio
// with fixed weights divides it by these.
func divideBudget(basket *replicated.Basket, books []*book) {
	books = slices.DeleteFunc(slices.Clone(books), func(b *book) bool {
		return b.Book != basket.Name() || b.QuoteAsset != basket.Quote || b.Budget.Sign() > 0
	})
	budget, weights := basket.Settings.Budget, make(map[string]decimal.Decimal)
	if f := basket.Follow; f != nil {
		budget = budget.Add(f.Added)
		for symbol, m := range f.Members {
			if m.Weighted && !m.Weight.IsZero() {
				weights[symbol] = m.Weight
			}
		}
	}
	one, members := decimal.New(1, 0), make(map[int]int64) // by period
	for _, b := range books {
		for _, s := range b.spans {
			members[s.period]++
		}
	}
	for _, b := range books {
		for _, s := range b.spans {
			if len(weights) > 0 {
				s.stake = stake{budget, weights[b.Symbol], one}
			} else {
				s.stake = stake{budget, one, decimal.NewFromInt(members[s.period])}
			}
		}
	}
}
