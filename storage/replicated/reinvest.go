package replicated

import (
	"context"
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// PresentBudget returns the budget that a book has with settings, which may be the result of a change that is not committed yet.
func (db *DB) PresentBudget(ctx context.Context, symbol string, book strategy.Settings) (decimal.Decimal, error) {
	if book.ReinvestFrom == nil {
		return book.Budget, nil
	}
	var closed decimal.Decimal
	err := db.file.View(ctx, func(q sqlite.Querier) (err error) {
		closed, err = closedProfit(ctx, q, symbol, book.Book)
		return err
	})
	if err != nil {
		return decimal.Zero, fmt.Errorf("read the budget of book %s of %s: %w", book.Book, symbol, err)
	}
	book.SettleBudget(closed)
	return book.PresentBudget(closed), nil
}

// closedProfit returns strategy.BookState.ClosedProfit of a stored book.
func closedProfit(ctx context.Context, q sqlite.Querier, symbol, book string) (decimal.Decimal, error) {
	state, err := scanBookState(q.Row(ctx, selectBookState, symbol, book))
	if err != nil && !sqlite.IsNoRows(err) {
		return decimal.Zero, err
	}
	positions, err := sqlite.Collect(ctx, q, scanPosition, selectUnsettled+" AND symbol = ? AND book = ?", symbol, book)
	return state.ClosedProfit(positions), err
}

// settleBudgets completes the change of a symbol's books; see strategy.Settings.SettleBudget.
func settleBudgets(ctx context.Context, q sqlite.Querier, s *Settings) error {
	for i := range s.Books {
		if book := &s.Books[i]; book.NeedsProfit() {
			closed, err := closedProfit(ctx, q, s.Symbol, book.Book)
			if err != nil {
				return err
			}
			book.SettleBudget(closed)
		}
	}
	return nil
}

// PresentBudget returns the budget of the whole basket, with what it has reinvested.
func (b *Basket) PresentBudget() decimal.Decimal { return b.Settings.PresentBudget(b.Earned) }

// settleBudget completes the change of a basket's settings. Earned begins at 0 whenever the count does.
func (b *Basket) settleBudget() {
	if !b.Settings.Reinvest {
		b.Settings.SettleBudget(b.Earned)
	}
	if b.Settings.ReinvestFrom == nil {
		b.Earned = decimal.Zero
	}
	b.Settings.SettleBudget(b.Earned)
	b.MaxShare = decimal.Zero
}

// fitShares sets MaxShare after a change by a user.
func (b *Basket) fitShares(ctx context.Context, q sqlite.Querier) error {
	if !b.Settings.Reinvest {
		return nil
	}
	usage, err := b.usage(ctx, q, "")
	usage.Reinvest(usage.Budget)
	b.MaxShare = usage.MaxShare
	return err
}

// reinvest adds the profit of a book's step to the budget. others is the usage without that book, and gets the new limits. It
// returns the symbols that have a new share.
func (b *Basket) reinvest(ctx context.Context, tx sqlite.Tx, others *risk.Basket, step *strategy.Step, before *strategy.BookState, after *strategy.Totals) ([]string, error) {
	if !b.Settings.Reinvest {
		return nil, nil
	}
	b.Earned = b.Earned.Add(risk.Earned(&before.Totals, after))
	if !others.ReinvestStep(b.PresentBudget(), step, before, after) {
		return nil, nil
	}
	b.MaxShare = others.MaxShare
	return b.putShares(ctx, tx, others.Share())
}
