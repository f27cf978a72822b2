package trading

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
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

// slowLookups is an exchange that takes two seconds to find that it has no such order.
type slowLookups struct{ exchange.Client }

func (slowLookups) Order(context.Context, exchange.OrderRef) (exchange.Order, error) {
	time.Sleep(2 * time.Second)
	return exchange.Order{}, exchange.ErrUnknownOrder
}

// Far from OKX, each attempt to place an OCO missed its deadline during the lookup of its id, until the history was read.
func TestSlowLookupsMadeEveryAttemptOfAnOrderLate(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNode()
		n.Client = slowLookups{}
		v := verifier{books: NewBooks(n), symbol: "XRPUSDT", generation: 1}
		for _, c := range []struct {
			attempt int
			want    time.Duration
		}{{1, 2 * time.Second}, {1, 0}, {2, 2 * time.Second}} {
			id := trader.OrderID{Prefix: trader.Prefix("cluster", 1, v.symbol, "grid"), Side: exchange.Sell, Attempt: c.attempt}.String()
			step := strategy.Step{Orders: []string{id}, Positions: []*strategy.Position{{Orders: make([]strategy.Order, 1)}}}
			step.Positions[0].Orders[0].ClientID = id
			began := time.Now()
			if err := v.checkUnused(t.Context(), &step); err != nil || time.Since(began) != c.want {
				t.Errorf("attempt %d has waited %s, %v; want %s", c.attempt, time.Since(began), err, c.want)
			}
		}
	})
}
