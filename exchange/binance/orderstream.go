package binance

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"strconv"
	"sync"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// StreamOrders passes the updates of the account's orders to sink; see exchange.Exchange.
// It also returns when the exchange rejects the API key.
func (c *Client) StreamOrders(ctx context.Context, sink exchange.OrderSink) error {
	if c.sign == nil {
		return fmt.Errorf("stream orders: %w", exchange.ErrNoKey)
	}
	return c.link.Stream(ctx, &orderFeed{client: c, sharedSink: sharedSink{sink: sink}}, c.log.With("stream", "orders"))
}

// orderFeed is the feed of the account's order updates.
type orderFeed struct {
	sharedSink
	client *Client
}

// sharedSink is the sink of a feed of orders. While a connection is being replaced, two goroutines read updates, and the
// sink can get an update twice.
type sharedSink struct {
	mu   sync.Mutex // held during calls of the sink
	sink exchange.OrderSink
}

// Open connects to the WebSocket API and subscribes to the user data stream.
func (f *orderFeed) Open(ctx context.Context) (*link.Conn, error) {
	c := f.client
	clock, err := c.link.Clock.Current(ctx)
	if err != nil {
		return nil, err
	}
	price := cost{weight: 4, highPriority: true} // 2 for the connection, 2 for the subscription
	cn, err := c.dial(ctx, c.cfg.APIURL+"?timeUnit=MICROSECOND", price, func(cn *link.Conn) error { return f.subscribe(ctx, cn, clock) })
	if errors.Is(err, exchange.ErrStaleTimestamp) {
		_, clockErr := c.link.Clock.Replace(ctx, clock)
		return nil, errors.Join(err, clockErr)
	}
	return cn, err
}

// subscribe sends the signed subscription and waits for the response. Events that arrive
// before it can be ignored: the sink's Connected is called later and queries the orders,
// or the connection that is being replaced delivers them.
func (f *orderFeed) subscribe(ctx context.Context, cn *link.Conn, clock exchange.ClockEstimate) error {
	const id, method = "subscribe", "userDataStream.subscribe.signature"
	c := f.client
	params, _, err := c.addTimestamp(ctx, clock, request{params: url.Values{"apiKey": {string(c.cfg.APIKey)}}})
	if err != nil {
		return err
	}
	err = cn.Send(map[string]any{
		"id":     id,
		"method": method,
		"params": map[string]any{
			"apiKey":     params.Get("apiKey"),
			"recvWindow": json.Number(params.Get("recvWindow")),
			"timestamp":  json.Number(params.Get("timestamp")),
			"signature":  c.sign(params.Encode()),
		},
	})
	if err != nil {
		return err
	}
	for {
		message, err := cn.ReadMessage()
		if err != nil {
			return err
		}
		var resp struct {
			ID     any             `json:"id"`
			Status int             `json:"status"`
			Error  json.RawMessage `json:"error"`
		}
		if err := json.Unmarshal(message, &resp); err != nil {
			return fmt.Errorf("subscribe: response: %w", err)
		}
		switch {
		case resp.Status == 0:
			continue // an event
		case resp.Status != http.StatusOK:
			rejected := parseError(resp.Status, resp.Error)
			c.backOff(rejected, retryHeader(resp.Error), method)
			return fmt.Errorf("subscribe: %w", rejected)
		case resp.ID != id:
			return fmt.Errorf("subscribe: response with id %v", resp.ID)
		default:
			return nil
		}
	}
}

// retryHeader returns the Retry-After header that corresponds to an error of the WebSocket
// API. The error has the time of the next attempt instead.
func retryHeader(rejected []byte) http.Header {
	var e struct {
		Data struct {
			ServerTime int64 `json:"serverTime"`
			RetryAfter int64 `json:"retryAfter"`
		} `json:"data"`
	}
	err := json.Unmarshal(rejected, &e)
	now, errNow := microsOf("serverTime", e.Data.ServerTime)
	next, errNext := microsOf("retryAfter", e.Data.RetryAfter)
	if errors.Join(err, errNow, errNext) != nil || next <= now {
		return nil
	}
	seconds := math.Ceil(next.Time().Sub(now.Time()).Seconds())
	return http.Header{"Retry-After": {strconv.FormatFloat(seconds, 'f', 0, 64)}}
}

func (f *sharedSink) Connected(ctx context.Context) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.sink.Connected(ctx)
}

func (f *orderFeed) Read(ctx context.Context, sc *link.StreamConn) error {
	defer sc.EndReplaced(f.client.cfg.Overlap)()
	for {
		message, err := sc.ReadMessage()
		if err != nil {
			return err
		}
		u := new(exchange.OrderUpdate) // the sink may keep it
		isUpdate, err := decodeOrderUpdate(message, u)
		switch {
		case errors.Is(err, errServerShutdown):
			sc.ReplaceSoon()
		case errors.Is(err, errSubscriptionEnded):
			return err
		case errors.Is(err, errSymbolName):
			// Hedgehog does not trade such a symbol, so there is no reason to reconnect
			// and query all orders, as after other invalid messages.
			f.client.log.Warn("order update skipped", "error", err)
		case err != nil:
			return link.BadFrameError{Err: err}
		case isUpdate:
			if err := f.deliver(ctx, u); err != nil {
				return link.SinkError(err)
			}
		}
	}
}

func (f *sharedSink) deliver(ctx context.Context, u *exchange.OrderUpdate) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.sink.OrderUpdate(ctx, u)
}
