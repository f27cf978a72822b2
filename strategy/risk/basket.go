package risk

import (
	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Basket has the limits of a basket and what its books use of them. The books have strategy.Settings.Basket set.
type Basket struct {
	// Hold is the number of places: symbols that may have a position or a buy order.
	Hold   int
	Budget decimal.Decimal
	// Open is the number of places that are taken, and Used the part of the budget.
	Open int
	Used decimal.Decimal
}

// Add counts a book. Without a position it uses nothing, even if it holds a remainder.
func (b *Basket) Add(t *strategy.Totals) {
	if t.Positions > 0 {
		b.Open++
	}
	b.AddDelisted(t)
}

// AddDelisted counts the book of a delisted symbol, which uses budget but no place.
func (b *Basket) AddDelisted(t *strategy.Totals) {
	if t.Positions > 0 {
		b.Used = b.Used.Add(decimal.Max(decimal.Zero, t.Used))
	}
}

// Share returns the budget of each book.
func (b *Basket) Share() decimal.Decimal {
	share, _ := b.Budget.QuoRem(decimal.NewFromInt(int64(b.Hold)), exchange.UnitPlaces)
	return share
}

// Full reports whether no other symbol may be opened: all places are taken, or the budget has no room for another share.
func (b *Basket) Full() bool { return b.Open >= b.Hold || !b.covers(b.Share()) }

// covers reports whether the budget has room for an amount.
func (b *Basket) covers(amount decimal.Decimal) bool {
	return !b.Used.Add(amount).GreaterThan(b.Budget.Mul(strategy.BudgetTolerance))
}
