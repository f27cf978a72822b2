package performance

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// Holding is a symbol that is bought at its first price and kept, without leverage.
type Holding struct {
	Weight      decimal.Decimal // that of a short position counts as positive
	First, Last decimal.Decimal // prices
	Fee         decimal.Decimal // of the purchase, as a fraction
}

// BuyAndHold returns the profit of dividing one budget among the holdings, as an amount and as a fraction of the budget. whole is
// the weight that stands for the whole budget. What the holdings leave of it stays in cash.
func BuyAndHold(budget, whole decimal.Decimal, holdings ...Holding) (profit, share decimal.Decimal) {
	for _, h := range holdings {
		gain, cost := h.Last.Sub(h.Last.Mul(h.Fee)).Sub(h.First).Mul(h.Weight.Abs()), h.First.Mul(whole)
		profit, share = profit.Add(budget.Mul(gain).DivRound(cost, ValuePlaces)), share.Add(gain.DivRound(cost, ValuePlaces))
	}
	return profit.Round(exchange.UnitPlaces), share.Round(SharePlaces)
}

// BuyAndHoldAfter is BuyAndHold for a budget that includes the cost of the user's own coins. earlier is what these had gained before
// the first prices. It is invested too, and is part of the profit.
func BuyAndHoldAfter(earlier, budget, whole decimal.Decimal, holdings ...Holding) (profit, share decimal.Decimal) {
	profit, share = BuyAndHold(budget.Add(earlier), whole, holdings...)
	if earlier.IsZero() {
		return profit, share
	}
	profit = profit.Add(earlier)
	return profit.Round(exchange.UnitPlaces), profit.DivRound(budget, SharePlaces)
}
