package backtest_test

import (
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/strategy/builtin/grid"
)

// BenchmarkSmallWallet runs two strategies with too little money, and with plenty.
func BenchmarkSmallWallet(b *testing.B) {
	stopped := config(b, "XRPUSDT", "1000")
	stopped.Settings.StopLoss = d("0.05")
	levels := withStrategy(config(b, "XRPUSDT", "10000", "levels=100", "width=0.4"), &grid.Definition)
	trades := swings(1, 400_000, 1, 0.002, 0)
	for _, test := range []struct {
		config backtest.Config
		wallet string
	}{{stopped, "1000"}, {stopped, "1000000"}, {levels, "4000"}, {levels, "1000000"}} {
		test.config.CandleMinutes, test.config.Brake = 1, new(0)
		b.Run(test.config.Definition.Name+"/"+test.wallet, func(b *testing.B) {
			for b.Loop() {
				p, err := backtest.RunPortfolio(b.Context(), d(test.wallet), []backtest.Task{{Config: test.config, Trades: backtest.Memory(trades)}})
				if err != nil {
					b.Fatal(err)
				}
				b.ReportMetric(float64(p.Fills), "fills")
				b.ReportMetric(float64(p.Orders), "orders")
			}
		})
	}
}
