package streamer

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"hedgehog/data/bus"
	"hedgehog/exchange"
)

// latestPage is the number of orders that CatchUpSince reads first.
const latestPage = 100

// A cancelled order without fills is unknown to OKX after two hours, and every order after three months.
const forgetsCanceled, forgetsAll = 120 * exchange.Minute, 89 * exchange.Day

// CatchUpSince is CatchUp for an exchange that lists only some orders a second. It expects that the orders from before a time are
// stored in some state, and reads only what the store lacks: the latest orders, the end of those that are stored as open, missing
// fills, and last the list back to that time, of 1,000 orders at most.
//
// It returns the time of the newest order, or 0. What it has published is stored by then.
func (o *Orders) CatchUpSince(ctx context.Context, symbol string, since, now exchange.Micros) (newest exchange.Micros, err error) {
	page, err := o.storePage(ctx, symbol, latestPage)
	if err != nil {
		return 0, err
	}
	if len(page) > 0 {
		newest = page[len(page)-1].Time
	}
	if err := o.storeEnded(ctx, symbol, now); err != nil {
		return 0, err
	}
	stored, err := o.store.LatestOrders(ctx, symbol, ordersPage)
	if err != nil {
		return 0, fmt.Errorf("stored orders of %s: %w", symbol, err)
	}
	// An order can have been stored without some of its fills.
	kept := slices.DeleteFunc(slices.Clone(stored), func(k exchange.Order) bool { return now-k.Time > forgetsAll })
	if err := o.storeNewer(ctx, symbol, kept); err != nil {
		return 0, err
	}
	for size := latestPage; err == nil && len(page) == size && size < ordersPage && page[0].Time >= since; {
		// The stored orders tell how long the list is at least.
		before := slices.IndexFunc(stored, func(k exchange.Order) bool { return k.Time < since })
		if size = min(max(2*size, before+latestPage), ordersPage); before < 0 {
			size = ordersPage
		}
		page, err = o.storePage(ctx, symbol, size)
	}
	return newest, err
}

// storePage reads and returns the newest orders, and stores what is new of them.
func (o *Orders) storePage(ctx context.Context, symbol string, size int) ([]exchange.Order, error) {
	page, err := o.page(ctx, symbol, 0, size)
	if err != nil {
		return nil, err
	}
	return page, o.storeNewer(ctx, symbol, page)
}

// storeEnded stores the open orders, and queries those that are stored as open and are no longer.
func (o *Orders) storeEnded(ctx context.Context, symbol string, now exchange.Micros) error {
	stored, err := o.store.OpenOrders(ctx, symbol)
	if err != nil {
		return fmt.Errorf("stored orders of %s: %w", symbol, err)
	}
	open, err := o.exchange.OpenOrders(ctx, symbol)
	if err == nil {
		err = o.storeNewer(ctx, symbol, open)
	}
	for _, k := range stored {
		if err != nil {
			break
		}
		if now-k.Time > forgetsAll || slices.ContainsFunc(open, func(l exchange.Order) bool { return l.ID == k.ID }) {
			continue
		}
		var ended exchange.Order
		switch ended, err = o.exchange.Order(ctx, exchange.OrderRef{Symbol: symbol, ID: k.ID, Type: k.Type}); {
		case err == nil:
			err = o.storeNewer(ctx, symbol, []exchange.Order{ended})
		case !errors.Is(err, exchange.ErrUnknownOrder):
		case now-k.Time > forgetsCanceled && k.ExecutedQuantity.IsZero():
			k.Status = exchange.Canceled // only for the history: traders decide on their own evidence
			err = o.store.StoreOrder(ctx, &exchange.OrderUpdate{Order: k})
		default:
			err = nil // queries can lag
		}
	}
	return err
}

// storeNewer is publishNewer, and stores the orders first.
func (o *Orders) storeNewer(ctx context.Context, symbol string, orders []exchange.Order) error {
	// A page of fills takes as long as the fills of about ten single orders.
	size := func(needFills int) int { return min(max(latestPage, 10*needFills), ordersPage) }
	return o.eachNewer(ctx, symbol, orders, size, func(u *exchange.OrderUpdate) error {
		if err := o.store.StoreOrder(ctx, u); err != nil {
			return err
		}
		return o.bus.Publish(ctx, bus.Orders(symbol), u)
	})
}
