package trading

import (
	"context"
	"sync"
	"time"

	"hedgehog/exchange"
)

const (
	// shareWindow is the time between two requests. Calls that arrive meanwhile share the next one. After a
	// takeover many traders start at the same time.
	shareWindow = 100 * time.Millisecond
	// sharePause is the minimum delay of a request, so that simultaneous calls share it. Otherwise all but the first
	// would wait for shareWindow.
	sharePause = 50 * time.Microsecond
)

// shared answers calls that arrive at about the same time with the response to one request, which
// is sent after all of them.
type shared[T any] struct {
	now   func() exchange.Micros
	fetch func(ctx context.Context, symbols []string) (T, error) // of the calls; may have repeats
	// maxAge is how old an earlier request, finished or not, may be to answer a call. 0: none is used again.
	maxAge exchange.Micros

	mu     sync.Mutex
	latest *sharedCall[T] // that was sent and has not failed
	next   *sharedCall[T] // not sent yet; nil: none
	sent   time.Time      // when the last request was sent
}

type sharedCall[T any] struct {
	symbols []string      // guarded by shared.mu until the request is sent
	done    chan struct{} // closed when the following fields are set
	value   T
	asOf    exchange.Micros // when the request was sent
	err     error
	ended   bool // the context of the call that has sent the request has ended
}

// get returns the response for a symbol, and when the request for it was sent.
func (s *shared[T]) get(ctx context.Context, symbol string) (T, exchange.Micros, error) {
	return s.getWithin(ctx, symbol, s.maxAge)
}

// getWithin is get with another maxAge.
func (s *shared[T]) getWithin(ctx context.Context, symbol string, maxAge exchange.Micros) (T, exchange.Micros, error) {
	s.mu.Lock()
	if c := s.latest; c != nil && maxAge > 0 && s.now()-c.asOf < maxAge {
		s.mu.Unlock()
		return s.await(ctx, c, symbol)
	}
	c := s.next
	first := c == nil
	if first {
		c = &sharedCall[T]{done: make(chan struct{})}
		s.next = c
	}
	c.symbols = append(c.symbols, symbol)
	due := s.sent.Add(shareWindow)
	s.mu.Unlock()
	if first {
		c.err = exchange.Sleep(ctx, max(time.Until(due), sharePause))
		s.mu.Lock()
		s.next, s.sent = nil, time.Now()
		s.latest, c.asOf = c, s.now()
		s.mu.Unlock()
		if c.err == nil {
			c.value, c.err = s.fetch(ctx, c.symbols)
		}
		if c.err != nil {
			s.mu.Lock()
			s.latest = nil
			s.mu.Unlock()
		}
		c.ended = ctx.Err() != nil
		close(c.done)
	}
	return s.await(ctx, c, symbol)
}

// await returns the response of a call.
func (s *shared[T]) await(ctx context.Context, c *sharedCall[T], symbol string) (T, exchange.Micros, error) {
	select {
	case <-c.done:
	case <-ctx.Done():
	}
	select {
	case <-c.done: // a known response counts even if ctx has ended
		if c.err != nil && c.ended && ctx.Err() == nil {
			return s.get(ctx, symbol)
		}
		return c.value, c.asOf, c.err
	default:
		var none T // the request may still be writing its value
		return none, 0, context.Cause(ctx)
	}
}
