package binance

import (
	"context"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// Ping implements exchange.Client. It queries an order that does not exist, which is the cheapest signed read.
func (c *core) Ping(ctx context.Context) error {
	r := c.market.time.get(nil)
	if c.sign != nil {
		r = c.market.order.signed(url.Values{"symbol": {c.market.symbol("BTCUSDT")}, "origClientOrderId": {exchange.PingOrder}})
		r.probe = true
	}
	return c.link.Ping(ctx, func() (link.Response, error) { return c.attempt(ctx, r) })
}

// PingStreams implements exchange.Client.
func (c *core) PingStreams(ctx context.Context) error { return c.trades.Ping(ctx) }
