package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// billDelay is how long after its end a position can get a bill. It covers the difference between clocks.
const billDelay = exchange.Minute

// BillCursor returns the latest bills that the book has.
func (b *Book) BillCursor() exchange.BillCursor {
	return exchange.BillCursor{Funding: b.ledger.state.LastFunding, Forced: b.ledger.state.LastForced}
}

// Placed reports whether a client order id is one of the book's. The fills of other orders can be bills.
func (b *Book) Placed(clientID string) bool {
	_, err := b.executor.parseID(clientID)
	return err == nil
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
	switch fill := b.ledger.netAdded(bill); {
	case p == nil, bill.Fill != nil && fill == nil:
	case bill.Fill == nil:
		b.ledger.fund(p, bill.Time, bill.Funding)
		b.planner.checkExits()
	default:
		if p.Exit = strategy.ExitExchange; bill.Liquidation {
			p.Exit = strategy.ExitLiquidation
		}
		if bill.Manual { // the strategy must not reopen what the user has closed
			b.ledger.requestStop()
		}
		b.explainExit(p)
		b.orderEnded(p, b.executor.force(p, upTo(fill, p.Held)))
	}
	b.finish(now)
	return true
}

// upTo returns the part of a fill that is not above a quantity. The rest has closed or opened the user's own contracts.
func upTo(f *exchange.Fill, quantity decimal.Decimal) *exchange.Fill {
	if !f.Quantity.GreaterThan(quantity) {
		return f
	}
	part := *f
	part.Quantity, part.Commission = quantity, f.Commission.Mul(quantity).DivRound(f.Quantity, exchange.UnitPlaces)
	return &part
}

// Billed reports that Bill has accepted all bills up to a time. That settles the positions that ended a minute before it.
func (b *Book) Billed(now, until exchange.Micros) {
	b.now = now
	b.writeOffExcess(until - billDelay)
	b.ledger.settleBilled(until - billDelay)
	if p := b.ledger.positions.ofLot(0); p != nil && until >= p.account.refused {
		p.account.refused, p.account.lacked = 0, 0
	}
	b.writeOffGone(until)
	b.planner.setStopAside()
	b.finish(now)
}

// TakePositionRequest reports whether the book has asked for the account's position since the previous call. Call PositionRead
// then, and read the bills after it. If the read fails, the book asks again.
func (b *Book) TakePositionRequest() (wanted bool) {
	if p := b.ledger.positions.ofLot(0); p != nil {
		wanted, p.account.wanted = p.account.wanted, false
	}
	return wanted
}

// PositionRead takes the signed size of the account's position, for which the exchange was asked at a time.
func (b *Book) PositionRead(now, asked exchange.Micros, size decimal.Decimal) {
	p := b.ledger.positions.ofLot(0)
	if p == nil {
		return
	}
	a := &p.account
	a.size, a.asked, a.read = p.Signed(size), asked, now
	if a.refused != 0 && a.size.LessThan(p.Held) {
		a.lacked = asked
	}
	switch {
	case p.Held.Sign() <= 0 || a.size.IsPositive():
		p.goneAt = 0
	case a.refused != 0 && p.goneAt <= p.lastFill:
		p.goneAt = now
	}
}

// writeOffGone closes, at their entry price, contracts that the account lacks although no bill up to a time explains it. Their
// entry has then closed an opposite position, which the user opened while the order was on its way.
func (b *Book) writeOffGone(until exchange.Micros) {
	p := b.ledger.positions.ofLot(0)
	if p == nil || p.goneAt <= p.lastFill || until < p.goneAt || p.Held.Sign() <= 0 || p.has(inFlight) {
		return
	}
	if !p.account.isFresh(b.now) { // the read may have lagged
		p.account.wanted = true
		return
	}
	p.Exit, p.goneAt = strategy.ExitExchange, 0
	b.explainExit(p)
	b.orderEnded(p, b.executor.force(p, &exchange.Fill{Side: p.Mirror(exchange.Sell), Quantity: p.Held, Price: p.heldPrice(), Time: b.now}))
}

// writeOffExcess takes back, at its own price, what a late exit has closed beyond its ended position before a time, if the book
// has no other contracts. These were the user's.
func (b *Book) writeOffExcess(before exchange.Micros) {
	positions := &b.ledger.positions
	if len(positions.open) > 0 || slices.ContainsFunc(positions.ended, func(p *position) bool { return p.live() || p.Held.IsPositive() }) {
		return
	}
	for _, p := range positions.ended {
		if !p.Held.IsNegative() {
			continue
		}
		last := p.lastExecuted()
		f := exchange.Fill{
			Side: p.Mirror(exchange.Buy), Quantity: p.Held.Abs(), Price: exchange.AveragePrice(last.QuoteQuantity, last.ExecutedQuantity), Time: b.now,
		}
		// It may also have closed an entry that is still missing.
		if _, known := positions.billed(&exchange.Bill{Time: last.UpdateTime, Fill: &f}, b.now); known && last.UpdateTime <= before {
			b.executor.force(p, &f)
		}
	}
}
