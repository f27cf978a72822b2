package link

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"hedgehog/exchange"
)

// How long the result of a test connection is used. Binance allows 300 connections in five minutes.
const (
	dialSuccessAge = time.Minute
	dialFailureAge = 5 * time.Second
)

// Ping implements exchange.Client.Ping. attempt sends the request once, with the receive window of an order. If it shows that
// the line has become faster since the clock was measured, Ping measures that again.
func (l *Link) Ping(ctx context.Context, attempt func() (Response, error)) error {
	clock := l.Clock.Last()
	resp, err := attempt()
	switch err = l.pingError(resp, err); {
	case errors.Is(err, exchange.ErrStaleTimestamp):
		if _, err = l.Clock.Replace(ctx, clock); err == nil {
			err = l.pingError(attempt())
		}
	case err == nil && !EstimateHolds(clock, l.cfg.Now()): // without an API key, no request measures it
		_, err = l.Clock.Current(ctx)
	case err == nil && clock.Improvable(resp.Received, resp.Received.Sub(resp.Sent)):
		_, _ = l.Clock.Replace(ctx, clock) // the next ping tries again
	}
	l.tooSlow.Store(errors.Is(err, exchange.ErrTooSlow))
	return err
}

// pingError returns what the outcome of a ping means. A rejected timestamp is due to the clock unless the delay explains it.
func (l *Link) pingError(resp Response, err error) error {
	switch took := resp.Received.Sub(resp.Sent); {
	case errors.Is(err, exchange.ErrUnknownOrder), errors.Is(err, exchange.ErrUnknownSymbol):
		return nil
	case errors.Is(err, exchange.ErrStaleTimestamp) && took > l.cfg.RecvWindow:
		return fmt.Errorf("%w for orders, which must arrive within %s: a round trip took %d ms", exchange.ErrTooSlow, l.cfg.RecvWindow, took.Milliseconds())
	default:
		return err
	}
}

// CheckCancel returns an error if an order is a stop, or can be part of an OCO, while pings arrive too late. The
// cancellation could arrive in time by chance, but the order that replaces the stop probably would not.
func (l *Link) CheckCancel(ref exchange.OrderRef) error {
	if l.tooSlow.Load() && (ref.Type.HasStopPrice() || ref.Type == exchange.LimitMaker) {
		return fmt.Errorf("not sent, %w to replace a stop", exchange.ErrTooSlow)
	}
	return nil
}

// outages has the streams that have lost their connection and have no new one yet, oldest first.
type outages struct {
	mu   sync.Mutex
	list []outage
}

type outage struct {
	feed Feed
	err  error
}

// set records why a stream is not connected. err is nil if it is, or has ended.
func (o *outages) set(f Feed, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.list = slices.DeleteFunc(o.list, func(e outage) bool { return e.feed == f })
	if err != nil {
		o.list = append(o.list, outage{f, err})
	}
}

func (o *outages) first() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.list) == 0 {
		return nil
	}
	return o.list[0].err
}

// testDial is the latest test connection for trades.
type testDial struct {
	mu         sync.Mutex
	err        error
	validUntil time.Time
}

// Ping implements exchange.Client.PingStreams.
func (s *TradeStreams) Ping(ctx context.Context) error {
	s.groupsMu.Lock()
	streaming := len(s.groups) > 0
	s.groupsMu.Unlock()
	t := &s.test
	t.mu.Lock()
	defer t.mu.Unlock()
	if err := s.link.outages.first(); err != nil || streaming {
		t.validUntil = time.Time{} // a stream may end without having connected again
		return err
	}
	if time.Now().Before(t.validUntil) {
		return t.err
	}
	cn, err := s.protocol.Dial(ctx)
	t.err, t.validUntil = err, time.Now().Add(dialFailureAge)
	if err == nil {
		t.validUntil = time.Now().Add(dialSuccessAge)
		cn.close()
	}
	return err
}
