package trading

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
	"hedgehog/strategy/trader"
)

// standingPause is the time between two comparisons of the open buy orders with the standing rules.
const standingPause = 2990 * time.Millisecond

// ApplyStandingRules cancels the buy orders of this node's traders that the cluster's rules do not allow any more, until
// ctx ends.
func (r *Risk) ApplyStandingRules(ctx context.Context) error {
	v := revoker{revoke: r.revoke}
	defer v.running.Wait()
	for {
		if err := exchange.Sleep(ctx, standingPause); err != nil {
			return err
		}
		err := r.books.Settings.followLosses(ctx)
		if len(r.markets.Traded()) > 0 {
			revoked, unread := r.node.DB.Replicated.RevokedOrders(ctx)
			v.start(ctx, revoked)
			err = errors.Join(err, unread)
		}
		if err != nil && ctx.Err() == nil {
			r.node.Log.Warn("limits not applied to open orders", "error", err)
		}
	}
}

// revoker calls revoke in a goroutine for each book, so that a trader that hangs does not hold up the others.
type revoker struct {
	revoke  func(ctx context.Context, book risk.BookKey, reasons map[string]*strategy.Refusal)
	busy    sync.Map // has the books whose call has not returned
	running sync.WaitGroup
}

// start does not block. It skips busy books; their orders are found again.
func (v *revoker) start(ctx context.Context, revoked map[risk.BookKey]map[string]*strategy.Refusal) {
	byName := func(a, b risk.BookKey) int {
		return cmp.Or(strings.Compare(a.Symbol, b.Symbol), strings.Compare(a.Name, b.Name))
	}
	for _, book := range slices.SortedFunc(maps.Keys(revoked), byName) { // the simulation needs an order
		if _, busy := v.busy.LoadOrStore(book, true); !busy {
			v.running.Go(func() {
				defer v.busy.Delete(book)
				v.revoke(ctx, book, revoked[book])
			})
		}
	}
}

// revoke has the trader of a book cancel orders, if it runs on this node.
func (r *Risk) revoke(ctx context.Context, book risk.BookKey, reasons map[string]*strategy.Refusal) {
	t, err := r.books.Trader(book.Symbol, book.Name)
	if err != nil {
		return
	}
	// Do fails only if the trader or the node stops. The next owner finds the orders again.
	_ = t.Do(ctx, func(_ trader.Control, now exchange.Micros) error {
		for _, id := range t.book.Revoke(now, reasons) {
			r.node.Log.Warn("order cancelled by a limit", "symbol", book.Symbol, "book", book.Name, "client_order_id", id, "reason", reasons[id])
		}
		return nil
	})
}
