package backtest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/script/examples"
)

func TestTheExampleOfSeveralTargets(t *testing.T) {
	all := examples.All()
	example := all[slices.IndexFunc(all, func(s strategy.Script) bool { return s.Name == "targets" })]
	flat := func(price exchange.Units) ohlc { return ohlc{price, price, price, price} }
	breakout := append(slices.Repeat([]ohlc{flat(99)}, 300), flat(100), flat(100))
	for _, tt := range []struct {
		name    string
		candles []ohlc
		want    string // the fills after the purchase
	}{
		{"both targets", []ohlc{{100, 104, 100, 102}, {102, 107, 102, 102}}, "SELL 5 at 103, SELL 5 at 106"},
		{"the first stop", []ohlc{{100, 102, 99, 99}, {99, 99, 95, 95}}, "SELL 5 at 97, SELL 5 at 97"}, // each target has its stop order
		{"break-even", []ohlc{{100, 104, 100, 102}, {102, 102, 98, 98}}, "SELL 5 at 103, SELL 5 at 100"},
		{"a candle flatters the break-even stop", []ohlc{{102, 104, 98, 101}, flat(101)}, "SELL 5 at 103"},
		{"the next position has its own half", []ohlc{{100, 107, 100, 100}, flat(200), flat(200), {200, 207, 200, 204}},
			"SELL 5 at 103, SELL 5 at 106, BUY 5 at 200, SELL 2.5 at 206"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var candles []exchange.UnitCandle
			for i, p := range slices.Concat(breakout, tt.candles) {
				candles = append(candles, exchange.UnitCandle{StartTime: walkEpoch + exchange.Minutes(15*i),
					Open: p[0] * 1e8, High: p[1] * 1e8, Low: p[2] * 1e8, Close: p[3] * 1e8, Volume: 1e11})
			}
			c := newFairCase(t, localScript(t, example.Name, example.Source), "step=0.03").Config
			var fills []string
			for _, f := range mustRun(t, c, backtest.Memory(backtest.AppendCandles(nil, 1, 15, candles))).fills {
				fills = append(fills, fmt.Sprintf("%s %s at %s", f.Side, f.Quantity, f.Price))
			}
			if got, want := strings.Join(fills, ", "), "BUY 10 at 100, "+tt.want; got != want {
				t.Errorf("fills %q, want %q", got, want)
			}
		})
	}
}
