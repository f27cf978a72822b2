package load

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// CarryBudget lets a backtest that repeats a book's live trading from a time on begin with the budget that the book had then.
func CarryBudget(ctx context.Context, db *replicated.DB, c *backtest.Config, start exchange.Micros) error {
	symbol, book := c.Symbol.Name, c.Settings.Book
	stored, err := db.Settings(ctx, symbol)
	if err != nil {
		return err
	}
	live, _ := stored.Book(book)
	if live.Basket { // its budget is its present share
		return nil
	}
	if live.ReinvestFrom == nil { // in the cluster's version, losses reduce no budget
		c.LargeAccount = true
		return nil
	}
	state, open, err := db.Book(ctx, symbol, book)
	if err != nil {
		return err
	}
	since, err := closedSince(ctx, db, book, start, symbol)
	c.Earned = earnedBefore(state.ClosedProfit(open).Sub(*live.ReinvestFrom), since, live.Reinvest)
	return err
}

// BasketEarned returns backtest.Basket.Earned at a time, for a basket that has traded some symbols since.
func BasketEarned(ctx context.Context, db *replicated.DB, b *replicated.Basket, symbols []string,
	start exchange.Micros) (decimal.Decimal, error) {
	if b.Settings.ReinvestFrom == nil {
		return decimal.Zero, nil
	}
	since, err := closedSince(ctx, db, b.Name(), start, symbols...)
	return earnedBefore(b.Earned.Sub(*b.Settings.ReinvestFrom), since, b.Settings.Reinvest), err
}

// closedProfit is the result of a position that has ended.
type closedProfit struct {
	end    exchange.Micros
	amount decimal.Decimal
}

// closedSince returns the results of the positions that have ended after a time, in that order.
func closedSince(ctx context.Context, db *replicated.DB, book string, start exchange.Micros, symbols ...string) ([]closedProfit, error) {
	var all []closedProfit
	for _, symbol := range symbols {
		for p, err := range db.SelectPositions(ctx, symbol, book, start) {
			if err != nil {
				return nil, err
			}
			if endsLater(p, start) {
				all = append(all, closedProfit{p.End, p.Profit().Add(p.ExemptLoss())})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b closedProfit) int { return cmp.Compare(a.end, b.end) })
	return all, nil
}

// endsLater reports whether a position has ended after a time. One can end in the very step in which the next one starts.
func endsLater(p *strategy.Position, start exchange.Micros) bool {
	return p.End > start || p.End == start && p.Start == start
}

// earnedBefore takes the results of some positions back from the profit that counts for a budget now.
//
// The count can have begun among them, with an upgrade or a new start of the strategy. It was exactly 0 then, and nothing had reduced
// the budget. Losses until then remain as a gain that offsets them, unless that would raise the budget.
func earnedBefore(earned decimal.Decimal, since []closedProfit, reinvests bool) decimal.Decimal {
	const exactPlaces = 6
	beganLater := false
	for _, p := range slices.Backward(since) {
		beganLater = beganLater || earned.Round(exactPlaces).IsZero()
		earned = earned.Sub(p.amount)
	}
	if beganLater && (reinvests || earned.IsNegative()) {
		return decimal.Zero
	}
	return earned
}
