package paper

import (
	"context"
	"errors"
	"slices"
	"time"

	"hedgehog/exchange"
)

// maxMissed is the maximum number of missed trades that are matched after an interruption.
const maxMissed = 20_000

// newestPage is the number of trades that any market returns for one request. OKX allows a node only a few requests a second
// for all symbols, and a symbol's orders wait meanwhile.
const newestPage = 100

// StreamTrades implements exchange.Exchange. After sink has seen a trade, the trade is matched with the
// orders.
func (c *Client) StreamTrades(ctx context.Context, symbol string, sink exchange.TradeSink) error {
	return c.Market.StreamTrades(ctx, symbol, matchingSink{sink, c, symbol})
}

// matchingSink matches the trades that have passed through a sink.
type matchingSink struct {
	exchange.TradeSink
	client *Client
	symbol string
}

// Connected implements exchange.TradeSink.
func (s matchingSink) Connected(ctx context.Context) error {
	if err := s.TradeSink.Connected(ctx); err != nil {
		return err
	}
	s.client.match(ctx, s.symbol, nil)
	return nil
}

// Trade implements exchange.TradeSink.
func (s matchingSink) Trade(ctx context.Context, t *exchange.TradeEvent) error {
	if err := s.TradeSink.Trade(ctx, t); err != nil {
		return err
	}
	s.client.match(ctx, s.symbol, t)
	return nil
}

// match matches the trades that were missed, and then t unless it is nil. An error does not end the
// stream: the same trades are matched later.
func (c *Client) match(ctx context.Context, symbol string, t *exchange.TradeEvent) {
	if _, ok := c.lease(symbol); !ok {
		return
	}
	b, release, err := c.hold(ctx, symbol)
	if err == nil {
		defer release()
		if err = c.matchMissed(ctx, b, t); err == nil && t != nil && t.ID > b.last {
			err = c.trade(ctx, b, t)
		}
		if err != nil {
			c.pause(ctx, b)
		}
	}
	if err != nil && ctx.Err() == nil && !errors.Is(err, errPaused) {
		c.log.Warn("trades not matched, trying again", "symbol", symbol, "error", err)
	}
}

// matchMissed matches the trades after the last one, up to t or, if t is nil, to the newest.
func (c *Client) matchMissed(ctx context.Context, b *book, t *exchange.TradeEvent) error {
	if b.last == 0 || t != nil && t.ID <= b.last+1 {
		return nil
	}
	var newest []exchange.TradeEvent
	if t == nil {
		var err error
		if newest, err = c.TradesFrom(ctx, b.symbol, 0, newestPage); err != nil || len(newest) == 0 {
			return err
		}
		t = &newest[0]
	}
	end := max(b.last, t.ID-1)
	for missed, err := range exchange.TradeRange(ctx, c.Market, b.symbol, max(b.last+1, end+int64(len(newest))-maxMissed+1), end) {
		if err != nil {
			return err
		}
		if err := c.trade(ctx, b, missed); err != nil {
			return err
		}
	}
	for i := range newest {
		if newest[i].ID > b.last {
			if err := c.trade(ctx, b, &newest[i]); err != nil {
				return err
			}
		}
	}
	return nil
}

// maxPriceAge is the maximum age of the price that a taker gets without a request for newer trades. The
// stream may be interrupted.
const maxPriceAge = 10 * exchange.Second

// maxPerpetualPriceAge replaces maxPriceAge for a perpetual's orders. It is below the age at which nodes poll prices: an exit
// that a polled gap has caused must not get the price from before the gap, and so escape its liquidation.
const maxPerpetualPriceAge = 3 * exchange.Second

// updatePrice matches the trades that were missed, if the last one is older than maxAge. It asks at most once a
// second, because a grid places many orders at once.
func (c *Client) updatePrice(ctx context.Context, b *book, maxAge exchange.Micros) error {
	_, _, last, err := c.engine.AveragePrice(b.symbol)
	if err != nil || exchange.MicrosOf(c.now())-last <= maxAge || c.config.Now().Sub(b.priced) < time.Second {
		return err
	}
	if b.last == 0 { // the node has just taken over the symbol
		err = c.matchNewest(ctx, b)
	} else {
		err = c.matchMissed(ctx, b, nil)
	}
	if err == nil {
		b.priced = c.config.Now()
	}
	return err
}

// matchNewest matches the market's newest trade, if there is one.
func (c *Client) matchNewest(ctx context.Context, b *book) error {
	newest, err := c.TradesFrom(ctx, b.symbol, 0, 1)
	if err != nil || len(newest) == 0 {
		return err
	}
	return c.trade(ctx, b, &newest[0])
}

// trade matches a trade.
func (c *Client) trade(ctx context.Context, b *book, t *exchange.TradeEvent) error {
	if b.perpetual && t.ID > b.last+1 {
		if err := c.bridge(ctx, b, t); err != nil {
			return err
		}
	}
	if b.perpetual && (b.last == 0 || t.TradeTime >= nextHour(b.seen)) {
		c.fund(ctx, b, t.TradeTime) // first, since it moves the liquidation price
	}
	c.mu.Lock()
	c.traded.Store(max(c.traded.Load(), int64(t.TradeTime)))
	c.mu.Unlock()
	if err := c.engine.Trade(*t); err != nil {
		return err
	}
	b.last, b.seen = t.ID, max(b.seen, t.TradeTime)
	return nil
}

// tradesSince returns the latest trades of a symbol, at least those since a time unless there are more
// than maxMissed.
func (c *Client) tradesSince(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.TradeEvent, error) {
	trades, err := c.TradesFrom(ctx, symbol, 0, newestPage)
	for err == nil && len(trades) > 0 && len(trades) < maxMissed && trades[0].TradeTime > since && trades[0].ID > 1 {
		first := trades[0].ID
		from := max(1, first-int64(min(exchange.TradePageSize, maxMissed-len(trades))))
		var page []exchange.TradeEvent
		page, err = c.TradesFrom(ctx, symbol, from, int(first-from))
		page = slices.DeleteFunc(page, func(t exchange.TradeEvent) bool { return t.ID >= first }) // the market has no older ones
		if len(page) == 0 {
			break
		}
		trades = append(page, trades...)
	}
	return trades, err
}
