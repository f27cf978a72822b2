package replicated

import (
	"context"
	"errors"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// dropAbandonedEarmarks drops the earmarks of the books that were stopped or removed, since no trader may start to end them. It reports
// whether there were any.
func dropAbandonedEarmarks(ctx context.Context, tx sqlite.Tx, a *risk.Asset) (dropped bool, _ error) {
	for _, e := range a.Earmarks {
		settings, err := storedSettings(ctx, tx, e.Symbol)
		if err != nil && !errors.Is(err, ErrUnknownSymbol) {
			return false, err
		}
		book, _ := settings.Book(e.Book)
		if book.Status != strategy.On && book.Status != strategy.Shutdown {
			a.Earmarks = a.Earmarks.Without(risk.BookKey{Symbol: e.Symbol, Name: e.Book})
			dropped = true
		}
	}
	return dropped, nil
}
