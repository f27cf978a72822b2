package monitor

import (
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node/api"
)

func TestMinSaleIsTheSmallestSellableQuantity(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		draw := func(name string, places int) decimal.Decimal {
			return decimal.New(rapid.Int64Range(1, 999).Draw(t, name), int32(-rapid.IntRange(0, places).Draw(t, name+" places")))
		}
		rules := exchange.Symbol{Filters: exchange.Filters{StepSize: draw("step", 6), MinQuantity: draw("quantity", 6), MinNotional: draw("notional", 3)}}
		price := draw("price", 6)
		least := minSale(&rules, &api.Profit{Held: decimal.New(1, 0), LastPrice: &price})
		if !rules.Sellable(least, price) || rules.Sellable(least.Sub(rules.Filters.StepSize), price) {
			t.Errorf("%s at the price %s", least, price)
		}
	})
}
