package optimize

import (
	"maps"
	"slices"
	"testing"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
)

func TestUnusedChoicesEndedTheSavedSearchesOfGrids(t *testing.T) {
	for _, tt := range []struct {
		set    strategy.Params
		varied string
		want   []string
	}{
		{nil, "levels", nil},
		{strategy.Params{"buy_above": decimal.Zero}, "levels", nil},
		{strategy.Params{"buy_above": decimal.New(1, 0)}, "spacing", []string{"buy_above", "spacing"}},
	} {
		c := Config{Parameters: []Parameter{{Name: tt.varied}}}
		c.Backtest.Definition, c.Backtest.Settings = &grid.Definition, strategy.DefaultSettings("grid")
		c.Backtest.Settings.Params = tt.set
		if got := slices.Sorted(maps.Keys(c.usedChoices())); !slices.Equal(got, tt.want) {
			t.Errorf("%v, varying %s: the definition has the choices %q, want %q", tt.set, tt.varied, got, tt.want)
		}
	}
}
