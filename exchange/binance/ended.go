package binance

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// minForOrderList is the number of orders from which their list weighs no more than a query for each.
const minForOrderList = 5

// EndedOrders implements exchange.Client. It reads the latest fills. An edit can only lower an order's quantity, so an order whose fills
// add up to it is filled, and the list of orders is needed only if many others are left. That halves the weight after a crash.
func (c *Client) EndedOrders(ctx context.Context, orders []exchange.Order) ([]exchange.OrderUpdate, error) {
	if len(orders) == 0 {
		return nil, nil
	}
	symbol := orders[0].Symbol
	if !exchange.ValidSymbolName(symbol) {
		return nil, fmt.Errorf("ended orders: %w: %q", exchange.ErrUnknownSymbol, symbol)
	}
	params := url.Values{"symbol": {symbol}, "limit": {strconv.Itoa(fillsPage)}}
	r := signedRead("/api/v3/myTrades", params, cost{weight: 20, highPriority: true})
	fills, err := fetch(ctx, c.core, r, func(body []byte) ([]exchange.Fill, error) { return decodeFills(body, 0) })
	if err != nil {
		return nil, fmt.Errorf("fills of ended orders of %s: %w", symbol, err)
	}
	filled, others := filledBy(orders, fills)
	if len(others) >= minForOrderList {
		oldest := slices.MinFunc(others, exchange.CompareOrderIDs).ID
		listed, err := c.AllOrders(ctx, symbol, oldest, fillsPage)
		if err != nil {
			return nil, err
		}
		filled = append(filled, listed...)
	}
	return exchange.EndedAmong(orders, filled, fills), nil
}

// filledBy returns the final states of the orders that fills complete, and the other orders.
func filledBy(orders []exchange.Order, fills []exchange.Fill) (filled, others []exchange.Order) {
	byOrder := exchange.FillsByOrder(fills)
	for _, o := range orders {
		final := o
		final.Status = exchange.Filled
		final.ExecutedQuantity, final.QuoteQuantity = decimal.Zero, decimal.Zero
		for _, f := range byOrder[o.ID] {
			final.ExecutedQuantity = final.ExecutedQuantity.Add(f.Quantity)
			final.QuoteQuantity = final.QuoteQuantity.Add(f.Price.Mul(f.Quantity))
			final.UpdateTime = max(final.UpdateTime, f.Time)
		}
		if final.ExecutedQuantity.IsPositive() && final.ExecutedQuantity.Equal(o.OriginalQuantity) {
			filled = append(filled, final)
		} else {
			others = append(others, o)
		}
	}
	return filled, others
}
