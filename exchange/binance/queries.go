package binance

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/link"
)

// Order returns the state of an order, or exchange.ErrUnknownOrder if it does not exist.
func (c *Client) Order(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	order, err := c.queryOrder(ctx, ref)
	if errors.Is(err, exchange.ErrUnknownOrder) {
		order, err = c.findRenamed(ctx, ref, err)
	}
	if err != nil {
		return exchange.Order{}, fmt.Errorf("query %s: %w", ref, err)
	}
	return order, nil
}

func (c *Client) queryOrder(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error) {
	params, err := refParams(ref)
	if err != nil {
		return exchange.Order{}, err
	}
	return fetch(ctx, c.core, c.market.order.signed(params), decodeOrder)
}

// orderWithFills returns the state of an order together with all its fills so far.
func (c *Client) orderWithFills(ctx context.Context, ref exchange.OrderRef) (exchange.OrderUpdate, error) {
	order, err := c.Order(ctx, ref)
	if err != nil || order.ExecutedQuantity.IsZero() {
		return exchange.OrderUpdate{Order: order}, err
	}
	fills, err := c.Fills(ctx, order.Symbol, order.ID)
	return exchange.OrderUpdate{Order: order, Fills: fills}, err
}

// OpenOrders returns the open orders of symbol, or of all symbols if symbol is empty,
// which has more than ten times the request weight.
func (c *Client) OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	params, weight := url.Values{}, 80
	if symbol != "" {
		if !exchange.ValidSymbolName(symbol) {
			return nil, fmt.Errorf("open orders: %w: %q", exchange.ErrUnknownSymbol, symbol)
		}
		params.Set("symbol", symbol)
		weight = 6
	}
	orders, err := fetch(ctx, c.core, signedRead("/api/v3/openOrders", params, cost{weight: weight, highPriority: true}), c.decodeOrders)
	if err != nil {
		return nil, fmt.Errorf("open orders %q: %w", symbol, err)
	}
	return orders, nil
}

// AllOrders returns up to limit (1 to 1000) orders of symbol with ids from fromID, sorted
// by id. If fromID is 0, it returns the most recent ones.
func (c *Client) AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, fmt.Errorf("all orders: %w", err)
	}
	params := url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(limit)}}
	if fromID != 0 {
		params.Set("orderId", strconv.FormatInt(fromID, 10))
	}
	decode := func(body []byte) ([]exchange.Order, error) {
		orders, err := c.decodeOrders(body)
		if err == nil && len(orders) > 0 && orders[0].ID < fromID {
			// A caller that reads all pages might never reach the end.
			return nil, fmt.Errorf("order id %d: want %d or more", orders[0].ID, fromID)
		}
		return orders, err
	}
	orders, err := fetch(ctx, c.core, signedRead("/api/v3/allOrders", params, cost{weight: 20, highPriority: true}), decode)
	if err != nil {
		return nil, fmt.Errorf("all orders %s: %w", symbol, err)
	}
	return orders, nil
}

const (
	fillsPage = 1000
	// maxFills is the maximum number of fills of an order. It protects the memory from an
	// exchange that never stops sending fills.
	maxFills = 100 * fillsPage
)

// Fills returns the fills of an order, sorted by trade id. More than 1000 fills are read
// in pages until their quantities add up to the order's executed quantity.
func (c *Client) Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error) {
	if !exchange.ValidSymbolName(symbol) {
		return nil, fmt.Errorf("fills: %w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	fills, err := c.fillsFrom(ctx, symbol, orderID, 0)
	if err != nil || len(fills) < fillsPage {
		return fills, err
	}
	order, err := c.Order(ctx, exchange.OrderRef{Symbol: symbol, ID: orderID})
	if err != nil {
		return nil, fmt.Errorf("fills of %s order %d: %w", symbol, orderID, err)
	}
	missing := order.ExecutedQuantity
	for page := fills; ; fills = append(fills, page...) {
		for _, f := range page {
			missing = missing.Sub(f.Quantity)
		}
		if missing.Sign() <= 0 || len(page) < fillsPage {
			return fills, nil
		}
		if len(fills) >= maxFills {
			return nil, fmt.Errorf("fills of %s order %d: more than %d, which lack %s of the executed quantity %s",
				symbol, orderID, maxFills, missing, order.ExecutedQuantity)
		}
		if page, err = c.fillsFrom(ctx, symbol, orderID, page[len(page)-1].TradeID+1); err != nil {
			return nil, err
		}
	}
}

// fillsFrom returns a page of the order's fills with trade ids from fromID.
func (c *Client) fillsFrom(ctx context.Context, symbol string, orderID, fromID int64) ([]exchange.Fill, error) {
	r := signedRead("/api/v3/myTrades", url.Values{"symbol": {symbol}, "orderId": {strconv.FormatInt(orderID, 10)},
		"limit": {strconv.Itoa(fillsPage)}, "fromId": {strconv.FormatInt(fromID, 10)}}, cost{weight: 5, highPriority: true})
	fills, err := fetch(ctx, c.core, r, func(body []byte) ([]exchange.Fill, error) {
		fills, err := decodeFills(body, orderID)
		if err == nil && len(fills) > 0 && fills[0].TradeID < fromID {
			return nil, fmt.Errorf("fill %d: want a trade id of %d or more", fills[0].TradeID, fromID)
		}
		return fills, err
	})
	if err != nil {
		return nil, fmt.Errorf("fills of %s order %d: %w", symbol, orderID, err)
	}
	return fills, nil
}

// RecentFills returns up to limit (1 to 1000) of the account's most recent fills in
// symbol, sorted by trade id. Its request weight is that of four calls of Fills.
func (c *Client) RecentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error) {
	if err := link.CheckPage(symbol, limit); err != nil {
		return nil, fmt.Errorf("recent fills: %w", err)
	}
	r := signedRead("/api/v3/myTrades", url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(limit)}}, cost{weight: 20})
	fills, err := fetch(ctx, c.core, r, func(body []byte) ([]exchange.Fill, error) { return decodeFills(body, 0) })
	if err != nil {
		return nil, fmt.Errorf("recent fills of %s: %w", symbol, err)
	}
	return fills, nil
}

// Account returns the balances above 0 and the commission rates.
func (c *Client) Account(ctx context.Context) (exchange.Account, error) {
	r := signedRead("/api/v3/account", url.Values{"omitZeroBalances": {"true"}}, cost{weight: 20, highPriority: true})
	account, err := fetch(ctx, c.core, r, decodeAccount)
	if err != nil {
		return exchange.Account{}, fmt.Errorf("account: %w", err)
	}
	return account, nil
}

// signedRead returns a signed GET request.
func signedRead(path string, params url.Values, c cost) request {
	return request{method: http.MethodGet, path: path, params: params, cost: c, signed: true}
}
