package streamer

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"

	"hedgehog/data/bus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// OrderExchange is the part of the exchange that Orders uses.
type OrderExchange interface {
	AllOrders(ctx context.Context, symbol string, fromID int64, limit int) ([]exchange.Order, error)
	OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error)
	Order(ctx context.Context, ref exchange.OrderRef) (exchange.Order, error)
	Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error)
	RecentFills(ctx context.Context, symbol string, limit int) ([]exchange.Fill, error)
	StreamOrders(ctx context.Context, sink exchange.OrderSink) error
}

// OrderStore has the stored orders.
type OrderStore interface {
	// OpenOrders returns the symbol's stored orders that are open.
	OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error)
	// LatestOrders returns up to limit of the symbol's stored orders, newest first.
	LatestOrders(ctx context.Context, symbol string, limit int) ([]exchange.Order, error)
	// StoreOrder stores an update, unless the stored state is newer.
	StoreOrder(ctx context.Context, u *exchange.OrderUpdate) error
	// StoredOrder returns a stored order and the total quantity of its stored fills.
	// ok is false if the order is not stored.
	StoredOrder(ctx context.Context, symbol string, id int64) (o exchange.Order, filled decimal.Decimal, ok bool, err error)
}

// Orders publishes the updates of the account's orders. Updates may be repeated or
// arrive late; subscribers compare them with exchange.Order.Supersedes.
type Orders struct {
	exchange  OrderExchange
	store     OrderStore
	bus       *bus.Bus
	connected func()
	log       *slog.Logger
}

// NewOrders returns an Orders that publishes on b. It calls connected after every connect, because
// updates may have been missed before: connected must not block, and have others call CatchUp.
func NewOrders(ex OrderExchange, store OrderStore, b *bus.Bus, connected func(), log *slog.Logger) *Orders {
	return &Orders{exchange: ex, store: store, bus: b, connected: connected, log: log}
}

// Run streams order updates until ctx ends or an error occurs, and returns the cause
// of ctx or the error. After an error the caller may call Run again.
func (o *Orders) Run(ctx context.Context) error {
	if err := o.exchange.StreamOrders(ctx, orderSink{o}); err != nil {
		return fmt.Errorf("stream orders: %w", err)
	}
	return nil
}

// orderSink implements exchange.OrderSink. The exchange client calls it from a
// single goroutine.
type orderSink struct{ *Orders }

// Connected implements exchange.OrderSink.
func (s orderSink) Connected(context.Context) error {
	s.log.Info("order stream connected")
	s.connected()
	return nil
}

// OrderUpdate publishes u.
func (s orderSink) OrderUpdate(ctx context.Context, u *exchange.OrderUpdate) error {
	for _, f := range u.Fills {
		s.log.Debug("order filled", "symbol", u.Symbol, "side", u.Side, "quantity", f.Quantity, "price", f.Price)
	}
	if err := s.bus.Publish(ctx, bus.Orders(u.Symbol), u); err != nil {
		return err
	}
	return s.bus.Publish(ctx, bus.AccountOrders, u)
}

// ordersPage is the largest number of orders, or fills, that the exchange returns at once.
const ordersPage = 1000

// CatchUp publishes the symbol's orders whose state at the exchange is newer than
// the stored one, with their fills if some are not stored. It covers the newest page
// of orders and all orders since the oldest open one that is stored. It is safe for
// concurrent use.
func (o *Orders) CatchUp(ctx context.Context, symbol string) error {
	oldest, err := o.oldestOpen(ctx, symbol)
	if err != nil {
		return fmt.Errorf("stored orders of %s: %w", symbol, err)
	}
	// The newest page is always read: orders of another node may be missing from the
	// store although later ones are stored.
	page, err := o.page(ctx, symbol, 0, ordersPage)
	if err != nil {
		return err
	}
	if err := o.publishNewer(ctx, symbol, page); err != nil || oldest == 0 || len(page) < ordersPage {
		return err
	}
	for from, end := oldest, page[0].ID; from < end; from = page[len(page)-1].ID + 1 {
		if page, err = o.page(ctx, symbol, from, ordersPage); err != nil {
			return err
		}
		older := slices.DeleteFunc(slices.Clone(page), func(k exchange.Order) bool { return k.ID >= end })
		if err := o.publishNewer(ctx, symbol, older); err != nil || len(page) < ordersPage {
			return err
		}
	}
	return nil
}

// oldestOpen returns the id of the symbol's oldest stored order that is open; if none is open, that of the newest
// order; 0 if no order is stored.
func (o *Orders) oldestOpen(ctx context.Context, symbol string) (int64, error) {
	open, err := o.store.OpenOrders(ctx, symbol)
	if err != nil {
		return 0, err
	}
	if len(open) == 0 {
		if open, err = o.store.LatestOrders(ctx, symbol, 1); err != nil || len(open) == 0 {
			return 0, err
		}
	}
	return slices.MinFunc(open, func(a, b exchange.Order) int { return cmp.Compare(a.ID, b.ID) }).ID, nil
}

// page returns a page of orders with ids from from upwards; the newest if from is 0.
func (o *Orders) page(ctx context.Context, symbol string, from int64, size int) ([]exchange.Order, error) {
	page, err := o.exchange.AllOrders(ctx, symbol, from, size)
	if err != nil {
		return nil, fmt.Errorf("orders of %s from id %d: %w", symbol, from, err)
	}
	return page, nil
}

// newerOrder is an order whose state at the exchange is newer than the stored one.
type newerOrder struct {
	exchange.OrderUpdate
	needsFills bool // some of its fills are not stored
}

// publishNewer publishes those of the orders that are newer than stored.
func (o *Orders) publishNewer(ctx context.Context, symbol string, orders []exchange.Order) error {
	return o.eachNewer(ctx, symbol, orders, func(int) int { return ordersPage }, func(u *exchange.OrderUpdate) error {
		return o.bus.Publish(ctx, bus.Orders(symbol), u)
	})
}

// eachNewer calls do with those of the orders that are newer than stored. size returns how many recent fills are read for a number
// of orders that need theirs.
func (o *Orders) eachNewer(ctx context.Context, symbol string, orders []exchange.Order, size func(int) int, do func(*exchange.OrderUpdate) error) error {
	newer, needFills, err := o.newerThanStored(ctx, symbol, orders)
	if err != nil {
		return err
	}
	recent, err := o.recentFills(ctx, symbol, needFills, size(needFills))
	if err != nil {
		return err
	}
	for _, u := range newer {
		if u.needsFills {
			if u.Fills, err = o.fills(ctx, u.Order, recent[u.ID]); err != nil {
				return err
			}
		}
		if err := do(&u.OrderUpdate); err != nil {
			return err
		}
	}
	return nil
}

// newerThanStored returns those of the orders that are newer than stored, and how
// many of them need their fills.
func (o *Orders) newerThanStored(ctx context.Context, symbol string, orders []exchange.Order) (newer []newerOrder, needFills int, err error) {
	for _, order := range orders {
		stored, filled, ok, err := o.store.StoredOrder(ctx, symbol, order.ID)
		if err != nil {
			return nil, 0, fmt.Errorf("stored state of %s order %d: %w", symbol, order.ID, err)
		}
		if stored.ClientID != order.ClientID {
			filled = decimal.Zero // another order had this id before the exchange reset its ids
		}
		needsFills := filled.LessThan(order.ExecutedQuantity)
		if ok && !needsFills && !order.Supersedes(&stored) {
			continue
		}
		newer = append(newer, newerOrder{exchange.OrderUpdate{Order: order}, needsFills})
		if needsFills {
			needFills++
		}
	}
	return newer, needFills, nil
}

// minForRecentFills is the number of orders from which on one request for the recent
// fills costs less of the rate limit than a request for each order.
const minForRecentFills = 5

// recentFills returns the most recent fills by order id, or nil if too few orders
// need fills for that to pay off.
func (o *Orders) recentFills(ctx context.Context, symbol string, needFills, size int) (map[int64][]exchange.Fill, error) {
	if needFills < minForRecentFills {
		return nil, nil
	}
	fills, err := o.exchange.RecentFills(ctx, symbol, size)
	if err != nil {
		return nil, err
	}
	byOrder := make(map[int64][]exchange.Fill)
	for _, f := range fills {
		byOrder[f.OrderID] = append(byOrder[f.OrderID], f)
	}
	return byOrder, nil
}

// fills returns the fills of an order: recent if those are complete, otherwise what
// the exchange has.
func (o *Orders) fills(ctx context.Context, order exchange.Order, recent []exchange.Fill) ([]exchange.Fill, error) {
	filled := decimal.Zero
	for _, f := range recent {
		filled = filled.Add(f.Quantity)
	}
	if filled.GreaterThanOrEqual(order.ExecutedQuantity) {
		return recent, nil
	}
	fills, err := o.exchange.Fills(ctx, order.Symbol, order.ID)
	if err != nil {
		return nil, fmt.Errorf("fills of %s order %d: %w", order.Symbol, order.ID, err)
	}
	return fills, nil
}
