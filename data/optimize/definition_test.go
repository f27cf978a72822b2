package optimize_test

import (
	"context"
	"testing"

	"hedgehog/data/optimize"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/naive"
)

func TestDefinitionMissedCandlesOfOtherSymbols(t *testing.T) {
	trades := waves(t, 600)
	c := config(t).Backtest
	withCandles := naive.Definition
	withCandles.Series = func(strategy.Params) []strategy.Series {
		return []strategy.Series{{Symbol: "BTCUSDT", Minutes: 1, Count: 2}}
	}
	c.Definition = &withCandles
	all := markets(config(t), trades)
	windows, err := optimize.Windows(all, 1, d("0.7"))
	if err != nil {
		t.Fatal(err)
	}
	names := make(map[string]bool)
	for _, changed := range []exchange.Micros{0, trades.First().Time - 120e6, trades.First().Time + 300e6, trades.Last().Time - 60e6} {
		changed = exchange.CandleStart(changed, 1)
		c.Candles = func(_ context.Context, s strategy.Series, before exchange.Micros) ([]exchange.Candle, error) {
			var candles []exchange.Candle
			for n := s.Count; n > 0; n-- {
				start := exchange.CandleStart(before, 1) - exchange.Micros(n)*60e6
				price := decimal.New(1, 0)
				if start == changed {
					price = decimal.New(2, 0)
				}
				candles = append(candles, exchange.Candle{Symbol: s.Symbol, Minutes: 1, StartTime: start, Close: price})
			}
			return candles, nil
		}
		definition, err := optimize.Define(t.Context(), optimize.DefaultConfig(c), all, windows)
		if err != nil {
			t.Fatal(err)
		}
		name, err := definition.Name()
		if err != nil {
			t.Fatal(err)
		}
		names[name] = true
	}
	if len(names) != 4 {
		t.Errorf("%d different definitions for 4 different sets of candles", len(names))
	}
}

func TestDefinitionMissedTheBrake(t *testing.T) {
	all := markets(config(t), waves(t, 600))
	define := func(change func(*optimize.Config)) optimize.Definition {
		study := optimize.DefaultConfig(config(t).Backtest)
		change(&study)
		definition, err := optimize.Define(t.Context(), study, all, nil)
		if err != nil {
			t.Fatal(err)
		}
		return definition
	}
	if plain := define(func(*optimize.Config) {}); plain.Brake != nil {
		t.Errorf("the defaults have the brake %v", plain.Brake)
	}
	if off := define(func(c *optimize.Config) { c.Backtest.Brake = new(0) }); off.Brake == nil || *off.Brake != 0 {
		t.Errorf("without a brake: %v", off.Brake)
	}
}
