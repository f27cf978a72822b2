package binance

import (
	"context"
	"net/http"
	"net/url"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

var _ exchange.Pinger = (*Client)(nil)

// Ping implements exchange.Pinger. It queries an order that does not exist, which is the cheapest signed read.
func (c *Client) Ping(ctx context.Context) error {
	r := request{method: http.MethodGet, path: "/api/v3/time", cost: cost{weight: 1, highPriority: true}}
	if c.sign != nil {
		r = signedRead("/api/v3/order", url.Values{"symbol": {"BTCUSDT"}, "origClientOrderId": {exchange.PingOrder}}, cost{weight: 4, highPriority: true})
		r.probe = true
	}
	return c.link.Ping(ctx, func() (link.Response, error) {
		resp, err := c.attempt(ctx, r)
		return resp.Response, err
	})
}

// PingStreams implements exchange.Pinger.
func (c *Client) PingStreams(ctx context.Context) error { return c.trades.Ping(ctx) }
