package parts

import (
	"context"
	"slices"
	"strings"
)

// tradePart returns a part that trades a book under an epoch while the lease covers it.
func (r *Runner) tradePart(symbol, book string, epoch uint64) *part {
	run := func(ctx context.Context) error { return r.books.Trade(ctx, symbol, book, epoch, r.decided(symbol)) }
	return &part{name: tradePartName(book), epoch: epoch, run: run, release: func() {}}
}

// tradePartName returns the name of the part that trades a book.
func tradePartName(book string) string { return partTrade + " " + book }

// isTradePart reports whether a part of that name trades a book.
func isTradePart(name string) bool { return strings.HasPrefix(name, partTrade+" ") }

// decided returns the function that a symbol's trader calls when it acts on a trade.
func (r *Runner) decided(symbol string) func(tradeID int64) {
	v := r.view(symbol)
	return func(id int64) {
		if a := v.arrivals.Load(); a != nil {
			a.ObserveDecision(id)
		}
	}
}

// Traded returns the symbols with a trader, sorted.
func (r *Runner) Traded() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	var traded []string
	for symbol, g := range r.groups {
		if g.part(partOrders) != nil {
			traded = append(traded, symbol)
		}
	}
	slices.Sort(traded)
	return traded
}
