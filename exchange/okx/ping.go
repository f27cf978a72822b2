package okx

import (
	"context"
	"errors"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
	"hedgehog/exchange/okx/wire"
)

// Ping implements exchange.Client. It queries an order that does not exist, which counts only for the limit of one symbol.
func (c *Client) Ping(ctx context.Context) error {
	r := request{endpoint: getTime}
	if c.cfg.APIKey != "" {
		r = request{endpoint: getOrder, params: url.Values{"instId": {"BTC-USDT"}, "clOrdId": {exchange.PingOrder}}, probe: true}
	}
	return c.link.Ping(ctx, func() (link.Response, error) {
		resp, err := c.attempt(ctx, r)
		if e, ok := errors.AsType[*wire.Error](err); ok && e.Obstacle().OnlyOfSymbol() {
			err = nil // the key was accepted, and the symbol does not matter
		}
		return resp.Response, err
	})
}

// PingStreams implements exchange.Client.
func (c *Client) PingStreams(ctx context.Context) error { return c.trades.Ping(ctx) }
