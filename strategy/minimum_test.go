package strategy_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Whatever the rules of a symbol: with the budget that the error suggests, the exchange accepts the
// order, and the sale of what it has bought after a fall of 20 %.
func TestSuggestedBudgetIsEnough(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		step := decimal.New(1, -rapid.Int32Range(0, 8).Draw(t, "step places"))
		m := strategy.Market{
			Fee:   decimal.New(1, -3),
			Price: decimal.New(rapid.Int64Range(1, 1e13).Draw(t, "price"), -8),
			Symbol: exchange.Symbol{Name: "XRPUSDT", QuoteAsset: "USDT", Filters: exchange.Filters{
				StepSize:    step,
				MinQuantity: step.Mul(decimal.NewFromInt(rapid.Int64Range(1, 100).Draw(t, "minimum"))),
				MinNotional: decimal.New(rapid.Int64Range(0, 1000).Draw(t, "notional"), -1), ApplyMinToMarket: true,
			}},
		}
		parts := decimal.NewFromInt(rapid.Int64Range(1, 100).Draw(t, "parts"))
		err := m.CheckBudget(parts)
		if err == nil {
			t.Fatal("a budget of 0 is accepted")
		}
		_, budget, _ := strings.Cut(err.Error(), "at least ")
		m.Budget = decimal.RequireFromString(budget)
		if err := m.CheckBudget(parts); err != nil {
			t.Fatalf("the suggested budget is refused: %v", err)
		}
		bought := m.Symbol.FloorQuantity(m.Budget.Div(parts).Div(m.Price))
		sold := m.Symbol.FloorQuantity(bought.Mul(decimal.New(999, -3)))
		for _, o := range []exchange.OrderRequest{
			{Type: exchange.Limit, Side: exchange.Buy, Price: m.Price, Quantity: bought},
			{Type: exchange.Limit, Side: exchange.Sell, Price: m.Price.Mul(decimal.New(8, -1)), Quantity: sold},
		} {
			if err := m.Symbol.CheckOrder(&o, exchange.MarketState{}); err != nil {
				t.Errorf("with a budget of %s: %v", budget, err)
			}
		}
	})
}

func TestMinSellPriceCoversTheFees(t *testing.T) {
	m := strategy.Market{Fee: decimal.New(1, -3), Symbol: exchange.Symbol{Filters: exchange.Filters{TickSize: decimal.New(1, -4)}}}
	received := decimal.RequireFromString("0.998001") // after both fees
	for _, buy := range []string{"0.0100", "0.4307", "0.5000", "123.4567"} {
		buy := decimal.RequireFromString(buy)
		price := m.MinSellPrice(buy)
		if !price.Mul(received).GreaterThan(buy) || price.Sub(m.Symbol.Filters.TickSize).Mul(received).GreaterThan(buy) {
			t.Errorf("bought at %s: %s is not the lowest price that earns something", buy, price)
		}
	}
}
