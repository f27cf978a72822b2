package okx

import (
	"context"
	"fmt"
	"slices"

	"golang.org/x/sync/errgroup"

	"hedgehog/exchange"
	"hedgehog/exchange/okx/wire"
)

// maxEnded is how many of a symbol's latest orders and fills EndedOrders reads.
const maxEnded = 10 * pageSize

// EndedOrders implements exchange.Client. It reads only the lists of the last days, whose limits are high, and leaves algo orders out:
// algoByID reads those together for all symbols.
func (c *Client) EndedOrders(ctx context.Context, orders []exchange.Order) ([]exchange.OrderUpdate, error) {
	orders = slices.DeleteFunc(slices.Clone(orders), func(o exchange.Order) bool {
		return o.Type.HasStopPrice() || o.ListID != exchange.NoList
	})
	if len(orders) == 0 {
		return nil, nil
	}
	oldest := slices.MinFunc(orders, exchange.CompareOrderIDs)
	if err := checkSymbol(oldest.Symbol); err != nil {
		return nil, fmt.Errorf("ended orders: %w", err)
	}
	var listed []exchange.Order
	var fills []exchange.Fill
	reading, ctx := errgroup.WithContext(ctx)
	reading.Go(func() error {
		normal, err := c.listOrders(ctx, getNewOrders, oldest.Symbol, span{limit: maxEnded, from: oldest.ID})
		for _, o := range normal {
			listed = append(listed, o.Order)
		}
		return err
	})
	reading.Go(func() (err error) {
		fills, err = c.latestFills(ctx, oldest.Symbol, oldest.Time)
		return err
	})
	if err := reading.Wait(); err != nil {
		return nil, fmt.Errorf("ended orders of %s: %w", oldest.Symbol, err)
	}
	return exchange.EndedAmong(orders, listed, sortFills(fills)), nil
}

// latestFills returns a symbol's fills back to a time, as far as maxEnded allows. It can return earlier ones.
func (c *Client) latestFills(ctx context.Context, symbol string, since exchange.Micros) ([]exchange.Fill, error) {
	billID := func(w wire.Fill) string { return w.BillID }
	listed, err := readPages(ctx, c, getNewFills, c.inMarket(symbol), billID, func(read []wire.Fill, _ int64) bool {
		last, err := c.decodeFill(read[len(read)-1])
		return len(read) >= maxEnded || err == nil && last.Time < since
	})
	if err != nil {
		return nil, err
	}
	fills, err := convertAll(listed, c.decodeFill)
	if err != nil {
		return nil, getNewFills.badResponse(err)
	}
	return fills, nil
}
