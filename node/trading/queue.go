package trading

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"hedgehog/exchange"
)

// StepQueue holds the steps of a node's books that are not committed yet. It limits concurrent commits, runs purchases last, and
// holds back new purchases while steps are slow. Its methods are safe for concurrent use.
type StepQueue struct {
	mu         sync.Mutex
	committing []*turn
	waiting    []*turn // oldest first
	throttle   throttle
}

// turn is the place of a step in a StepQueue.
type turn struct {
	since    exchange.Micros
	began    exchange.Micros // when it has stopped waiting
	onlyBuys atomic.Bool     // see trader.Live.OnlyBuys
	begun    chan struct{}   // closed when the step may be committed
}

// NewStepQueue returns a queue in which steps that take longer than slow are a sign of overload.
func NewStepQueue(slow exchange.Micros) *StepQueue {
	return &StepQueue{throttle: newThrottle(slow)}
}

// join adds a step, and reports whether it may be committed at once. Call leave afterwards.
func (q *StepQueue) join(now exchange.Micros) (t *turn, begun bool) {
	t = &turn{since: now, began: now, begun: make(chan struct{})}
	q.mu.Lock()
	defer q.mu.Unlock()
	if begun = len(q.waiting) == 0 && len(q.committing) < q.throttle.window; begun {
		q.committing = append(q.committing, t)
	} else {
		q.waiting = append(q.waiting, t)
	}
	return t, begun
}

// await blocks until the step may be committed. That is at once when ctx ends: the symbol's next owner waits for it.
func (t *turn) await(ctx context.Context) {
	select {
	case <-t.begun:
	case <-ctx.Done():
	}
}

// leave removes a step that was committed or has failed, and lets the next ones begin.
func (q *StepQueue) leave(t *turn, now exchange.Micros) {
	q.mu.Lock()
	defer q.mu.Unlock()
	is := func(other *turn) bool { return other == t }
	q.committing, q.waiting = slices.DeleteFunc(q.committing, is), slices.DeleteFunc(q.waiting, is)
	q.throttle.observe(now, now-t.since, now-t.began)
	for len(q.committing) < q.throttle.window && len(q.waiting) > 0 {
		i := max(0, slices.IndexFunc(q.waiting, func(w *turn) bool { return !w.onlyBuys.Load() }))
		q.waiting[i].began = now
		close(q.waiting[i].begun)
		q.committing, q.waiting = append(q.committing, q.waiting[i]), slices.Delete(q.waiting, i, i+1)
	}
}

// admit reports whether a strategy may buy now; see trader.LiveConfig.Admit.
func (q *StepQueue) admit(now exchange.Micros) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	oldest := now
	for _, t := range q.committing {
		oldest = min(oldest, t.since)
	}
	return q.throttle.admit(now, now-oldest)
}

// OverloadedSince returns since when the cluster is too slow for this node's orders, or 0 if it is not.
func (q *StepQueue) OverloadedSince(now exchange.Micros) exchange.Micros {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.throttle.overloadedSince(now)
}
