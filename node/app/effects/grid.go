package effects

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/caution"
)

// sayLoweredSales warns if turning off buy_above lowers the sales of a grid. The grid cannot keep them, because it cannot tell their
// lots from those of a former range.
func (c *comparison) sayLoweredSales() {
	b := c.book
	if !caution.BuysAbove(&b.first.settings) || caution.BuysAbove(c.next) {
		return
	}
	var from, to []decimal.Decimal
	for _, p := range b.positions {
		at := slices.IndexFunc(b.earlier, func(old *strategy.Position) bool { return old.Lot == p.Lot })
		if at < 0 {
			continue
		}
		was, is := b.earlier[at].Last(exchange.Sell, 0), p.Last(exchange.Sell, 0)
		if was.Live() && is.Live() && is.Price.LessThan(was.Price) {
			from, to = append(from, was.Price), append(to, is.Price)
		}
	}
	if len(from) > 0 {
		c.say(api.Sells, "turning off buy_above lowers %s from %s to %s", human.Count(len(from), "sell order"), span(from), span(to))
	}
}

// span describes one price or several, such as "between 102 and 110".
func span(prices []decimal.Decimal) string {
	lowest, highest := slices.MinFunc(prices, decimal.Decimal.Cmp), slices.MaxFunc(prices, decimal.Decimal.Cmp)
	if lowest.Equal(highest) {
		return level(lowest)
	}
	return "between " + level(lowest) + " and " + level(highest)
}
