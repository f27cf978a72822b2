package okx

import (
	"cmp"
	"context"
	"errors"
	"net/url"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// Probe sends the requests with which package verify asks what OKX does not document. They are sent once and without the
// Guard, so nothing that trades may use them.
type Probe struct{ c *Client }

// Probe returns a Probe with the client's account.
func (c *Client) Probe() Probe { return Probe{c} }

// Read reads the account's configuration with a timestamp that is at least age old.
func (p Probe) Read(ctx context.Context, age time.Duration) error {
	return p.sendAged(ctx, request{endpoint: getConfig}, age)
}

// Cancel is Read for the cancellation of an order that does not exist. It returns nil if the exchange says so.
func (p Probe) Cancel(ctx context.Context, symbol string, age time.Duration) error {
	err := p.sendAged(ctx, request{endpoint: postCancel, symbol: symbol, body: map[string]string{"instId": symbol, "clOrdId": "verifyZnone"}}, age)
	if errors.Is(err, exchange.ErrUnknownOrder) {
		return nil
	}
	return err
}

func (p Probe) sendAged(ctx context.Context, r request, age time.Duration) error {
	now, maxError, err := p.prepare(ctx, r)
	if err == nil {
		_, err = p.c.roundTrip(ctx, r, stamp{timestamp: now.Add(-age - maxError)})
	}
	return err
}

// Place places a limit order that expires after d, counted from about its arrival. It returns the id and that time.
func (p Probe) Place(ctx context.Context, o exchange.OrderRequest, d time.Duration) (id int64, expires exchange.Micros, err error) {
	r := orderRequest(o)
	now, way, err := p.prepare(ctx, r) // the error of the clock is half a round trip
	if err != nil {
		return 0, 0, err
	}
	end := now.Add(way + d).Truncate(time.Millisecond)
	resp, err := p.c.roundTrip(ctx, r, stamp{timestamp: now, expires: end})
	if err == nil {
		id, err = placedID(r.endpoint, resp)
	}
	if p.c.futures {
		err = explainSetting(err)
	}
	return id, exchange.MicrosOf(end), err
}

// PlaceUnchecked places an order whatever the symbol's rules are, and returns its id.
func (p Probe) PlaceUnchecked(ctx context.Context, o exchange.OrderRequest) (int64, error) {
	r := orderRequest(o)
	now, _, err := p.prepare(ctx, r)
	if err != nil {
		return 0, err
	}
	resp, err := p.c.roundTrip(ctx, r, stamp{timestamp: now})
	if err != nil {
		return 0, err
	}
	return placedID(r.endpoint, resp)
}

// Subscribe subscribes to the trades of the symbols in one request with the id 1, and returns the events that answer it.
func (p Probe) Subscribe(ctx context.Context, symbols ...string) (events []wire.Frame, err error) {
	answered := errors.New("answered") // makes dial close the connection
	request := p.c.tradeProtocol().Request
	_, err = p.c.dial(ctx, p.c.cfg.StreamURL+businessPath, func(conn *link.Conn) error {
		// The answer to the second request marks the end of those to the first.
		err := errors.Join(conn.Send(request(1, true, symbols)), conn.Send(request(2, false, symbols[len(symbols)-1:])))
		for err == nil && len(events) <= len(symbols) {
			var message []byte
			if message, err = conn.ReadMessage(); err != nil {
				break
			}
			var frame wire.Frame
			switch frame, err = decodeFrame(message); {
			case frame.ID == "2", frame.Event == "unsubscribe":
				return answered
			case frame.Event == "subscribe", frame.Event == "error":
				events = append(events, frame)
			}
		}
		return cmp.Or(err, answered)
	})
	if errors.Is(err, answered) {
		err = nil
	}
	return events, err
}

// Query queries a normal order by its id, with one request.
func (p Probe) Query(ctx context.Context, symbol string, id int64) (exchange.Order, error) {
	o, err := p.c.queryOrder(ctx, symbol, "ordId", formatID(id))
	return o.Order, err
}

// Triggered returns an algo order, and the orders that it has placed, as the exchange has them.
func (p Probe) Triggered(ctx context.Context, id int64) (wire.Algo, []wire.Order, error) {
	a, err := found(fetch(ctx, p.c, getAlgo, url.Values{"algoId": {formatID(id)}}, asIs[wire.Algo]))
	orders := make([]wire.Order, len(a.OrdIDs))
	for i := 0; err == nil && i < len(orders); i++ {
		orders[i], err = found(fetch(ctx, p.c, getOrder, url.Values{"instId": {a.InstID}, "ordId": {a.OrdIDs[i]}}, asIs[wire.Order]))
	}
	return a, orders, err
}

// AccountMode returns the account's mode: 1 is Spot, and 2 is Futures.
func (p Probe) AccountMode(ctx context.Context) (string, error) {
	config, err := p.c.accountConfig(ctx, memoAge)
	return config.Level, err
}

// ReadNow reads the account's configuration without waiting for its rate limit.
func (p Probe) ReadNow(ctx context.Context) error {
	_, err := p.c.roundTrip(ctx, request{endpoint: getConfig}, stamp{timestamp: p.c.now().Time()})
	return err
}

// prepare waits for the rate limits, and returns the exchange's time with its maximum error. The request counts from the end of
// that wait, so the clock is measured before.
func (p Probe) prepare(ctx context.Context, r request) (time.Time, time.Duration, error) {
	clock, err := p.c.link.Clock.Current(ctx)
	if err == nil {
		err = p.c.reserve(ctx, r)
	}
	now := p.c.cfg.Now()
	return clock.Exchange(now), clock.MaxError(now), err
}
