package portfolio_test

import (
	"testing"

	"hedgehog/strategy/portfolio"
)

// Released versions have stored these reasons, so they must not be reworded.
func TestStoredReasonsOfSignalsKeepTheirWording(t *testing.T) {
	const notApplied = "its part, stop or target was not applied"
	if portfolio.NotApplied != notApplied {
		t.Errorf("reason %q, want %q", portfolio.NotApplied, notApplied)
	}
	for _, reason := range []string{notApplied, "signals have overtaken each other", "a signal with the same time has another direction"} {
		r := portfolio.Record{Fate: portfolio.Outdated, Reason: reason}
		if !r.Missed() {
			t.Errorf("the stored reason %q is not recognized", reason)
		}
	}
}
