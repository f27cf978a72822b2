package exchangetest

import (
	"context"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
)

// PlaceInSequence places orders as a trader places those of a step, and returns how long each took and its error. It
// starts the calls in reverse, so that only the sequence can put them in order.
func PlaceInSequence(ctx context.Context, ex exchange.Exchange, orders []exchange.OrderRequest) ([]time.Duration, []error) {
	var sequence exchange.Sequence
	start, took, errs := time.Now(), make([]time.Duration, len(orders)), make([]error, len(orders))
	var calls []func()
	for i, o := range orders {
		join, done := sequence.Next()
		calls = append(calls, func() {
			defer done()
			_, errs[i] = ex.PlaceOrder(join(ctx), o)
			took[i] = time.Since(start)
		})
	}
	var running sync.WaitGroup
	for _, call := range slices.Backward(calls) {
		running.Go(call)
	}
	running.Wait()
	return took, errs
}
