package dca_test

import (
	"math/rand/v2"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
)

func TestPreviewsStartAtOnce(t *testing.T) {
	for name, keeps := range map[string]bool{"dca": false, "script@1": true} {
		s := strategy.Settings{Strategy: name, Params: strategy.Params{"rsi_below": d("30")}}
		if _, has := dca.AtOnce(s).Params["rsi_below"]; has != keeps || len(s.Params) != 1 {
			t.Errorf("%s: the preview has rsi_below: %t, and the book has %v", name, has, s.Params)
		}
	}
}

func TestChartHasTheRSIWhileAPositionIsOpen(t *testing.T) {
	never := d("1") // as a profit target
	b := bot{
		base: d("1000"), safety: d("1000"), count: 1, deviation: d("0.01"), step: d("1"), volume: d("1"), profit: never,
		rsiBelow: 50, rsiPeriod: 3, rsiMin: 1,
	}
	trades := walk(rand.New(rand.NewPCG(1, 0)), 2000, 0.0006)
	c := b.config(t)
	var latest exchange.Micros
	c.Indicators = func(at exchange.Micros, _ []strategy.Indicator) { latest = at }
	result, _ := runBacktest(t, c, trades)
	if end := trades[len(trades)-1].Time; len(result.Open) != 1 || latest < end-2*exchange.Minute {
		t.Errorf("%d open positions, and the RSI ends at %d, want one, and %d", len(result.Open), latest, end)
	}
}
