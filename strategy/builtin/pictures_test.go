package builtin_test

import (
	"bytes"
	"flag"
	"math"
	"os"
	"path/filepath"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/data/backtest/report"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

var update = flag.Bool("update", false, "write the pictures in docs/strategies")

// path returns trades of XRPUSDT, one every three minutes, at prices that lead through the given ones
// in equal steps and swing around them.
func path(prices ...float64) []exchange.Trade {
	const steps = 40
	trades := make([]exchange.Trade, 0, steps*len(prices))
	for i := range steps * (len(prices) - 1) {
		at, part := i/steps, float64(i%steps)/steps
		price := prices[at] + (prices[at+1]-prices[at])*part + 0.002*math.Sin(float64(i)/2) + 0.001*math.Sin(float64(i)/5)
		trades = append(trades, exchange.Trade{
			ID: int64(i) + 1, Time: 1_704_067_200e6 + exchange.Micros(i)*180e6,
			Price: exchange.Units(math.Round(price*1e4)) * 1e4, Quantity: 1e12,
		})
	}
	return trades
}

// The pictures in docs/strategies show what the strategies do. To write them again:
//
//	go test ./strategy/builtin -run TestPictures -update
func TestPictures(t *testing.T) {
	d := decimal.RequireFromString
	for _, tt := range []struct {
		strategy string
		params   strategy.Params
		prices   []float64
	}{
		{"dca", strategy.Params{"deviation": d("0.02"), "safety_orders": d("3")}, []float64{0.5, 0.49, 0.46, 0.47, 0.5, 0.49}},
		{"grid", strategy.Params{"lower": d("0.46"), "upper": d("0.52"), "levels": d("6")}, []float64{0.495, 0.47, 0.49, 0.465, 0.515, 0.5}},
		{"naive", strategy.Params{"chunks": d("4"), "profit_target": d("0.01"), "rebuy_interval": d("0.01")}, []float64{0.5, 0.505, 0.48, 0.49, 0.485, 0.51}},
		{"reversion", strategy.Params{"minutes": d("15"), "period": d("4"), "buy_below": d("10"), "sell_above": d("88")}, []float64{0.5, 0.505, 0.5, 0.505, 0.5, 0.5, 0.47, 0.48, 0.5, 0.505, 0.48, 0.5}},
		{"trend", strategy.Params{"minutes": d("15"), "fast": d("3"), "slow": d("6")}, []float64{0.5, 0.495, 0.5, 0.495, 0.485, 0.51, 0.54, 0.53, 0.5, 0.49}},
	} {
		t.Run(tt.strategy, func(t *testing.T) {
			definition, err := builtin.Find(tt.strategy)
			if err != nil {
				t.Fatal(err)
			}
			c := backtest.DefaultConfig(market(t, "XRPUSDT", "0.5").Symbol, definition)
			c.Settings.Params = definition.Initial(tt.params)
			picture := report.Picture{Symbol: c.Symbol}
			c.Order = func(o exchange.Order) error { picture.Add(o); return nil }
			if picture.Result, err = backtest.Run(t.Context(), c, backtest.Memory(path(tt.prices...))); err != nil {
				t.Fatal(err)
			}
			if picture.Result.Cycles == 0 {
				t.Errorf("the picture shows no position that was closed: %d orders", picture.Result.Orders)
			}
			var svg bytes.Buffer
			if err := picture.SVG(&svg); err != nil {
				t.Fatal(err)
			}
			file := filepath.Join("..", "..", "docs", "strategies", tt.strategy+".svg")
			if *update {
				if err := os.WriteFile(file, svg.Bytes(), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			if committed, err := os.ReadFile(file); err != nil || !bytes.Equal(committed, svg.Bytes()) {
				t.Errorf("%s is out of date (%v): -update writes it", file, err)
			}
		})
	}
}
