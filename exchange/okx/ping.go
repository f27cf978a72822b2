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
		r = request{endpoint: getOrder, params: url.Values{"instId": {"BTC-USDT"}, "clOrdId": {exchange.PingOrder}}}
	}
	_, err := c.send(ctx, r)
	return link.IgnoreUnknown(err)
}

// PingStreams implements exchange.Pinger.
func (c *Client) PingStreams(ctx context.Context) error { return c.trades.Ping(ctx) }
