package trading

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"hedgehog/exchange"
)

// usedUpLimit is an exchange whose rate limit leaves nothing for requests with less than a trader's priority.
type usedUpLimit struct {
	noExchange
	reads *int
}

func (x usedUpLimit) AllOrders(ctx context.Context, _ string, _ int64, _ int) ([]exchange.Order, error) {
	if !exchange.Regular(ctx) && !exchange.LowPriority(ctx) {
		*x.reads++
	}
	return nil, exchange.ErrRateLimited
}

// At OKX, the lookups of new order ids kept the history from being read, and so never ended. Each took longer than its
// order could wait, and positions had no stop for half a minute.
func TestLookupsOfOrderIDsStarvedTheReadThatEndsThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n, reads := newNode(), 0
		n.Client = usedUpLimit{reads: &reads}
		v := verifier{books: NewBooks(n), symbol: "XRPUSDT", generation: 1}
		for range 2 * promptPerMinute {
			if err := v.verify(t.Context()); !errors.Is(err, errOrdersNotRead) {
				t.Fatal(err)
			}
		}
		if reads != promptPerMinute {
			t.Errorf("%d reads had a trader's priority, want %d", reads, promptPerMinute)
		}
	})
}
