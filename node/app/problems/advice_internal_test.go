package problems

import (
	"strings"
	"testing"
)

// A node refuses to release a perpetual's position.
func TestOnlyCoinsAreToBeReleased(t *testing.T) {
	for symbol, want := range map[string]bool{"XRPUSDT": true, "XRPUSDT.P": false} {
		if text := cannotSell(symbol, "own", 0, "order rejected", 0).Text; strings.Contains(text, "position release") != want {
			t.Errorf("problem %q, want the advice to release: %t", text, want)
		}
	}
}
