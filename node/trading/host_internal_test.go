package trading

import (
	"context"
	"fmt"
	"testing"

	"hedgehog/cluster/lease"
	"hedgehog/exchange"
	"hedgehog/node/process/metrics"
)

func TestOutcomeOf(t *testing.T) {
	for _, tt := range []struct {
		err  error
		want metrics.Outcome
	}{
		{nil, metrics.Placed},
		{fmt.Errorf("place: %w: %w", exchange.ErrUnknownOutcome, exchange.ErrUnavailable), metrics.Unknown},
		{fmt.Errorf("place: %w", lease.ErrNoLease), metrics.NoLease},
		{fmt.Errorf("place: %w", &exchange.FilterError{Symbol: "A", Filter: "NOTIONAL"}), metrics.Filtered},
		{fmt.Errorf("place: %w", exchange.ErrOrderRejected), metrics.Rejected},
		{fmt.Errorf("place: %w", exchange.ErrDuplicateOrder), metrics.Rejected},
		{fmt.Errorf("place: %w", exchange.ErrRateLimited), metrics.RateLimited},
		{fmt.Errorf("place: %w", exchange.ErrUnavailable), metrics.Unavailable},
		{fmt.Errorf("place: %w", exchange.ErrUnauthorized), metrics.Failed},
		{context.Canceled, metrics.Failed},
	} {
		if got := outcomeOf(tt.err); got != tt.want {
			t.Errorf("%v is %q, want %q", tt.err, got, tt.want)
		}
	}
}
