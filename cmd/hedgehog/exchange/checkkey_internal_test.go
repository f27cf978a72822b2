package exchange

import (
	"strings"
	"testing"
	"time"
)

func TestLongRoundTripComesWithAdvice(t *testing.T) {
	for d, want := range map[time.Duration]string{
		300 * time.Millisecond:  "300 ms",
		1100 * time.Millisecond: "1100 ms; use the profile wan, or orders may arrive too late",
		4 * time.Second:         "closer to the exchange",
	} {
		if got := roundTripText(d); !strings.HasSuffix(got, want) {
			t.Errorf("%s: %q, want it to end with %q", d, got, want)
		}
	}
}
