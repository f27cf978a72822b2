package script_test

import (
	"slices"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/script"
)

func TestTrialsThatRunAtOnceLoadTheirGraphsOnce(t *testing.T) {
	var loaded []string
	source := "timeframe = 1\nwarmup = param('n', 5, low = 1, high = 9)\nprint(warmup)\nentry = close > open\nexit = False\n"
	d, err := script.Local(t.Context(), strategy.Script{Name: "x", Source: source}, func(text string) { loaded = append(loaded, text) })
	if err != nil {
		t.Fatal(err)
	}
	for _, n := range []int{2, 3, 2, 3, 4, 2} {
		if got := d.Series(strategy.Params{"n": decimal.New(int64(n), 0)}); len(got) != 1 || got[0].Count != n {
			t.Errorf("series %v for n = %d", got, n)
		}
	}
	if want := []string{"5", "2", "3", "4"}; !slices.Equal(loaded, want) {
		t.Errorf("the top level has run for %q, want %q", loaded, want)
	}
}
