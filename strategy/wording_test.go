package strategy_test

import (
	"testing"

	"hedgehog/strategy"
)

// Released versions have stored these reasons, and nodes compare them, so they must not be reworded.
func TestStoredReasonsOfBooksKeepTheirWording(t *testing.T) {
	for got, want := range map[string]string{
		strategy.SoldElsewhere: "its coins were released, or sold or withdrawn outside of Hedgehog, " +
			"so it buys nothing until you start it again",
		strategy.ClosedElsewhere: "its position was closed outside of Hedgehog, so it opens nothing until you start it again",
	} {
		if got != want {
			t.Errorf("reason %q, want %q", got, want)
		}
	}
}
