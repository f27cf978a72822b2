package api_test

import (
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// Other commands round the end of this wait up, too.
func TestWaitForAnOrderIsNotShownToEndEarly(t *testing.T) {
	noon := exchange.MicrosOf(time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC))
	for until, want := range map[exchange.Micros]string{noon: "until 12:00:00 UTC", noon + 1: "until 12:00:01 UTC"} {
		blocker := strategy.Blocker{Kind: strategy.BlockedOrder, Text: "an order can still arrive", Until: until}
		why := api.Why{TimeUS: noon - exchange.Minute, Books: []api.BookWhy{{Blockers: []strategy.Blocker{blocker}}}}
		if got := why.Text(time.UTC); !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
