package trader

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A shutdown cancels buy orders that the book still wants. So it first commits their value as strategy.Totals.Earmark, and the log
// refuses other books that money: during the shutdown, on other nodes, and after the restart. The next owner ends the earmark.

const (
	// earmarkTimeout is how long a shutdown waits for that commit. The cancellations matter more.
	earmarkTimeout = exchange.Second
	// earmarkGrace is how long a book that could place its orders again keeps money that it does not ask for.
	earmarkGrace = exchange.Minute
)

// earmark is what a book knows about its strategy.Totals.Earmark.
type earmark struct {
	setAt   exchange.Micros // when this owner has set it; 0: it is an earlier owner's
	expires exchange.Micros // the end of earmarkGrace, or 0 if that has not begun
}

// earmarkBuys earmarks the money of the limit buy orders, and reports whether they may be cancelled now.
func (b *Book) earmarkBuys() bool {
	e, totals := &b.earmark, &b.ledger.state.Totals
	if amount := b.inLimitBuys(); amount.GreaterThan(totals.Earmark) {
		totals.Earmark = amount
		b.ledger.saveState()
	}
	if e.setAt == 0 {
		e.setAt = b.now
	}
	return totals.Earmark.IsZero() || b.executor.allCommitted() || b.now >= e.setAt+earmarkTimeout
}

// inLimitBuys returns what the book's limit buy orders can still spend.
func (b *Book) inLimitBuys() (amount decimal.Decimal) {
	for _, p := range b.ledger.positions.open {
		for i := range p.Orders {
			if o := &p.Orders[i]; o.Opens() && o.Live() && o.Type.HasPrice() {
				amount = amount.Add(o.Unspent())
			}
		}
	}
	return amount
}

// reviewEarmark ends the earmark of an earlier owner once the orders are back, or are no longer wanted. It returns when to call it again.
func (b *Book) reviewEarmark() exchange.Micros {
	e, totals := &b.earmark, &b.ledger.state.Totals
	if e.setAt != 0 {
		return Never
	}
	unspent := b.ledger.budget().Sub(b.ledger.usedBudget()).Add(b.inLimitBuys())
	if unspent.LessThan(totals.Earmark) { // orders have filled as they returned, or the budget is lower
		totals.Earmark = decimal.Max(decimal.Zero, unspent)
		b.ledger.saveState()
	}
	if !b.canPlaceBuys() {
		e.expires = 0
	} else if e.expires == 0 {
		e.expires = b.now + earmarkGrace
	}
	expired := e.expires != 0 && b.now >= e.expires
	if expired || !b.executor.mayBuy() || b.buysAreBack() {
		totals.Earmark = decimal.Zero
		b.ledger.saveState()
		return Never
	}
	return cmp.Or(e.expires, Never)
}

// canPlaceBuys reports whether the book has all that it needs to ask for its purchases, and none of them waits for its turn.
func (b *Book) canPlaceBuys() bool {
	hasCandles := !b.in.LacksCandles || b.decidesWithoutCandles()
	canDecide := b.tick != 0 && hasCandles
	return canDecide && b.canReplace() && !b.executor.awaitsTurn(b.now)
}

// buysAreBack reports whether the exchange has accepted buy orders for the earmarked money.
func (b *Book) buysAreBack() bool {
	isUnanswered := func(o *strategy.Order) bool { return o.Opens() && o.Live() && o.State != strategy.Open }
	if slices.ContainsFunc(b.ledger.positions.open, func(p *position) bool { return p.has(isUnanswered) }) {
		return false
	}
	amount := b.ledger.state.Totals.Earmark
	return !b.inLimitBuys().LessThan(amount.Sub(amount.Mul(strategy.BudgetSlack)))
}
