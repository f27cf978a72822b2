package sim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

var _ exchange.Exchange = (*Client)(nil)

// Client gives one account access to an Engine in the same process. There are no API keys,
// request limits or connections. A stream reconnects only when its sink is more than 65,536
// events behind.
type Client struct {
	engine    *Engine
	account   string
	userAgent string
}

// NewClient returns a Client for the named account. userAgent is recorded in the journal with
// its orders.
func NewClient(engine *Engine, account, userAgent string) *Client {
	return &Client{engine: engine, account: account, userAgent: userAgent}
}

// ExchangeInfo implements exchange.Exchange.
func (c *Client) ExchangeInfo(ctx context.Context) (exchange.ExchangeInfo, error) {
	if ctx.Err() != nil {
		return exchange.ExchangeInfo{}, context.Cause(ctx)
	}
	return c.engine.Info(), nil
}

// ServerTime implements exchange.Exchange.
func (c *Client) ServerTime(ctx context.Context) (time.Time, error) {
	if ctx.Err() != nil {
		return time.Time{}, context.Cause(ctx)
	}
	return c.engine.Now(), nil
}

// PlaceOrder implements exchange.Exchange. It never returns ErrUnknownOutcome.
func (c *Client) PlaceOrder(ctx context.Context, o exchange.OrderRequest) (update exchange.OrderUpdate, err error) {
	err = c.Submit(ctx, &o, &update)
	return update, err
}

// Submit is PlaceOrder with fewer copies, for backtests. It sets update unless it fails.
func (c *Client) Submit(ctx context.Context, o *exchange.OrderRequest, update *exchange.OrderUpdate) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	c.engine.mu.Lock()
	defer c.engine.mu.Unlock()
	placed, fills, err := c.engine.submit(&PlaceRequest{Account: c.account, Order: *o, UserAgent: c.userAgent})
	if err != nil {
		return orderError(o.Symbol, err)
	}
	update.Order = placed.Order
	update.Fills = fills
	return nil
}

// PlaceOCO implements exchange.Exchange. It never returns ErrUnknownOutcome.
func (c *Client) PlaceOCO(ctx context.Context, o exchange.OCORequest) (above, below exchange.OrderUpdate, err error) {
	if ctx.Err() != nil {
		return above, below, context.Cause(ctx)
	}
	orders, err := c.engine.PlaceOCO(OCORequest{Account: c.account, OCO: o, UserAgent: c.userAgent})
	if err != nil {
		return above, below, orderError(o.Above.Symbol, err)
	}
	return exchange.OrderUpdate{Order: orders[0].Order}, exchange.OrderUpdate{Order: orders[1].Order}, nil
}

// ReplaceOrder implements exchange.Client.
func (c *Client) ReplaceOrder(ctx context.Context, cancel exchange.OrderRef, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	if ctx.Err() != nil {
		return exchange.OrderUpdate{}, context.Cause(ctx)
	}
	done, err := c.engine.Replace(ReplaceRequest{
		Cancel: CancelRequest{Account: c.account, Ref: cancel, Only: exchange.New, UserAgent: c.userAgent},
		Place:  PlaceRequest{Account: c.account, Order: o, UserAgent: c.userAgent},
	})
	if err != nil {
		return exchange.OrderUpdate{}, orderError(o.Symbol, err)
	}
	if err := errors.Join(done.CancelErr, done.PlaceErr); err != nil {
		return exchange.OrderUpdate{}, fmt.Errorf("%w: %w", exchange.ErrOrderRejected, err)
	}
	return *done.Placed.OrderUpdate(), nil
}

// CancelOrder implements exchange.Exchange.
func (c *Client) CancelOrder(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	if ctx.Err() != nil {
		return exchange.Order{}, context.Cause(ctx)
	}
	c.engine.mu.Lock()
	defer c.engine.mu.Unlock()
	o, err := c.engine.withdraw(&CancelRequest{Account: c.account, Ref: ref, UserAgent: c.userAgent})
	if err != nil {
		return exchange.Order{}, err
	}
	return o.Order.Order, nil
}

// TestOrder implements exchange.Exchange.
func (c *Client) TestOrder(ctx context.Context, o exchange.OrderRequest) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return orderError(o.Symbol, c.engine.TestOrder(o))
}

// Order implements exchange.Exchange.
func (c *Client) Order(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	if ctx.Err() != nil {
		return exchange.Order{}, context.Cause(ctx)
	}
	o, err := c.engine.Order(c.account, ref)
	return o.Order, err
}

// OpenOrders implements exchange.Exchange.
func (c *Client) OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	if err := c.check(ctx, symbol, symbol != ""); err != nil {
		return nil, err
	}
	return plain(c.engine.OpenOrders(c.account, symbol)), nil
}

// AllOrders implements exchange.Exchange.
func (c *Client) AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	if err := c.check(ctx, symbol, true); err != nil {
		return nil, err
	}
	return plain(c.engine.AllOrders(c.account, symbol, OrderQuery{FromID: fromID, Limit: limit})), nil
}

// Fills implements exchange.Exchange.
func (c *Client) Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error) {
	if err := c.check(ctx, symbol, true); err != nil {
		return nil, err
	}
	return c.engine.Fills(c.account, symbol, FillQuery{OrderID: orderID, Limit: c.engine.cfg.KeepFills * 2}), nil
}

// RecentFills implements exchange.Exchange.
func (c *Client) RecentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	if err := c.check(ctx, symbol, true); err != nil {
		return nil, err
	}
	return c.engine.Fills(c.account, symbol, FillQuery{Limit: limit}), nil
}

// Account implements exchange.Exchange.
func (c *Client) Account(ctx context.Context) (exchange.Account, error) {
	if ctx.Err() != nil {
		return exchange.Account{}, context.Cause(ctx)
	}
	return c.engine.Account(c.account), nil
}

// Prices implements exchange.Exchange.
func (c *Client) Prices(ctx context.Context) (map[string]decimal.Decimal, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	c.engine.mu.Lock()
	defer c.engine.mu.Unlock()
	prices := make(map[string]decimal.Decimal)
	for name, m := range c.engine.state.markets {
		if price := m.average.last.Price; m.listed && price > 0 {
			prices[name] = price.Decimal()
		}
	}
	return prices, nil
}

// TradesFrom implements exchange.Exchange.
func (c *Client) TradesFrom(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.TradeEvent, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	trades, err := c.engine.Trades(symbol, fromID, limit)
	for i := range trades {
		trades[i].Source = exchange.Backfill
	}
	return trades, err
}

// Candles implements exchange.Exchange. The current candle is that of the newest trade.
func (c *Client) Candles(ctx context.Context, symbol string, minutes, limit int) ([]exchange.Candle, error) {
	return c.candles(ctx, symbol, minutes, limit, 0)
}

// CandlesBefore implements exchange.Exchange.
func (c *Client) CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error) {
	return c.candles(ctx, symbol, minutes, 1000, max(before-1, 1))
}

// candles returns the last limit candles that start at end or before; 0: at any time.
func (c *Client) candles(ctx context.Context, symbol string, minutes, limit int, end exchange.Micros) ([]exchange.Candle, error) {
	switch {
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case !slices.Contains(exchange.CandleMinutes[:], minutes):
		return nil, fmt.Errorf("candles of %d minutes: want one of %v", minutes, exchange.CandleMinutes)
	case limit < 1 || limit > 1000:
		return nil, fmt.Errorf("candles: limit %d: want 1 to 1000", limit)
	}
	klines, err := c.engine.Klines(symbol, KlineQuery{Interval: Interval(minutes) * Minute, End: end, Limit: limit})
	candles := make([]exchange.Candle, 0, len(klines))
	for _, k := range klines {
		candles = append(candles, k.Candle)
	}
	return candles, err
}

// StreamTrades implements exchange.Exchange. It calls the sink in the calling goroutine. A
// Replay at full speed waits for the sink.
func (c *Client) StreamTrades(ctx context.Context, symbol string, sink exchange.TradeSink) error {
	connect := func(events *queue[*exchange.TradeEvent]) (func(), error) {
		return c.engine.SubscribeTrades(symbol, tradeQueue{events})
	}
	return stream(ctx, connect, sink.Connected, sink.Trade)
}

// StreamOrders implements exchange.Exchange.
func (c *Client) StreamOrders(ctx context.Context, sink exchange.OrderSink) error {
	connect := func(events *queue[*exchange.OrderUpdate]) (func(), error) {
		return c.engine.SubscribeReports(c.account, func(r Report) { events.push(r.Update.OrderUpdate()) }), nil
	}
	return stream(ctx, connect, sink.Connected, sink.OrderUpdate)
}

// tradeQueue implements TradeListener.
type tradeQueue struct{ *queue[*exchange.TradeEvent] }

func (q tradeQueue) Trade(t *exchange.TradeEvent)    { q.push(t) }
func (q tradeQueue) Await(ctx context.Context) error { return q.await(ctx) }

// stream passes events to the sink, and reconnects when the queue has overflowed.
func stream[T any](ctx context.Context, connect func(*queue[T]) (cancel func(), err error),
	connected func(context.Context) error, handle func(context.Context, T) error) error {
	for {
		err := streamOnce(ctx, connect, connected, handle)
		if !errors.Is(err, errTooSlow) {
			return err
		}
	}
}

func streamOnce[T any](ctx context.Context, connect func(*queue[T]) (cancel func(), err error),
	connected func(context.Context) error, handle func(context.Context, T) error) error {
	events := newQueue[T]()
	cancel, err := connect(events)
	if err != nil {
		return err
	}
	defer events.close()
	defer cancel()
	if err := connected(ctx); err != nil {
		return err
	}
	return events.drain(ctx, handle)
}

// plain returns the orders without what only the exchange's protocol shows.
func plain(orders []Order) []exchange.Order {
	all := make([]exchange.Order, 0, len(orders))
	for i := range orders {
		all = append(all, orders[i].Order)
	}
	return all
}

// orderError converts the error of a violated filter to *exchange.FilterError.
func orderError(symbol string, err error) error {
	refused, ok := errors.AsType[*wire.Error](err)
	if !ok {
		return err
	}
	if filter, broken := refused.Filter(); broken {
		return &exchange.FilterError{Symbol: symbol, Filter: filter}
	}
	return err
}

// check returns an error if ctx has ended or, with symbolNeeded, if the symbol is not
// listed.
func (c *Client) check(ctx context.Context, symbol string, symbolNeeded bool) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if !symbolNeeded {
		return nil
	}
	c.engine.mu.Lock()
	defer c.engine.mu.Unlock()
	_, err := c.engine.market(symbol)
	return err
}

// Bills implements exchange.BillSource. Funding is settled only by Engine.Fund, which must be called on time.
func (c *Client) Bills(ctx context.Context, symbol string, after exchange.BillCursor) ([]exchange.Bill, exchange.Micros, error) {
	if err := c.check(ctx, symbol, true); err != nil {
		return nil, 0, err
	}
	until := c.engine.micros() - 1
	return c.engine.Bills(c.account, symbol, after), until, nil
}
