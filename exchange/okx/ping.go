package okx

import (
	"context"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

var _ exchange.Pinger = (*Client)(nil)

// Ping implements exchange.Pinger. It queries an order that does not exist, which counts only for the limit of one symbol.
func (c *Client) Ping(ctx context.Context) error {
	r := request{endpoint: getTime}
	if c.cfg.APIKey != "" {
		r = request{endpoint: getOrder, params: url.Values{"instId": {"BTC-USDT"}, "clOrdId": {exchange.PingOrder}}, probe: true}
	}
	return c.link.Ping(ctx, func() (link.Response, error) {
		resp, err := c.attempt(ctx, r)
		return resp.Response, err
	})
}

// PingStreams implements exchange.Pinger.
func (c *Client) PingStreams(ctx context.Context) error { return c.trades.Ping(ctx) }
