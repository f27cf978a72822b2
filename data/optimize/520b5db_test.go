package optimize_test

import (
	"testing"

	"hedgehog/data/optimize"
	"hedgehog/exchange/sim"
)

func TestAStudyOfVersion4GoesOnAsItBegan(t *testing.T) {
	guessedThen, err := sim.SymbolFor(config(t).Backtest.Symbol.Name)
	if err != nil {
		t.Fatal(err)
	}
	trades := waves(t, 100)
	for name, test := range map[string]struct {
		change func(old *optimize.Definition, m *optimize.Market)
		want   bool
	}{
		"the same":             {func(*optimize.Definition, *optimize.Market) {}, true},
		"other guessed rules":  {func(old *optimize.Definition, m *optimize.Market) { old.Rules, m.Guessed = guessedThen, true }, true},
		"rules that are given": {func(old *optimize.Definition, _ *optimize.Market) { old.Rules = guessedThen }, false},
		"other trades":         {func(old *optimize.Definition, _ *optimize.Market) { old.Digest = "0" }, false},
		"version 3":            {func(old *optimize.Definition, _ *optimize.Market) { old.Version = 3 }, false},
	} {
		c := config(t)
		c.Backtest.Symbol.Filters.MaxPrice = d("123456")
		all := []optimize.Market{optimize.MarketOf(c.Backtest, trades)}
		now, err := optimize.Define(t.Context(), c, all, nil)
		if err != nil {
			t.Fatal(err)
		}
		old := now
		old.Version, now.History = 4, "1"
		test.change(&old, &all[0])
		if got := now.Continues(old, all); got != test.want || (all[0].Candles == nil) != got || got && !all[0].Symbol.Filters.MaxPrice.Equal(old.Rules.Filters.MaxPrice) {
			t.Errorf("%s: continues is %t, market %+v", name, got, all[0])
		}
	}
}
