package backtest_test

import (
	"testing"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
)

// After points were merged, the next one could begin within the last of them.
func TestCurveHadTheSameTimeTwice(t *testing.T) {
	for _, first := range []int64{1704067200, 1704067201} {
		var trades []exchange.Trade
		for i := range int64(3000) { // the points are merged once
			trades = append(trades, exchange.Trade{ID: i + 1, Time: exchange.Micros(first+i) * 1e6, Price: exchange.Units(1e8 + i%2*1e4), Quantity: 1e8})
		}
		curve := mustRun(t, config(t, "XRPUSDT", "100"), backtest.Memory(trades)).Curve
		for i, p := range curve[1 : len(curve)-1] {
			if p.Time != curve[i].Time+2e6 || p.Low != 1e8 || p.High != 1e8+1e4 {
				t.Fatalf("point %+v follows %+v, want two seconds later with both prices", p, curve[i])
			}
		}
	}
}
