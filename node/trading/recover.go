package trading

import (
	"context"
	"errors"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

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
	recent, err := bs.ordersToRecover(ctx, symbol, b.Settings().Book)
	if err != nil {
		return err
	}
	if slices.ContainsFunc(recent, func(u exchange.OrderUpdate) bool { return u.Time > began && b.SentBeforeRecovery(u.ClientID) }) {
		bs.Settings.restartRecoveryWait()
		return errFormerClusterTrades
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
