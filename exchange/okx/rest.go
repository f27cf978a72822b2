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
	body   any        // of a POST, which changes an order or a setting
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
	data json.RawMessage // an array
}

// effect returns what the request does at the exchange.
func (r request) effect() link.Effect {
	switch _, order := r.body.(*orderBody); {
	case order:
		return link.Places
	case r.body != nil:
		return link.Changes
	default:
		return link.Reads
	}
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
	if c.futures && r.signed() { // toExchange and fromExchange need them
		if err := c.needSwaps(ctx); err != nil {
			return response{}, err
		}
	}
	retryable := func(err error) bool {
		return errors.Is(err, exchange.ErrUnavailable) || errors.Is(err, exchange.ErrRateLimited)
	}
	return link.Read(ctx, c.link, retryable, func() (response, error) { return c.send(ctx, r) })
}

// send sends a request, and repeats it once if the exchange rejects its timestamp.
func (c *Client) send(ctx context.Context, r request) (resp response, err error) {
	resp.Response, err = c.link.Send(ctx, r.path, r.deadline, func() (link.Response, error) {
		answer, err := c.attempt(ctx, r)
		resp.data = answer.data
		return answer.Response, err
	})
	return resp, err
}

// attempt waits for the rate limits and sends the request once. A signed request gets its timestamp after the wait.
func (c *Client) attempt(ctx context.Context, r request) (response, error) {
	if r.signed() {
		if c.cfg.APIKey == "" {
			return response{}, exchange.ErrNoKey
		}
		if _, err := c.link.Clock.Current(ctx); err != nil { // first, or the request would leave later than the rate limit assumes
			return response{}, err
		}
	}
	if err := c.reserve(ctx, r); err != nil {
		return response{}, err
	}
	resp, err := c.do(ctx, r, func() (stamp, link.Stamp, error) {
		clock := c.link.Clock.Last()
		if r.effect() == link.Reads && !r.probe {
			return stamp{timestamp: clock.Exchange(c.cfg.Now())}, link.Stamp{Clock: clock}, nil
		}
		window, err := c.link.Window(ctx, clock, r.symbol, r.deadline)
		return expiringAt(window.Expires()), window, err
	})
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

// roundTrip is do with fixed times.
func (c *Client) roundTrip(ctx context.Context, r request, s stamp) (response, error) {
	return c.do(ctx, r, func() (stamp, link.Stamp, error) { return s, link.Stamp{}, nil })
}

// sign adds the key, the times and the signature to the header of a request.
func (c *Client) sign(out *link.Request, s stamp) {
	timestamp, target := s.timestamp.UTC().Format(wire.TimeFormat), strings.TrimSuffix(out.Path+"?"+out.Query, "?")
	out.Header.Set(wire.HeaderKey, string(c.cfg.APIKey))
	out.Header.Set(wire.HeaderPassphrase, string(c.cfg.Passphrase))
	out.Header.Set(wire.HeaderTimestamp, timestamp)
	out.Header.Set(wire.HeaderSign, wire.Sign(string(c.cfg.Secret), timestamp, out.Method, target, string(out.Body)))
	if out.Method == postOrder.method && out.Path == postOrder.path && !s.expires.IsZero() {
		out.Header.Set(wire.HeaderDeadline, strconv.FormatInt(s.expires.UnixMilli(), 10))
	}
}

// do sends a request and reads the response. If the endpoint needs a signature, times is called for it.
func (c *Client) do(ctx context.Context, r request, times func() (stamp, link.Stamp, error)) (response, error) {
	counted, began := r, time.Now()
	r = c.toExchange(r)
	out := link.Request{Method: r.method, Path: r.path, Effect: r.effect(), Query: r.params.Encode(), Header: http.Header{}}
	if r.body != nil {
		var err error
		if out.Body, err = json.Marshal(r.body); err != nil {
			return response{}, err
		}
		out.Header.Set("Content-Type", "application/json")
	}
	if r.signed() {
		out.Sign = func(out *link.Request) (link.Stamp, error) {
			s, window, err := times()
			if err == nil {
				c.sign(out, s)
			}
			return window, err
		}
	}
	resp, err := c.link.Do(ctx, out)
	c.limits.postpone(counted, began, time.Now().Add(resp.Sent.Sub(c.cfg.Now()))) // the limiter has another clock
	if err != nil {
		return response{}, err
	}
	data, err := openEnvelope(r.endpoint, resp)
	if rejected, ok := errors.AsType[*wire.Error](err); ok && c.cfg.APIKey != "" { // some messages quote the key
		rejected.Message = strings.ReplaceAll(rejected.Message, string(c.cfg.APIKey), fmt.Sprint(c.cfg.APIKey))
	}
	return response{Response: resp, data: data}, err
}
