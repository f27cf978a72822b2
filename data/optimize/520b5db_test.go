package optimize_test

import (
	"testing"

	"hedgehog/data/optimize"
	"hedgehog/exchange"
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

func TestWindowsDividedCandles(t *testing.T) {
	c := config(t)
	all := markets(c, waves(t, 1000))
	divided, err := optimize.Windows(all, 3, d("0.7"))
	if err != nil {
		t.Fatal(err)
	}
	all[0].CandleMinutes = 1
	windows, err := optimize.Windows(all, 3, d("0.7"))
	if err != nil {
		t.Fatal(err)
	}
	for i, w := range windows {
		moved := w.Split - divided[i].Split
		if w.Split%exchange.Minute != 0 || max(moved, -moved) > exchange.Minute/2 || i > 0 && (w.From%exchange.Minute != 0 || w.From != windows[i-1].To) {
			t.Errorf("window %d is %+v, and %+v without candles", i, w, divided[i])
		}
	}
	now, err := optimize.Define(t.Context(), c, all, windows)
	if err != nil {
		t.Fatal(err)
	}
	old := now
	if old.Version, old.Windows = 4, divided[:2]; now.Continues(old, all) {
		t.Error("a study with other windows goes on")
	}
	if old.Windows = divided; now.Continues(old, all) {
		t.Error("a version 4 study on candles was resumed, although the candle rules have changed")
	}
}
