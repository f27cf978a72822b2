package chart_test

import (
	"slices"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/chart"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

func TestBuyAndHoldStartsWithLiveTrading(t *testing.T) {
	result := backtest.Result{Settings: strategy.Settings{Budget: decimal.New(100, 0)}}
	var trades []exchange.Trade
	for i, price := range []exchange.Units{1e8, 2e8, 4e8, 5e8, 3e8} {
		at := exchange.Minutes(i + 1)
		trades = append(trades, exchange.Trade{Time: at, Price: price})
		result.Curve = append(result.Curve, backtest.Point{Time: at, Close: price})
	}
	r := chart.Recorder{LiveStart: exchange.Minutes(3) + exchange.Second}
	all := func(yield func([]exchange.Trade, error) bool) { yield(trades, nil) }
	for _, err := range r.Watch(backtest.Config{Definition: &strategy.Definition{}}, all) {
		if err != nil {
			t.Fatal(err)
		}
	}
	got := r.Chart(result).Equity
	if want := []float64{100, 125, 75}; !slices.Equal(got.BuyAndHold, want) || len(got.Value) != 3 || got.Time[0] != exchange.Minutes(3) {
		t.Errorf("got %+v, want buy-and-hold values %v from minute 3", got, want)
	}
}
