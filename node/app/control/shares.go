package control

import (
	"context"
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/app/baskets"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// shareWarnings returns a warning for each symbol of a portfolio whose share is too small to open a position. That is no error, since
// prices change, and a signal can give a higher weight.
func (bs *Baskets) shareWarnings(ctx context.Context, q *inquiry, c *replicated.BasketChange, before *replicated.BasketState,
	after *replicated.Basket) (warnings []string) {
	keepsSizes := c.KeepStatus && before.Settings.Leverage == after.Settings.Leverage
	if keepsSizes || after.Follow.Add.IsPositive() { // a savings plan collects its cash
		return nil
	}
	value := after.Settings.Budget
	if before.Follow != nil {
		_, present := baskets.ValueOf(before)
		value = value.Add(present).Sub(before.Settings.Budget)
	}
	prices, err := q.prices()
	q.skip("whether each symbol's share is enough for an order", err)
	for _, symbol := range after.Follow.Symbols() {
		rules, err := bs.symbols.Rules(symbol)
		if err != nil || !prices[symbol].IsPositive() || before.Totals[symbol].Positions > 0 && !rules.Perpetual() {
			continue
		}
		share := value.Mul(entryWeight(after.Follow, c.Weights, symbol))
		market := strategy.Market{Symbol: rules, Price: prices[symbol], Leverage: after.Settings.Leverage}
		market.Fee = bs.books.Fees.Stored(ctx, symbol)
		least := portfolio.LeastShare(&market)
		if share.IsPositive() && share.LessThan(least) {
			warnings = append(warnings, fmt.Sprintf("%s: its share of portfolio %s, %s %s, cannot open a position. "+
				"The exchange's minimum order takes about %s %[4]s: raise the budget or the weight.",
				symbol, c.Name, human.Money(share), after.Quote, human.Money(least)))
		}
	}
	return warnings
}

// entryWeight returns the absolute weight that a symbol has after a change, or else gets from the signal "long". c may be nil.
func entryWeight(s *portfolio.State, c *portfolio.Change, symbol string) decimal.Decimal {
	m := s.Members[symbol]
	weight := m.Weight
	if c != nil && c.Weights != nil {
		weight = c.Weights[symbol]
	}
	if weight.IsZero() && m.Listed {
		return s.Long()
	}
	return weight.Abs()
}
