package trader

import (
	"hedgehog/exchange"
	"hedgehog/strategy"
)

// billDelay is how long after its end a position can get a bill. It covers the difference between clocks.
const billDelay = exchange.Minute

// BillCursor returns the latest bills that the book has.
func (b *Book) BillCursor() exchange.BillCursor {
	return exchange.BillCursor{Funding: b.ledger.state.LastFunding, Forced: b.ledger.state.LastForced}
}

// NeedsBills reports whether a position can still get a bill.
func (b *Book) NeedsBills() bool {
	for p := range b.ledger.positions.all {
		if p.Perpetual() && NeedsTrader(&p.Position, b.now) {
			return true
		}
	}
	return false
}

// Bill books a bill, in one step with its cursor. Pass bills in order; they may repeat. A bill for none of the book's positions
// only moves the cursor. Bill reports false while an entry's fills are unknown: pass the bill again then, before any later one.
func (b *Book) Bill(now exchange.Micros, bill *exchange.Bill) bool {
	if b.BillCursor().Has(bill) {
		return true
	}
	b.now = now
	p, known := b.ledger.positions.billed(bill, now)
	if !known {
		return false
	}
	b.ledger.passBill(bill)
	switch {
	case p == nil:
	case bill.Fill == nil:
		b.ledger.fund(p, bill.Time, bill.Funding)
		b.planner.checkExits()
	default:
		if p.Exit = strategy.ExitExchange; bill.Liquidation {
			p.Exit = strategy.ExitLiquidation
		}
		b.explainExit(p)
		b.orderEnded(p, b.executor.force(p, bill.Fill))
	}
	b.finish(now)
	return true
}

// Billed reports that Bill has accepted all bills up to a time. That settles the positions that ended a minute before it.
func (b *Book) Billed(now, until exchange.Micros) {
	b.now = now
	b.ledger.settleBilled(until - billDelay)
	b.finish(now)
}
