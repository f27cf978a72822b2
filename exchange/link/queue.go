package link

import (
	"context"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
)

// BuyPercent is the percentage of an order limit that is available to buy orders. The rest is reserved for sell orders,
// which can limit a loss.
const BuyPercent = 50

// OrderLimitUsedUp is the cause in the error of a sale that the limit on orders has kept back.
const OrderLimitUsedUp = "the exchange's limit on new orders is used up"

// Queue has the requests that wait for rate limits. They pass by rank, and then in the order of their arrival. One that
// has to wait holds up only those of its kind. It is safe for concurrent use, and the zero value is empty.
type Queue struct {
	mu      sync.Mutex
	waiting []*waiter // in the order in which they pass
	timer   *time.Timer
}

// Claim is what a request needs of the rate limits. The Queue calls its functions one at a time, from any goroutine.
type Claim struct {
	// Kind is a comparable value that is equal for requests with the same needs.
	Kind any
	// Rank orders the requests: the lowest is first.
	Rank int
	// Order says that the request places orders, and so keeps to its exchange.Sequence.
	Order bool
	// Take counts the request and returns 0, or returns how long it has to wait at least.
	Take func() time.Duration
	// Refuse returns an error if the request is not to wait for that long.
	Refuse func(delay time.Duration) error
}

type waiter struct {
	Claim
	result chan error // gets a value when it leaves the queue
}

// Wait blocks until c.Take has counted the request, c.Refuse has returned an error, or ctx ends.
func (q *Queue) Wait(ctx context.Context, c Claim) error {
	pass := func() {}
	if c.Order {
		pass = exchange.AwaitTurn(ctx)
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	w := &waiter{c, make(chan error, 1)}
	q.mu.Lock()
	at := len(q.waiting)
	for at > 0 && q.waiting[at-1].Rank > c.Rank {
		at--
	}
	q.waiting = slices.Insert(q.waiting, at, w)
	q.serve()
	q.mu.Unlock()
	pass()
	select {
	case err := <-w.result:
		return err
	case <-ctx.Done():
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if at := slices.Index(q.waiting, w); at >= 0 {
		q.waiting = slices.Delete(q.waiting, at, at+1)
		return context.Cause(ctx)
	}
	return <-w.result
}

// Retry has the waiting requests try again, because the limits have changed. The caller must not hold a lock that the
// functions of a Claim need.
func (q *Queue) Retry() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.serve()
}

// serve ends the wait of the requests that pass or are refused. The caller holds q.mu.
func (q *Queue) serve() {
	// A limit can become free during the loop. The first request of a kind must get it, so the others do not try.
	delays := map[any]time.Duration{}
	var next time.Duration
	q.waiting = slices.DeleteFunc(q.waiting, func(w *waiter) bool {
		delay, blocked := delays[w.Kind]
		if !blocked {
			if delay = w.Take(); delay <= 0 {
				w.result <- nil
				return true
			}
			delays[w.Kind] = delay
		}
		if err := w.Refuse(delay); err != nil {
			w.result <- err
			return true
		}
		if next == 0 || delay < next {
			next = delay
		}
		return false
	})
	if q.timer != nil {
		q.timer.Stop()
	}
	if next > 0 {
		q.timer = time.AfterFunc(next, q.Retry)
	}
}
