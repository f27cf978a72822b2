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
	// maxAge is how old an earlier response may be to answer a call. 0: none is used again.
	maxAge exchange.Micros

	mu     sync.Mutex
	latest *sharedCall[T] // that has succeeded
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
	s.mu.Lock()
	if c := s.latest; c != nil && s.now()-c.asOf < s.maxAge {
		s.mu.Unlock()
		return c.value, c.asOf, nil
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
		s.mu.Unlock()
		if c.err == nil {
			c.asOf = s.now()
			c.value, c.err = s.fetch(ctx, c.symbols)
		}
		if c.err == nil {
			s.mu.Lock()
			s.latest = c
			s.mu.Unlock()
		}
		c.ended = ctx.Err() != nil
		close(c.done)
	}
	select {
	case <-c.done:
		if c.err != nil && c.ended && ctx.Err() == nil {
			return s.get(ctx, symbol)
		}
		return c.value, c.asOf, c.err
	case <-ctx.Done():
		var none T // the request may still be writing its value
		return none, 0, context.Cause(ctx)
	}
}
