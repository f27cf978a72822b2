package exchange

import (
	"context"
	"sync"
)

// priority says how much of the exchange's request limits a request may use. Without one, it may use all.
type priority int

const (
	history priority = iota
	low
	regular
)

type priorityKey struct{}

// WithHistory returns a context for requests of the lowest priority, such as those that fetch past trades in the background.
// They are requests of low priority that also wait for all others where the exchange's request limit is low.
func WithHistory(ctx context.Context) context.Context {
	return context.WithValue(ctx, priorityKey{}, history)
}

// History reports whether the priority of ctx is that of WithHistory.
func History(ctx context.Context) bool { return ctx.Value(priorityKey{}) == history }

// WithLowPriority returns a context for requests that are not urgent but that someone waits for, such as those for a chart.
// They leave a large part of the exchange's request limits to others.
func WithLowPriority(ctx context.Context) context.Context {
	return context.WithValue(ctx, priorityKey{}, low)
}

// LowPriority reports whether the priority of ctx is that of WithLowPriority or WithHistory.
func LowPriority(ctx context.Context) bool { return ctx.Value(priorityKey{}) == low || History(ctx) }

// WithRegular returns a context for the requests of a regular check. They may use more of the request limits than those
// of low priority, and leave the last part to traders.
func WithRegular(ctx context.Context) context.Context {
	return context.WithValue(ctx, priorityKey{}, regular)
}

// Regular reports whether the priority of ctx is that of WithRegular.
func Regular(ctx context.Context) bool { return ctx.Value(priorityKey{}) == regular }

// WithFullPriority returns a context whose requests may use all of the request limits, whatever the priority of ctx is.
func WithFullPriority(ctx context.Context) context.Context {
	return context.WithValue(ctx, priorityKey{}, nil)
}

type shortWaitKey struct{}

// WithShortWait returns a context for requests that fail with ErrRateLimited if they would wait for a limit for more than a few seconds.
func WithShortWait(ctx context.Context) context.Context {
	return context.WithValue(ctx, shortWaitKey{}, true)
}

// ShortWait reports whether ctx is derived from one of WithShortWait.
func ShortWait(ctx context.Context) bool { return ctx.Value(shortWaitKey{}) != nil }

// Sequence has concurrent calls that place orders take their places in the rate limits in a fixed order. A call waits until
// the previous one has its place, which can be in a queue; it does not wait for a response. The zero value is ready for use
// by one goroutine.
type Sequence struct {
	last <-chan struct{} // closed when the latest call has its place
}

// turn is the position of a call in a Sequence.
type turn struct {
	previous <-chan struct{} // nil: none
	pass     func()
}

type turnKey struct{}

// Next appends a call to the sequence. The call must use the context that join derives, and done must be called when it
// has returned. done waits for the call's turn if the call has ended before that.
func (s *Sequence) Next() (join func(context.Context) context.Context, done func()) {
	passed := make(chan struct{})
	t := turn{previous: s.last, pass: sync.OnceFunc(func() { close(passed) })}
	s.last = passed
	join = func(ctx context.Context) context.Context { return context.WithValue(ctx, turnKey{}, t) }
	return join, func() {
		if t.previous != nil {
			<-t.previous
		}
		t.pass()
	}
}

// AwaitTurn is called by a client before an order takes its place in the rate limits. It waits until the previous call of
// the Sequence has done so, or ctx ends. The client calls pass when the order has its place; further calls of pass do nothing.
func AwaitTurn(ctx context.Context) (pass func()) {
	t, ok := ctx.Value(turnKey{}).(turn)
	if !ok {
		return func() {}
	}
	if t.previous != nil {
		select {
		case <-t.previous:
		case <-ctx.Done():
			return func() {}
		}
	}
	return t.pass
}
