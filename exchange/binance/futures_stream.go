package binance

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/buger/jsonparser"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/link"
)

// renewKeyEvery is how often the listen key is extended. It lasts an hour.
const renewKeyEvery = 10 * time.Minute

// expiryReasons are the exchange's reasons for ending an order, by their number in events.
var expiryReasons = map[string]string{
	"1": "it would have traded with the account itself", "4": "another order has reduced the position", "5": "the position was liquidated",
	"7": "the symbol was delisted", "9": "INSUFFICIENT_LIQUIDITY",
}

// StreamOrders implements exchange.Exchange. It also returns when the exchange rejects the API key.
func (c *Futures) StreamOrders(ctx context.Context, sink exchange.OrderSink) error {
	if c.sign == nil {
		return fmt.Errorf("stream orders: %w", exchange.ErrNoKey)
	}
	return c.link.Stream(ctx, &futuresFeed{client: c, sharedSink: sharedSink{sink: sink}}, c.log.With("stream", "orders"))
}

// futuresFeed is the feed of a futures account's order updates.
type futuresFeed struct {
	sharedSink
	client *Futures
	key    atomic.Pointer[string] // the listen key of the latest connection
}

// listenKey returns the account's listen key, and extends it. All nodes get the same one, so it must never be deleted.
func (c *Futures) listenKey(ctx context.Context) (string, error) {
	r := request{method: http.MethodPost, path: "/fapi/v1/listenKey", cost: cost{weight: 1, highPriority: true}}
	return fetch(ctx, c.core, r, func(body []byte) (string, error) {
		key, err := jsonparser.GetString(body, "listenKey")
		if err != nil || key == "" || len(key) > 500 {
			return "", errors.New("want a listenKey")
		}
		return key, nil
	})
}

// Open connects to the user data stream.
func (f *futuresFeed) Open(ctx context.Context) (*link.Conn, error) {
	key, err := f.client.listenKey(ctx)
	if err != nil {
		return nil, err
	}
	f.key.Store(&key)
	address := f.client.cfg.APIURL + "?listenKey=" + url.QueryEscape(key) + "&events=ORDER_TRADE_UPDATE/ALGO_UPDATE/listenKeyExpired"
	return f.client.dial(ctx, address, cost{highPriority: true}, nil)
}

// keepAlive extends the listen key until ctx ends. If the account has another one by then, the connection is silent, and
// keepAlive closes it.
func (f *futuresFeed) keepAlive(ctx context.Context, sc *link.StreamConn, key string) {
	for exchange.Sleep(ctx, renewKeyEvery) == nil {
		switch current, err := f.client.listenKey(ctx); {
		case err != nil && ctx.Err() == nil:
			f.client.log.Warn("listen key not extended", "error", err)
		case err == nil && current != key:
			sc.Close()
		}
	}
}

func (f *futuresFeed) Read(ctx context.Context, sc *link.StreamConn) error {
	defer sc.EndReplaced(f.client.cfg.Overlap)()
	ctx, cancel := context.WithCancel(ctx)
	var renewing sync.WaitGroup
	defer renewing.Wait()
	defer cancel()
	key := *f.key.Load()
	renewing.Go(func() { f.keepAlive(ctx, sc, key) })
	for {
		message, err := sc.ReadMessage()
		if err != nil {
			return err
		}
		e, err := decodeAccountEvent(message)
		switch {
		case errors.Is(err, errSubscriptionEnded):
			return err
		case errors.Is(err, errSymbolName):
			f.client.log.Warn("order update skipped", "error", err)
			continue
		case err != nil:
			return link.BadFrameError{Err: err}
		}
		u, err := f.client.updateOf(ctx, e)
		if err != nil && ctx.Err() == nil { // a later event or the regular check brings it
			f.client.log.Info("order update skipped", "error", err)
		}
		if err == nil && u != nil {
			if err := f.deliver(ctx, u); err != nil {
				return link.SinkError(err)
			}
		}
	}
}

// accountEvent is an update of an ordinary order or of a stop. Both are zero for other events.
type accountEvent struct {
	order ordinary
	fills []exchange.Fill
	stop  stop
}

// updateOf returns what callers see of an event, or nil. A child's fill can come before the event that names the child.
func (c *Futures) updateOf(ctx context.Context, e accountEvent) (*exchange.OrderUpdate, error) {
	ctx, cancel := context.WithTimeout(ctx, c.link.ResponseTimeout())
	defer cancel()
	switch {
	case e.order.ID != 0:
		u := &exchange.OrderUpdate{Order: e.order.Order, Fills: e.fills}
		if len(e.fills) > 0 && !e.order.reduces {
			c.entries.NoteOpened(u.Symbol, e.fills[0].Time)
		}
		s, ok, err := c.findParent(ctx, e.order)
		if err != nil {
			return nil, err
		}
		if c.known.addOrder(e.order); ok {
			u.Order = s.with(u.Order)
		}
		for i := range u.Fills {
			u.Fills[i].OrderID = u.ID
		}
		return u, nil
	case e.stop.ID == 0:
		return nil, nil
	}
	s := c.addStop(e.stop)
	if s.child == 0 {
		return &exchange.OrderUpdate{Order: s.Order}, nil
	}
	var ended bool
	c.known.with(s.Symbol, func(known *symbolMemory) { ended = known.orders[s.child].Status.Done() })
	if ended || s.state != stateFinished {
		return nil, nil
	}
	u, err := c.orderWithFills(ctx, exchange.OrderRef{Symbol: s.Symbol, ID: s.ID})
	return &u, err
}

// decodeAccountEvent decodes a message of the user data stream. It returns errSubscriptionEnded if the listen key has expired.
func decodeAccountEvent(message []byte) (e accountEvent, err error) {
	if data, kind, _, _ := jsonparser.Get(message, "data"); kind == jsonparser.Object { // as in a combined stream
		message = data
	}
	name, _ := jsonparser.GetUnsafeString(message, "e")
	object, _, _, _ := jsonparser.Get(message, "o")
	switch name {
	case "listenKeyExpired":
		return e, errSubscriptionEnded
	case "ORDER_TRADE_UPDATE":
		e.order, e.fills, err = decodeOrderEvent(object)
	case "ALGO_UPDATE":
		at, _ := jsonparser.GetInt(message, "T")
		e.stop, err = decodeStopEvent(object, at)
	}
	if err != nil {
		return accountEvent{}, fmt.Errorf("%s: %w", name, err)
	}
	return e, nil
}

// decodeOrderEvent decodes an ordinary order. Most of its fields are those of spot's execution report.
func decodeOrderEvent(object []byte) (o ordinary, _ []exchange.Fill, _ error) {
	r := executionReport{listID: exchange.NoList}
	var average decimal.Decimal
	err := jsonparser.ObjectEach(object, func(key, value []byte, kind jsonparser.ValueType, _ int) (err error) {
		switch string(key) {
		case "a": // the value of the open sell orders
		case "ap":
			average, err = exchange.ParseAmount(value)
		case "R", "cp":
			o.reduces = o.reduces || string(value) == "true"
		case "er":
			r.expiryReason = expiryReasons[string(value)]
		default:
			err = r.field(key, value, kind, 0)
		}
		return err
	})
	if err == nil {
		r.symbol, err = perpetual(r.symbol)
	}
	if err != nil {
		return o, nil, err
	}
	r.kind, r.status = ordinaryTerms(r.kind, r.status, &r.price)
	if r.lastQty.Equal(r.executed) { // the average is rounded
		average = r.lastPrice
	}
	r.quote, r.created = average.Mul(r.executed), r.time
	if r.executionType = ""; r.lastQty.IsPositive() && r.tradeID > 0 { // a liquidation's type is CALCULATED
		r.executionType = "TRADE"
	}
	var u exchange.OrderUpdate
	err = r.update(&u)
	o.Order = u.Order
	return o, u.Fills, err
}

// decodeStopEvent decodes an algo order that has changed at a time.
func decodeStopEvent(object []byte, at int64) (stop, error) {
	r, err := decodeJSON[struct {
		ID       optionalID     `json:"aid"`
		ClientID string         `json:"caid"`
		Symbol   string         `json:"s"`
		Side     string         `json:"S"`
		Type     string         `json:"o"`
		State    string         `json:"X"`
		Quantity optionalAmount `json:"q"`
		Price    optionalAmount `json:"p"`
		Trigger  optionalAmount `json:"tp"`
		Child    optionalID     `json:"ai"`
		Created  int64          `json:"-"`
		Updated  int64          `json:"-"`
		Reason   string         `json:"rm"`
	}](object)
	if err != nil {
		return stop{}, err
	}
	r.Created, r.Updated = at, at
	return stopResponse(r).stop()
}
