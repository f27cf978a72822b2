package app

import (
	"fmt"
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// marketLimitWarnings returns a warning for each book of a symbol whose budget allows a position that is too large for one
// market order. It calls prices only if the exchange limits the quantity of such orders.
func (st *Settings) marketLimitWarnings(s replicated.Settings, prices func() (map[string]decimal.Decimal, error)) (warnings []string) {
	rules, err := st.symbols.Rules(s.Symbol)
	if err != nil || !slices.ContainsFunc(s.Books, func(b strategy.Settings) bool { return b.Status == strategy.On }) {
		return nil
	}
	most := rules.Filters.MarketMaxNotional
	if rules.Filters.MarketMaxQuantity.IsPositive() || rules.Filters.ApplyMaxToMarket {
		if all, err := prices(); err == nil && all[s.Symbol].IsPositive() {
			most = rules.MarketLimit(all[s.Symbol]).Mul(all[s.Symbol])
		}
	}
	for _, b := range s.Books {
		if b.Status != strategy.On || most.IsZero() || !b.Budget.GreaterThan(most) {
			continue
		}
		then := "Larger purchases at the market price are refused, and the node sells a larger position in parts."
		if b.StopLoss.IsPositive() {
			then = "A larger position has no stop-loss at the exchange: the node watches its stop and sells in parts, so it is not protected while no node runs."
		}
		warnings = append(warnings, fmt.Sprintf("%s: the budget of %s, %s %s, is above the exchange's limit for one market order, about %s %s. %s To avoid that, keep positions smaller, such as with a lower --budget.",
			s.Symbol, b.Book, b.Budget, rules.QuoteAsset, most, rules.QuoteAsset, then))
	}
	return warnings
}
