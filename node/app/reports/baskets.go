package reports

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// stake is what buy and hold invests in a book's symbol: weight / whole of the budget, and of what the own coins in it had gained
// earlier.
type stake struct{ budget, earlier, weight, whole decimal.Decimal }

// fellowMembers returns the books of other symbols that share a basket's budget with a book of this symbol.
func fellowMembers(baskets []replicated.BasketState, symbol string) (others []api.Profit) {
	for i := range baskets {
		if _, traded := baskets[i].Totals[symbol]; !traded && !slices.Contains(membersOf(&baskets[i].Basket), symbol) {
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

// membersOf returns the symbols that a basket's present settings trade.
func membersOf(basket *replicated.Basket) []string {
	switch {
	case basket.Follow != nil:
		return basket.Follow.Symbols()
	case basket.Given():
		return basket.Wanted()
	default:
		return basket.Members
	}
}

// addMembers marks the books of a basket, and appends one for each member that has bought nothing. As in a backtest, buy and hold
// buys all members at the basket's first purchase. The most active symbols were chosen because of what happened later, so each counts
// only from its own first purchase, or from the latest choice.
func addMembers(basket *replicated.BasketState, books []*book) []*book {
	var start exchange.Micros
	own := make(map[string]*book)
	for _, b := range books {
		later := basket.Removed != 0 && b.start > basket.Removed
		if b.Book == basket.Name() && basket.Totals[b.Symbol].Asset == basket.Quote && b.Budget.Sign() <= 0 && !later {
			b.member, own[b.Symbol], start = true, b, min(cmp.Or(start, b.start), b.start)
		}
	}
	if len(own) == 0 {
		return books
	}
	if basket.Ranks() {
		start = max(start, basket.Chosen)
	}
	for _, symbol := range membersOf(&basket.Basket) {
		switch b := own[symbol]; {
		case b == nil:
			idle := api.Profit{Symbol: symbol, Book: basket.Name(), QuoteAsset: basket.Quote}
			books = append(books, &book{Profit: idle, member: true, listed: true, running: basket.On(), builtIn: true, start: start})
		case !basket.Ranks() && b.start-start > exchange.Minute: // otherwise its own price is as near as that of a candle
			b.listed, b.start, b.startPrice = true, start, decimal.Zero
		default:
			b.listed = true
		}
	}
	return books
}

// divideBudget sets the stakes of a basket's books. In each period, its budget is divided equally among those with a span. A portfolio
// with fixed weights divides it by these. Idle members keep their spans only while another book is active.
func divideBudget(basket *replicated.Basket, books []*book) {
	books = slices.DeleteFunc(slices.Clone(books), func(b *book) bool { return !b.member || b.Book != basket.Name() })
	budget, weights := basket.Settings.Budget, make(map[string]decimal.Decimal)
	if f := basket.Follow; f != nil {
		budget = budget.Add(f.Added)
		for symbol, m := range f.Members {
			if !m.Given.IsZero() {
				weights[symbol] = m.Given
			} else if m.Weighted && !m.Weight.IsZero() {
				weights[symbol] = m.Weight
			}
		}
	}
	one, members, active := decimal.New(1, 0), make(map[int]int64), make(map[int]bool) // by period
	earlier := make(map[int]decimal.Decimal)
	for _, b := range books {
		for _, s := range b.spans {
			members[s.period]++
			earlier[s.period] = earlier[s.period].Add(s.earlier)
			active[s.period] = active[s.period] || !s.idle
		}
	}
	for _, b := range books {
		b.spans = slices.DeleteFunc(b.spans, func(s *span) bool { return !active[s.period] })
		for _, s := range b.spans {
			if len(weights) > 0 {
				s.stake = stake{budget, earlier[s.period], weights[b.Symbol], one}
			} else {
				s.stake = stake{budget, earlier[s.period], one, decimal.NewFromInt(members[s.period])}
			}
		}
	}
}

// successorWarnings names the strategies that continue the books of baskets which were removed after a time. An empty name or symbol
// stands for all.
func successorWarnings(ctx context.Context, db *replicated.DB, name, symbol string, from exchange.Micros) ([]string, error) {
	baskets, err := db.BasketsWithRemoved(ctx)
	if err != nil {
		return nil, err
	}
	warnings := []string{}
	for i := range baskets {
		b := &baskets[i]
		if b.Removed <= from || name != "" && name != b.Name() {
			continue
		}
		for _, traded := range slices.Sorted(maps.Keys(b.Totals)) {
			settings, err := db.Settings(ctx, traded)
			if err != nil {
				return nil, err
			}
			if _, exists := settings.Book(b.Name()); !exists || symbol != "" && symbol != traded {
				continue
			}
			purchases, err := db.FirstPurchases(ctx, traded)
			if err != nil {
				return nil, err
			}
			if first := purchases[b.Name()]; first != nil && first.Since <= b.Removed {
				warnings = append(warnings, fmt.Sprintf("%s %s has the name of a removed basket, so the basket's positions in this symbol "+
					"count for the strategy, and buy and hold includes both budgets: choose a period after the removal", traded, b.Name()))
			}
		}
	}
	return warnings, nil
}
