package backtest_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestPartialFillsShareAQuarterOfThePreviousCandle(t *testing.T) {
	var candles []exchange.UnitCandle
	for i, c := range []struct{ low, volume exchange.Units }{{100, 16}, {100, 32}, {90, 400}, {100, 3}, {100, 400}, {100, 400}} {
		candles = append(candles, exchange.UnitCandle{StartTime: walkEpoch + exchange.Minutes(5*i),
			Open: 100e8, High: 100e8, Low: c.low * 1e8, Close: 100e8, Volume: c.volume * 1e8})
	}
	c := newFairCase(t, localScript(t, "ten", "timeframe = \"5m\"\nwarmup = 1\ndef decide(m):\n    return buy(quantity = 10)")).Config
	c.PartialFills, c.Settings.Exits = true, strategy.Exits{StopLoss: d("0.05"), Pause: strategy.Duration(time.Hour)}
	var fills []string
	for _, f := range mustRun(t, c, backtest.Memory(backtest.AppendCandles(nil, 1, 5, candles))).fills {
		fills = append(fills, fmt.Sprintf("%d %s %s at %s", (f.Time-walkEpoch)/exchange.Minutes(5), f.Side, f.Quantity, f.Price))
	}
	// In candle 2, the stop gets what the purchase has left of 32/4. Candle 3 has only 3 in all.
	want := "1 BUY 4 at 100, 2 BUY 6 at 100, 2 SELL 2 at 95, 3 SELL 3 at 100, 4 SELL 0.75 at 100, 5 SELL 4.25 at 100"
	if got := strings.Join(fills, ", "); got != want {
		t.Errorf("fills %s, want %s", got, want)
	}
}
