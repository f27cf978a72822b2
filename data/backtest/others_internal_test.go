package backtest

import (
	"context"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// runWithMinutes returns a run whose other symbol has candles at these minutes since the Unix epoch.
func runWithMinutes(numbers ...int) *run {
	var stored []exchange.Candle
	for _, n := range numbers {
		stored = append(stored, exchange.Candle{StartTime: exchange.Minutes(n),
			High: decimal.New(3, 0), Close: decimal.New(25, -1), Volume: decimal.New(1, 0)})
	}
	return &run{config: Config{Candles: func(_ context.Context, s strategy.Series, before exchange.Micros) ([]exchange.Candle, error) {
		return slices.DeleteFunc(slices.Clone(stored), func(c exchange.Candle) bool {
			return c.StartTime < before-exchange.Minutes(s.Count) || c.StartTime >= before
		}), nil
	}}}
}

func TestAnotherSymbolsMinutesWithoutTradesHaveThePreviousClose(t *testing.T) {
	s := strategy.Series{Symbol: "A", Minutes: 1, Count: 4, Limited: true}
	for at, volumes := range map[int][]float64{2: {1, 1}, 5: {1, 0, 0, 1}, 6: {0, 0, 1, 0}, 999: {0, 0, 0, 0}} {
		r, closed := runWithMinutes(0, 1, 4, 1000), exchange.Minutes(at)
		got := r.otherCandles(t.Context(), s, closed).Until(closed, s)
		if r.hookErr != nil || !slices.Equal(got.Volume, volumes) {
			t.Fatalf("minute %d: volumes %v, %v; want %v", at, got.Volume, r.hookErr, volumes)
		}
		for i, volume := range volumes {
			if got.Close[i] != 2.5 || volume == 0 && got.High[i] != 2.5 {
				t.Errorf("minute %d: candle %d has the close %v and the high %v", at, i, got.Close[i], got.High[i])
			}
		}
	}
}
