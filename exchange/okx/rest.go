package okx

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// request is a call of the REST API.
type request struct {
	endpoint
	params url.Values // of a GET
	body   any        // of a POST, which places or cancels an order
	symbol string     // of the order; empty: the parameter instId
	// deadline is the latest time of the exchange's clock at which a POST may be executed; 0: none.
	deadline exchange.Micros
	// probe reports whether a read expires as soon as an order would.
	probe bool
}

func (r request) instrument() string { return cmp.Or(r.symbol, r.params.Get("instId")) }

// response is the response to a request.
type response struct {
	link.Response
	data  json.RawMessage        // an array
	clock exchange.ClockEstimate // that the timestamp was derived from; also set after an error
	late  bool                   // by that clock, it has arrived after the request had expired
}

// fetch sends a read request and converts the items of the response.
func fetch[W, T any](ctx context.Context, c *Client, e endpoint, params url.Values, convert func(W) (T, error)) ([]T, error) {
	resp, err := c.read(ctx, request{endpoint: e, params: params})
	if err != nil {
		return nil, err
	}
	items, err := decodeList(resp.data, convert)
	if err != nil {
		return nil, e.badResponse(err)
	}
	return items, nil
}

// read sends a request that changes nothing, and repeats it after temporary errors.
func (c *Client) read(ctx context.Context, r request) (response, error) {
	retryable := func(err error) bool {
		return errors.Is(err, exchange.ErrUnavailable) || errors.Is(err, exchange.ErrRateLimited)
	}
	return link.Read(ctx, c.link, retryable, func() (response, error) { return c.send(ctx, r) })
}

// send sends a request. If the exchange rejects its timestamp, send repeats the request once. That is safe because a
// rejected request was not executed. Before, it measures the exchange's clock, unless a delay explains the rejection: with a
// node's share of the rate limit, measuring takes longer than an order may wait.
func (c *Client) send(ctx context.Context, r request) (response, error) {
	resp, err := c.attempt(ctx, r)
	if !r.signed() || !errors.As(err, new(*wire.Error)) || !errors.Is(err, exchange.ErrStaleTimestamp) {
		return resp, err
	}
	if resp.late {
		c.log.Info("request expired on its way to the exchange, sending it again", "path", r.path)
		return c.attempt(ctx, r)
	}
	c.log.Info("exchange rejected a timestamp, measuring its clock", "path", r.path)
	if _, err := c.link.Clock.Replace(ctx, resp.clock); err != nil {
		return response{}, err
	}
	return c.attempt(ctx, r)
}

// attempt waits for the rate limits and sends the request once. A signed request gets its timestamp after the wait.
func (c *Client) attempt(ctx context.Context, r request) (resp response, err error) {
	if r.signed() && c.cfg.APIKey == "" {
		return response{}, exchange.ErrNoKey
	}
	if err := c.reserve(ctx, r); err != nil {
		return response{}, err
	}
	var s stamp
	var clock exchange.ClockEstimate
	if r.signed() {
		if clock, err = c.link.Clock.Current(ctx); err != nil {
			return response{}, err
		}
		s.timestamp = clock.Exchange(c.cfg.Now())
	}
	if r.method == http.MethodPost || r.probe {
		now, window, err := c.link.Window(ctx, clock, r.symbol, r.deadline)
		if err != nil {
			return response{}, err
		}
		s = expiringAt(now.Time().Add(window))
	}
	resp, err = c.roundTrip(ctx, r, s)
	resp.clock, resp.late = clock, !s.expires.IsZero() && clock.Exchange(resp.Received).After(s.expires)
	c.backOff(r, err)
	return resp, err
}

// backOff pauses requests like r if the exchange has rejected it for a rate limit.
func (c *Client) backOff(r request, err error) {
	if rejected, ok := errors.AsType[*wire.Error](err); ok && errors.Is(err, exchange.ErrRateLimited) {
		c.log.Warn("rate limited by the exchange, pausing such requests", "path", r.path, "pause", limitInterval)
		c.limits.pause(r.endpoint, r.instrument())
		if rejected.Code == wire.CodeAccountRateLimit {
			c.limits.pause(newOrders, "")
		}
	}
}

// stamp has the times of a signed request, by the exchange's clock.
type stamp struct {
	timestamp time.Time
	expires   time.Time // of a new order; zero: none
}

// expiringAt returns the times with which the exchange rejects a request after end. Only normal orders can have a deadline.
// Cancellations and algo orders expire because their timestamp becomes too old.
func expiringAt(end time.Time) stamp {
	return stamp{timestamp: end.Add(-wire.TimestampLimit), expires: end}
}

// reserve waits for the rate limits, but not beyond the deadline.
func (c *Client) reserve(ctx context.Context, r request) error {
	ctx, cancel, err := c.link.WithDeadline(ctx, r.deadline)
	if err != nil {
		return err
	}
	defer cancel()
	return c.limits.wait(ctx, r)
}

// roundTrip signs a request if its endpoint needs that, sends it and reads the response.
func (c *Client) roundTrip(ctx context.Context, r request, s stamp) (response, error) {
	out := link.Request{Method: r.method, Path: r.path, Query: r.params.Encode(), Header: http.Header{}}
	if r.body != nil {
		var err error
		if out.Body, err = json.Marshal(r.body); err != nil {
			return response{}, err
		}
		out.Header.Set("Content-Type", "application/json")
	}
	if r.signed() {
		timestamp, target := s.timestamp.UTC().Format(wire.TimeFormat), strings.TrimSuffix(r.path+"?"+out.Query, "?")
		out.Header.Set(wire.HeaderKey, string(c.cfg.APIKey))
		out.Header.Set(wire.HeaderPassphrase, string(c.cfg.Passphrase))
		out.Header.Set(wire.HeaderTimestamp, timestamp)
		out.Header.Set(wire.HeaderSign, wire.Sign(string(c.cfg.Secret), timestamp, r.method, target, string(out.Body)))
	}
	if r.endpoint == postOrder && !s.expires.IsZero() {
		out.Header.Set(wire.HeaderDeadline, strconv.FormatInt(s.expires.UnixMilli(), 10))
	}
	resp, err := c.link.Do(ctx, out)
	if err != nil {
		return response{}, err
	}
	data, err := openEnvelope(r.endpoint, resp)
	if rejected, ok := errors.AsType[*wire.Error](err); ok && c.cfg.APIKey != "" { // some messages quote the key
		rejected.Message = strings.ReplaceAll(rejected.Message, string(c.cfg.APIKey), fmt.Sprint(c.cfg.APIKey))
	}
	return response{Response: resp, data: data}, err
}
