package link

import (
	"context"
	"errors"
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

// IgnoreUnknown returns err, or nil if it is the exchange's answer that an order or its symbol does not exist.
func IgnoreUnknown(err error) error {
	if errors.Is(err, exchange.ErrUnknownOrder) || errors.Is(err, exchange.ErrUnknownSymbol) {
		return nil
	}
	return err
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

// Ping implements exchange.Pinger.PingStreams.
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
