package exchange_test

import (
	"math/big"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

func TestCostOfAnOrder(t *testing.T) {
	for name, c := range map[string]struct {
		pricing exchange.Pricing
		want    string // for a quantity of 2
	}{
		"spot at the market":          {exchange.Pricing{Market: d("100"), Fee: d("0.001")}, "200"},
		"spot at a limit":             {exchange.Pricing{Limit: d("90"), Market: d("100")}, "180"},
		"long without its fee":        {exchange.Pricing{Market: d("100"), Leverage: 4}, "50"},
		"long at the market":          {exchange.Pricing{Market: d("100"), Leverage: 4, Fee: d("0.001")}, "50.2"},
		"long at a limit":             {exchange.Pricing{Limit: d("90"), Market: d("100"), Leverage: 4, Fee: d("0.001")}, "45.18"},
		"short at a limit":            {exchange.Pricing{Limit: d("110"), Market: d("100"), Short: true, Leverage: 4}, "55"},
		"short at a limit that fills": {exchange.Pricing{Limit: d("90"), Market: d("100"), Short: true, Leverage: 4}, "50"},
	} {
		if got := c.pricing.CostOf(&exchange.OrderRequest{Quantity: d("2")}); !got.Equal(d(c.want)) {
			t.Errorf("%s: costs %s, want %s", name, got, c.want)
		}
	}
	spot := exchange.Pricing{Market: d("100")}
	if got := spot.CostOf(&exchange.OrderRequest{QuoteAmount: d("75")}); !got.Equal(d("75")) {
		t.Errorf("an order for 75 costs %s", got)
	}
}

func drawPricing(t *rapid.T) exchange.Pricing {
	price := rapid.Custom(func(t *rapid.T) decimal.Decimal {
		return decimal.New(rapid.Int64Range(1, 9_999_999).Draw(t, "digits"), rapid.Int32Range(-10, -1).Draw(t, "exponent"))
	})
	p := exchange.Pricing{Market: price.Draw(t, "market"), Fee: decimal.New(rapid.Int64Range(0, 100).Draw(t, "fee"), -5)}
	if rapid.Bool().Draw(t, "limit") {
		p.Limit = price.Draw(t, "limit price")
	}
	if kind := rapid.SampledFrom([]string{"spot", "long", "short"}).Draw(t, "kind"); kind != "spot" {
		p.Short = kind == "short"
		p.Leverage = rapid.IntRange(1, 20).Draw(t, "leverage")
	}
	return p
}

func fraction(x decimal.Decimal) *big.Rat {
	r, _ := new(big.Rat).SetString(x.String())
	return r
}

// exactCost computes with fractions what the exchange takes for a quantity at the dearest price at which it can fill.
func exactCost(p *exchange.Pricing, quantity decimal.Decimal) *big.Rat {
	price := p.Limit
	if p.Limit.IsZero() || p.Short && p.Limit.LessThan(p.Market) {
		price = p.Market
	}
	value := new(big.Rat).Mul(fraction(price), fraction(quantity))
	if p.Leverage == 0 {
		return value
	}
	share := new(big.Rat).Add(big.NewRat(1, int64(p.Leverage)), fraction(p.Fee))
	return value.Mul(value, share)
}

func TestQuantityForAnAmountNeverCostsMore(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := drawPricing(t)
		step := decimal.New(rapid.SampledFrom([]int64{1, 5}).Draw(t, "step"), rapid.Int32Range(-6, 1).Draw(t, "step's exponent"))
		symbol := exchange.Symbol{Filters: exchange.Filters{StepSize: step}}
		amount := decimal.New(rapid.Int64Range(0, 1e12).Draw(t, "amount"), rapid.Int32Range(-12, -2).Draw(t, "amount's exponent"))
		if rapid.Bool().Draw(t, "just enough") { // here the rounding of the margin decides
			steps := decimal.NewFromInt(rapid.Int64Range(1, 1e6).Draw(t, "steps"))
			amount = d(exactCost(&p, step.Mul(steps)).FloatString(16)).Add(decimal.New(1, -16))
		}

		quantity := p.Quantity(amount, &symbol)
		if quantity.IsNegative() || !symbol.FloorQuantity(quantity).Equal(quantity) {
			t.Fatalf("%s buys %s, which is no number of steps of %s", amount, quantity, step)
		}
		if cost := p.Cost(quantity); cost.GreaterThan(amount) {
			t.Fatalf("%s buys %s, which costs %s", amount, quantity, cost)
		}
		if cost := exactCost(&p, quantity); cost.Cmp(fraction(amount)) > 0 {
			t.Fatalf("%s buys %s, for which the exchange takes %s", amount, quantity, cost.FloatString(20))
		}
		if cost := exactCost(&p, quantity.Add(step)); cost.Cmp(fraction(amount.Sub(d("0.00000001")))) <= 0 {
			t.Fatalf("%s buys only %s, although one step more costs %s", amount, quantity, cost.FloatString(20))
		}
	})
}
