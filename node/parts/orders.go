package parts

import (
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"hedgehog/data/bus"
	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/node/history/copies"
	"hedgehog/storage/replicated"
)

// partCopyOrders is the name of the part that copyOrdersPart returns.
const partCopyOrders = "copy orders"

const (
	// copyPause is how long that part lets updates gather. The symbol's owner stores them at once.
	copyPause = 499 * time.Millisecond
	// copyQueue is the number of updates that can gather without delaying the account's stream.
	copyQueue = 8 * bus.DefaultCapacity
)

// databaseLag is how far the exchange's answers about past orders may be behind.
const databaseLag = 20 * time.Second

// ordersPart returns a part that completes the stored orders of a traded symbol: when the symbol has
// come to this node in an epoch, and after each interruption of the account's order updates. Each time
// it does so twice, because the exchange's first answer may lack the latest changes. The traders do not
// wait for it. They ask the exchange for the state of their own orders. So its requests have low priority: those for many
// new symbols would leave nothing of the limit for orders.
func (r *Runner) ordersPart(symbol string, epoch uint64) *part {
	v := r.view(symbol)
	if v.completeIn.Load() != epoch {
		signal(v.missedOrders)
	}
	r.symbols.Acquired(symbol)
	run := func(ctx context.Context) error {
		var again <-chan time.Time
		var newest exchange.Micros // of the orders in the first answer
		for {
			select {
			case <-v.missedOrders:
				v.completeIn.Store(0)
				again = time.After(databaseLag)
			case <-again:
				again = nil
			case <-ctx.Done():
				return context.Cause(ctx)
			}
			if err := r.catchUp(exchange.WithHistory(ctx), symbol, again == nil, &newest); err != nil {
				signal(v.missedOrders)
				return err
			}
			if again == nil {
				v.completeIn.Store(epoch)
			}
		}
	}
	return &part{name: partOrders, run: run, release: func() {}}
}

// catchUp completes the stored orders for the first or the second time. At a slow exchange the other nodes are asked before, and the
// long list is read only the second time, back to where a node has read it before. newest is set the first time, for the second.
func (r *Runner) catchUp(ctx context.Context, symbol string, second bool, newest *exchange.Micros) error {
	if !r.config.Traits.SlowOrders {
		// Without stored orders, none is outdated, and the second answer has all that the first would have. New symbols come by
		// the dozen, and their traders read the same list.
		if stored, err := (store{r.db}).LatestOrders(ctx, symbol, 1); err != nil || len(stored) == 0 && !second {
			return err
		}
		return r.orders.CatchUp(ctx, symbol)
	}
	_, err := r.copies.Fetch(ctx, copies.Want{Kind: copies.Orders, Symbol: symbol, PeersOnly: true, Wait: copyWait})
	switch {
	case err != nil:
	case !second:
		*newest, err = r.orders.CatchUpSince(ctx, symbol, math.MaxInt64, r.micros())
	default:
		if _, err = r.orders.CatchUpSince(ctx, symbol, r.copies.OrdersListed(symbol), r.micros()); err == nil {
			r.copies.RaiseOrdersListed(symbol, *newest)
		}
	}
	return err
}

// copyOrdersPart returns a part that stores order updates regardless of which node owns the symbol. Orders can fill
// while a symbol has no owner, and an owner can fail before it stores an update.
func (r *Runner) copyOrdersPart() *part {
	sub := r.bus.Subscribe(bus.Options{Name: partCopyOrders, Capacity: copyQueue}, bus.AccountOrders)
	config := r.collectorConfig()
	config.Pause = copyPause
	c := collector.New(config, sub, wantedOrders{r, r.config.Store(store{r.db})}, r.log)
	return &part{name: partCopyOrders, run: c.Run, release: sub.Close}
}

// wantedOrders is a collector.Store that drops the updates of symbols whose orders are not stored.
type wantedOrders struct {
	runner *Runner
	store  collector.Store
}

// Write implements collector.Store.
func (w wantedOrders) Write(ctx context.Context, b collector.Batch) error {
	w.runner.mu.Lock()
	orders := slices.DeleteFunc(slices.Clone(b.Orders), func(u *exchange.OrderUpdate) bool {
		return !storesOrders(w.runner.settings[u.Symbol], w.runner.config.MayTrade)
	})
	w.runner.mu.Unlock()
	if len(orders) == 0 {
		return nil
	}
	return w.store.Write(ctx, collector.Batch{Orders: orders})
}

// StoresOrders reports whether the node stores the updates of a symbol's orders.
func (r *Runner) StoresOrders(symbol string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return storesOrders(r.settings[symbol], r.config.MayTrade)
}

// storesOrders reports whether a node stores the orders of a symbol. It always does if it would trade the symbol.
func storesOrders(s replicated.Settings, mayTrade bool) bool {
	return s.Collecting.Orders || len(tradedBooks(s, mayTrade)) > 0
}

// ordersConnected is called when the stream of order updates has connected. Some may have been
// missed before.
func (r *Runner) ordersConnected() {
	r.copies.Wake()
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, symbol := range slices.Sorted(maps.Keys(r.views)) { // the simulation needs an order
		signal(r.views[symbol].missedOrders)
		r.books.Reconnected(symbol)
	}
}
