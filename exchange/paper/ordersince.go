package paper

import (
	"context"
	"math"

	"hedgehog/exchange"
)

// OrdersSince implements exchange.Client. It knows the orders since this node has taken over the symbol, and those that were open then.
func (c *Client) OrdersSince(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.OrderUpdate, error) {
	return held(ctx, c, symbol, func() ([]exchange.OrderUpdate, error) {
		orders, err := c.orders.AllOrders(ctx, symbol, 0, math.MaxInt)
		if err != nil {
			return nil, err
		}
		fills, err := c.orders.RecentFills(ctx, symbol, math.MaxInt)
		if err != nil {
			return nil, err
		}
		return exchange.JoinFills(orders, fills, since), nil
	})
}
