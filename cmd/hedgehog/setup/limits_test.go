package setup

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/builtin/grid"
)

func TestProposedDailyLossCutOffTheDefaultDeal(t *testing.T) {
	budget := decimal.New(1000, 0)
	check := func(name, symbol string, leverage int) (starts bool) {
		m := strategy.Market{Symbol: exchange.Symbol{Name: symbol}, Price: decimal.New(100, 0), Fee: decimal.New(1, -3)}
		m.Symbol.Filters.TickSize, m.Symbol.Filters.StepSize = decimal.New(1, -2), decimal.New(1, -3)
		book, err := strategy.DefaultSettings(name).Merge(fmt.Appendf(nil, `{"budget":"%s","leverage":%d}`, budget, leverage))
		if err != nil {
			t.Fatal(err)
		}
		loss, err := dca.PlannedLoss(m, &book)
		if limit := proposedDailyLoss(budget, leverage); err == nil && (loss.Sign() <= 0 || !loss.LessThan(limit)) {
			t.Errorf("%s in %s at leverage %d loses %s, and the limit is %s", name, symbol, leverage, loss, limit)
		}
		return err == nil
	}
	if !check("dca", "SOLUSDT", 0) {
		t.Error("the default deal does not start on spot")
	}
	for _, name := range []string{"dca", "dca-short"} {
		for leverage := 1; leverage <= strategy.MaxLeverage; leverage++ {
			starts := check(name, "SOLUSDT.P", leverage)
			if !starts && leverage <= strategy.DefaultRealLeverage {
				t.Errorf("%s does not start at leverage %d", name, leverage)
			}
		}
	}
}

func TestProposedDailyLossRefusedTheDefaultGrid(t *testing.T) {
	m := strategy.Market{Symbol: exchange.Symbol{Name: "SOLUSDT.P"}, Price: decimal.New(100, 0), Fee: decimal.New(5, -4)}
	m.Symbol.Filters.TickSize, m.Symbol.Filters.StepSize = decimal.New(1, -2), decimal.New(1, -3)
	for _, d := range []*strategy.Definition{&grid.Long, &grid.Short} {
		for leverage := 1; leverage <= strategy.DefaultRealLeverage; leverage++ {
			book := strategy.Settings{Budget: decimal.New(1000, 0), Leverage: leverage}
			loss, err := grid.PlannedLoss(d, m, &book)
			if limit := proposedDailyLoss(book.Budget, leverage); err != nil || loss.Sign() <= 0 || !loss.LessThan(limit) {
				t.Errorf("%s at leverage %d loses %s, %v, and the limit is %s", d.Name, leverage, loss, err, limit)
			}
		}
	}
}
