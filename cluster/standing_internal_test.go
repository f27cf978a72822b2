package cluster

import (
	"testing"
	"time"
)

func TestNodeIsHeldBackForTenMinutesAtMost(t *testing.T) {
	for _, failures := range []int{8, 9, 70, 1 << 20} {
		if got := (&standing{failures: failures}).hold(); got != 10*time.Minute {
			t.Errorf("%d failures: held back for %s", failures, got)
		}
	}
}
