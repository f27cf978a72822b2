package builtin_test

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
)

// knownToOldest are the parameters of the release with strategy.Oldest, by strategy, and its exit settings.
var knownToOldest = map[string]string{
	"dca":        "safety_orders deviation step_scale volume_scale profit_target trail first_scale rsi_below rsi_period rsi_minutes",
	"dca-short":  "safety_orders deviation step_scale volume_scale profit_target trail first_scale rsi_below rsi_period rsi_minutes",
	"grid":       "lower upper width levels buy_above spacing trail_up",
	"grid-long":  "lower upper width levels spacing",
	"grid-short": "lower upper width levels spacing",
	"naive":      "chunks buy_down_interval profit_target rebuy_interval min_distance",
	"reversion":  "minutes period buy_below sell_above",
	"trend":      "minutes fast slow",
	"": "stop_loss trailing_stop trailing_from take_profit max_age pause buy_timeout " +
		"max_losses loss_window loss_pause stop_price take_profit_price",
}

func TestAdditionsAreWhatThePreviousReleaseLacks(t *testing.T) {
	names := make(map[string][]string)
	for _, x := range strategy.ExitSettings {
		names[""] = append(names[""], x.Name)
	}
	for _, definition := range builtin.Definitions() {
		for _, p := range definition.Params {
			names[definition.Name] = append(names[definition.Name], p.Name)
		}
	}
	for owner, all := range names {
		for _, name := range all {
			known := slices.Contains(strings.Fields(knownToOldest[owner]), name)
			added := slices.ContainsFunc(strategy.Additions, func(a strategy.Addition) bool {
				return a.Strategy == owner && (a.Name == name || a.Name == "") && a.Above.IsZero()
			})
			if known == added {
				t.Errorf("%s %s: known to the previous release: %t, and in strategy.Additions: %t", owner, name, known, added)
			}
		}
	}
	for _, a := range strategy.Additions {
		if isStrategy := a.Name == "" && len(names[a.Strategy]) > 0; !isStrategy && !slices.Contains(names[a.Strategy], a.Name) {
			t.Errorf("the addition %s %s does not exist", a.Strategy, a.Name)
		}
		if definition, err := builtin.Find(a.Strategy); err == nil && !definition.Initial(nil)[a.Name].IsZero() {
			t.Errorf("%s has an initial value, which a new book would store beside an older node", a.Name)
		}
	}
}
