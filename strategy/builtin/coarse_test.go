package builtin_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// around returns trades of a coin whose price is from low to high ticks.
func around(low, high int64) []exchange.Trade {
	r := rand.New(rand.NewPCG(1, uint64(low)))
	trades := make([]exchange.Trade, 2000)
	price := (low + high) / 2
	for i := range trades {
		price = min(max(price+r.Int64N(3)-1, low), high)
		trades[i] = exchange.Trade{ID: int64(i) + 1, Time: 1_704_067_200e6 + exchange.Micros(i)*1e6, Price: exchange.Units(price), Quantity: 1e15}
	}
	return trades
}

// Where a tick was a large part of the price, naive sold each position below cost, and a grid replaced all its orders
// with each trade.
func TestCoarseTicksCauseNeitherLossesNorManyOrders(t *testing.T) {
	rules := market(t, "XRPUSDT", "0.00001").Symbol
	rules.Filters.TickSize, rules.Filters.MinPrice, rules.Filters.StepSize = decimal.New(1, -8), decimal.New(1, -8), decimal.New(1, 0)
	rules.Filters.MaxQuantity, rules.Filters.MarketMaxQuantity = decimal.New(1, 12), decimal.New(1, 12)
	for _, tt := range []struct {
		strategy string
		levels   int64 // of a grid
	}{{"dca", 0}, {"grid", 20}, {"grid", 2}, {"naive", 0}} {
		for _, low := range []int64{1, 9, 60, 240, 660} {
			t.Run(fmt.Sprintf("%s %d at %d ticks", tt.strategy, tt.levels, low), func(t *testing.T) {
				d, err := builtin.Find(tt.strategy)
				if err != nil {
					t.Fatal(err)
				}
				config := backtest.DefaultConfig(rules, d)
				if tt.levels > 0 {
					config.Settings.Params = strategy.Params{"width": decimal.New(3, -2), "levels": decimal.NewFromInt(tt.levels)}
				}
				result, err := backtest.Run(t.Context(), config, backtest.Memory(around(low, low+max(low/40, 3))))
				if err != nil {
					t.Fatal(err)
				}
				if result.Won < result.Cycles {
					t.Errorf("%d of %d positions were closed with a loss", result.Cycles-result.Won, result.Cycles)
				}
				if result.Orders > 2000 {
					t.Errorf("%d orders in half an hour", result.Orders)
				}
			})
		}
	}
}
