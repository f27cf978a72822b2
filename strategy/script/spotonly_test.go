package script_test

import (
	"testing"

	"hedgehog/strategy/script"
)

func TestOnlyGlobalNamesMakeAScriptSpotOnly(t *testing.T) {
	for source, want := range map[string]bool{
		"entry = close > open # no entry_price":       false,
		"def f(entry_price):\n    return entry_price": false,
		"def decide(m):\n    return []":               true,
		"entry_price = close":                         true,
		"stop, exit_price = low, high":                true,
	} {
		if got := script.SpotOnly(source); got != want {
			t.Errorf("SpotOnly(%q) = %v, want %v", source, got, want)
		}
	}
}
