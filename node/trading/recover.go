package trading

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// recoverOrders is the number of latest orders and fills that are read after a recovery, the
// most that the exchange returns at once.
const recoverOrders = 1000

// awaitRecovery waits until a book can be traded after the cluster was recovered from old state.
func (bs *Books) awaitRecovery(ctx context.Context, symbol, book string, generation int64, wait time.Duration) error {
	state, _, err := bs.node.DB.Replicated.Book(ctx, symbol, book)
	if err != nil {
		return err
	}
	if !trader.Recovered(state, generation) {
		return nil
	}
	bs.node.Log.Info("waiting before trading, because the cluster was recovered", "symbol", symbol, "book", book, "for", wait.Round(time.Millisecond))
	v := bs.view(symbol)
	v.recovering.Add(1)
	defer v.recovering.Add(-1)
	return exchange.Sleep(ctx, wait)
}

// errFormerClusterTrades is returned while nodes that do not belong to the recovered cluster still trade its books.
var errFormerClusterTrades = errors.New("the former cluster still trades: stop all its nodes; this cluster trades about a minute later")

// recoverBook completes a book after the cluster was recovered from old state. It returns errFormerClusterTrades if the
// exchange has an order of the former cluster that is newer than began, when this node began to wait.
func (bs *Books) recoverBook(ctx context.Context, b trader.Live, began exchange.Micros) error {
	symbol := b.Market().Symbol.Name
	orders, err := bs.node.Client.AllOrders(ctx, symbol, 0, recoverOrders)
	if err != nil {
		return err
	}
	if exchange.IsPerpetual(symbol) { // its stops have their own sequence of ids
		slices.SortStableFunc(orders, func(a, b exchange.Order) int { return cmp.Compare(a.Time, b.Time) })
	}
	fills, err := bs.node.Client.RecentFills(ctx, symbol, recoverOrders)
	if err != nil {
		return err
	}
	recent := make([]exchange.OrderUpdate, len(orders))
	for i, o := range orders {
		if o.Time > began && b.SentBeforeRecovery(o.ClientID) {
			bs.Settings.restartRecoveryWait()
			return errFormerClusterTrades
		}
		recent[i].Order = o
		for _, f := range fills {
			if f.OrderID == o.ID {
				recent[i].Fills = append(recent[i].Fills, f)
			}
		}
	}
	ended, err := bs.endedB596399(ctx, b, symbol)
	if err != nil {
		return err
	}
	var account exchange.Account
	if bs.node.Traits.SharedPosition {
		if account, err = bs.node.Client.Account(ctx); err != nil {
			return err
		}
	}
	recent = slices.DeleteFunc(recent, func(u exchange.OrderUpdate) bool { return ended(u.ClientID) })
	b.Recover(bs.node.ExchangeTime(), recent, account.Positions...)
	return bs.recoverEnd(ctx, b, recent)
}

// commitRecovery commits a book after recoverBook, even if that has found nothing. Otherwise each later owner of a quiet
// book would wait again, and its exits with it. The book has not been started, and must not be used afterwards.
func commitRecovery(ctx context.Context, log Log, b trader.Live, before strategy.BookState) error {
	step, err := b.Step()
	if err != nil {
		return err
	}
	step.Memory = before.Memory // only a started book has it
	_, err = log.Commit(ctx, step, nil)
	return err
}
