package risk_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

func TestWindowEngagesTheBrake(t *testing.T) {
	for name, tt := range map[string]struct {
		profits []int64         // of a round trip each
		apart   exchange.Micros // the time between them
		want    int             // the number of the first that engages a brake of 3; 0: none
	}{
		"losses":                     {[]int64{-1, -1, -1}, exchange.Minute, 3},
		"slow losses":                {[]int64{-1, -1, -1, -1, -1, -1}, 30 * exchange.Minute, 0},
		"small gains between them":   {[]int64{-2, 1, -2, 1, -2}, exchange.Minute, 5},
		"gains that make up for all": {[]int64{-1, 2, -1, 2, -1, 2, -1}, exchange.Minute, 0},
		"a gain that is used up":     {[]int64{-1, 4, -1, -1, -1, -1}, exchange.Minute, 6},
		"a gain before them":         {[]int64{100, -1, -1, -1}, exchange.Minute, 4},
		"one large loss":             {[]int64{1, 1, 1, -100}, exchange.Minute, 0},
	} {
		var w risk.Window
		got := 0
		for i, profit := range tt.profits {
			trips := strategy.RoundTrips{Profit: decimal.NewFromInt(profit)}
			if profit < 0 {
				trips.Lost = 1
			}
			if w.Count(&trips, exchange.Day+exchange.Micros(i)*tt.apart, 3) && got == 0 {
				got = i + 1
			}
		}
		if got != tt.want {
			t.Errorf("%s: engages at round trip %d, want %d", name, got, tt.want)
		}
	}
}
