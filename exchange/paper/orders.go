package paper

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"hedgehog/exchange"
)

// PlaceOrder implements exchange.Exchange. It never returns ErrUnknownOutcome.
func (c *Client) PlaceOrder(ctx context.Context, o exchange.OrderRequest) (exchange.OrderUpdate, error) {
	done, err := c.awaitLimit(ctx, o, 1)
	if err != nil {
		return exchange.OrderUpdate{}, err
	}
	defer done()
	b, release, err := c.hold(ctx, o.Symbol)
	if err != nil {
		return exchange.OrderUpdate{}, err
	}
	defer release()
	if o.Type == exchange.Market || o.Type == exchange.Limit {
		maxAge := maxPriceAge
		if b.perpetual {
			maxAge = maxPerpetualPriceAge
		}
		if err := c.updatePrice(ctx, b, maxAge); err != nil {
			c.pause(ctx, b)
			return exchange.OrderUpdate{}, fmt.Errorf("%w: the latest price of %s could not be read: %w", exchange.ErrUnavailable, o.Symbol, err)
		}
	}
	return c.orders.PlaceOrder(ctx, o)
}

// PlaceOCO implements exchange.Exchange. It never returns ErrUnknownOutcome.
func (c *Client) PlaceOCO(ctx context.Context, o exchange.OCORequest) (above, below exchange.OrderUpdate, err error) {
	done, err := c.awaitLimit(ctx, o.Above, 2)
	if err != nil {
		return above, below, err
	}
	defer done()
	above, err = held(ctx, c, o.Above.Symbol, func() (above exchange.OrderUpdate, err error) {
		above, below, err = c.orders.PlaceOCO(ctx, o)
		return above, err
	})
	return above, below, err
}

// CancelOrder implements exchange.Exchange.
func (c *Client) CancelOrder(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	return held(ctx, c, ref.Symbol, func() (exchange.Order, error) { return c.orders.CancelOrder(ctx, ref) })
}

// TestOrder implements exchange.Exchange.
func (c *Client) TestOrder(ctx context.Context, o exchange.OrderRequest) error {
	return c.orders.TestOrder(ctx, o)
}

// Order implements exchange.Exchange.
func (c *Client) Order(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	return held(ctx, c, ref.Symbol, func() (exchange.Order, error) { return c.orders.Order(ctx, ref) })
}

// OpenOrders implements exchange.Exchange.
func (c *Client) OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	if symbol != "" {
		return held(ctx, c, symbol, func() ([]exchange.Order, error) { return c.orders.OpenOrders(ctx, symbol) })
	}
	var all []exchange.Order
	for _, s := range c.engine.Info().Symbols {
		list := c.OpenOrders
		if _, ok := c.lease(s.Name); !ok {
			list = c.openElsewhere
		}
		open, err := list(ctx, s.Name)
		if err != nil {
			return nil, err
		}
		all = append(all, open...)
	}
	slices.SortFunc(all, func(a, b exchange.Order) int { return cmp.Compare(a.ID, b.ID) })
	return all, nil
}

// openElsewhere returns the open orders of a symbol that another node trades, as far as this one knows.
func (c *Client) openElsewhere(ctx context.Context, symbol string) ([]exchange.Order, error) {
	if c.config.Orders == nil {
		return nil, nil
	}
	known, err := c.config.Orders(ctx, symbol)
	var open []exchange.Order
	for _, o := range known {
		if !o.Status.Done() {
			open = append(open, o.Order)
		}
	}
	return open, err
}

// AllOrders implements exchange.Exchange.
func (c *Client) AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	return held(ctx, c, symbol, func() ([]exchange.Order, error) { return c.orders.AllOrders(ctx, symbol, fromID, limit) })
}

// Fills implements exchange.Exchange.
func (c *Client) Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error) {
	return held(ctx, c, symbol, func() ([]exchange.Fill, error) { return c.orders.Fills(ctx, symbol, orderID) })
}

// RecentFills implements exchange.Exchange.
func (c *Client) RecentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	return held(ctx, c, symbol, func() ([]exchange.Fill, error) { return c.orders.RecentFills(ctx, symbol, limit) })
}

// StreamOrders implements exchange.Exchange.
func (c *Client) StreamOrders(ctx context.Context, sink exchange.OrderSink) error {
	return c.orders.StreamOrders(ctx, sink)
}

// Account implements exchange.Exchange.
func (c *Client) Account(ctx context.Context) (exchange.Account, error) {
	account, err := c.orders.Account(ctx)
	if err != nil {
		return account, err
	}
	if c.config.Balances != nil {
		account.Balances, err = c.config.Balances(ctx)
		return account, err
	}
	account.Balances = nil
	for asset, free := range c.config.Wallet {
		account.Balances = append(account.Balances, exchange.Balance{Asset: asset, Free: free})
	}
	slices.SortFunc(account.Balances, func(a, b exchange.Balance) int { return cmp.Compare(a.Asset, b.Asset) })
	return account, nil
}

// Commission implements exchange.Exchange.
func (c *Client) Commission(ctx context.Context, symbol string) (exchange.Commission, error) {
	return c.orders.Commission(ctx, symbol)
}
