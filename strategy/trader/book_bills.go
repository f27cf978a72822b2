package trader

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const (
	// billDelay is how long after its end a position can get a bill. It covers the difference between clocks.
	billDelay = exchange.Minute
	// listingDelay is how long an exchange may take to list a funding payment or the fee of a liquidation.
	listingDelay = 10 * exchange.Minute
)

// Bills tells the owner of a Book what to read about a perpetual's funding, liquidations, and the user's own trades. Pass the bills
// to Book.AddBill.
type Bills struct {
	planner *planner
}

// Cursor returns the latest bills that the book has.
func (b Bills) Cursor() exchange.BillCursor {
	state := &b.planner.ledger.state
	return exchange.BillCursor{Funding: state.LastFunding, Forced: state.LastForced}
}

// Awaited returns the time from which the exchange may yet list funding or a fee, or 0; see exchange.BillCursor.
func (b Bills) Awaited(now exchange.Micros) (from exchange.Micros) {
	for p := range b.planner.ledger.positions.all {
		for _, due := range p.charges(now) {
			if b.planner.shared && (p.Unbilled || now < due+listingDelay) {
				from = min(cmp.Or(from, due), due)
			}
		}
	}
	return from
}

// charges returns the times of the position's liquidations, and the last full hour at which it was open.
func (p *position) charges(now exchange.Micros) (due []exchange.Micros) {
	if hour := exchange.CandleStart(cmp.Or(p.End, now), 60); p.Since != 0 && p.Since < hour+fundingDelay {
		due = append(due, hour)
	}
	for i := range p.Orders {
		if o := &p.Orders[i]; p.ForcedBy(o) == strategy.ByLiquidation {
			due = append(due, o.Time)
		}
	}
	return due
}

// Placed reports whether a client order id is one of the book's. The fills of other orders can be bills.
func (b Bills) Placed(clientID string) bool {
	_, err := b.planner.executor.parseID(clientID)
	return err == nil
}

// Needed reports whether a position can still get a bill.
func (b Bills) Needed() bool {
	for p := range b.planner.ledger.positions.all {
		if p.Perpetual() && NeedsTrader(&p.Position, b.planner.now) {
			return true
		}
	}
	return false
}

// TakeRequest reports whether an exit has asked for the bills since the previous call. Call it while no read is running.
// Read them then, and call Live.BillsRead or Live.BillsFailed.
func (b Bills) TakeRequest() (wanted bool) {
	r := &b.planner.bills
	wanted, r.reading, r.wanted = r.wanted, r.reading || r.wanted, false
	return wanted
}

// Lacking reports whether a foreign fill is known whose bill is not booked yet.
func (b Bills) Lacking() bool {
	p := b.planner.ledger.positions.ofLot(0)
	return p != nil && len(p.account.streamed) > 0
}

// noteStreamed stores the fills of a foreign order until their bills arrive, and reports whether there are any.
func (b Bills) noteStreamed(u *exchange.OrderUpdate) bool {
	p := b.planner.ledger.positions.ofLot(0)
	if p == nil || len(u.Fills) == 0 || b.Placed(u.ClientID) {
		return false
	}
	for _, f := range u.Fills {
		b.noteFill(p, exchange.Bill{ID: f.TradeID, Time: f.Time, Fill: &f, Manual: true})
	}
	return true
}

// Postponed takes the bill that AddBill has not accepted, and those after it. Call Live.BillsFailed next.
func (b Bills) Postponed(bills []exchange.Bill) {
	p := b.planner.ledger.positions.ofLot(0)
	for _, bill := range bills {
		en := b.planner.entryOf(p)
		concernsEntry := en.stage == entryUnknown && bill.Time >= en.lastFlat() || additionsOf(p).inProgress()
		if concernsEntry && bill.Fill != nil {
			b.noteFill(p, bill)
		}
	}
	mayExplainRefusal := func(bill exchange.Bill) bool { return bill.Fill != nil && bill.Time >= p.Since }
	if p != nil && !p.buying() && !slices.ContainsFunc(bills, mayExplainRefusal) { // older bills can wait for minutes
		b.planner.setStopAside()
	}
}

// noteFill stores a foreign fill until its bill is booked.
func (b Bills) noteFill(p *position, bill exchange.Bill) {
	a := &p.account
	if b.planner.ownBillIDs {
		bill.ID = bill.Fill.TradeID // as from the stream
	}
	at, known := slices.BinarySearchFunc(a.streamed, bill.ID, func(k exchange.Bill, id int64) int { return cmp.Compare(k.ID, id) })
	if known || b.planner.ledger.hasPassed(bill) {
		return
	}
	a.streamed = slices.Insert(a.streamed, at, bill)
	if b.planner.entryOf(p).stage == entryUnknown {
		a.wanted = true // see planner.followUnknownEntry
	}
}

// TakePositionRequest reports whether the book has asked for the account's position since the previous call. Call PositionRead
// then, and read the bills after it. If the read fails, the book asks again.
func (b Bills) TakePositionRequest() (wanted bool) {
	if p := b.planner.ledger.positions.ofLot(0); p != nil {
		wanted, p.account.wanted = p.account.wanted, false
	}
	return wanted
}

// PositionRead takes the signed size of the account's position, for which the exchange was asked at a time.
func (b Bills) PositionRead(now, asked exchange.Micros, size decimal.Decimal) {
	p := b.planner.ledger.positions.ofLot(0)
	if p == nil {
		return
	}
	a := &p.account
	a.size, a.asked, a.read = p.Signed(size), asked, now
	if a.refused != 0 && a.size.LessThan(p.Held.Add(decimal.Min(decimal.Zero, p.Added))) { // see settleCrossing
		a.lacked = asked
	}
	switch {
	case p.Held.Sign() <= 0 || a.size.IsPositive():
		p.goneAt = 0
	case a.refused != 0 && p.goneAt <= p.lastFill && asked > p.Since: // an earlier read cannot show the entry
		p.goneAt = now
	}
}

// AddBill books a bill, in one step with its cursor. Pass bills in order; they may repeat. A bill for none of the book's positions
// only moves the cursor. It reports false while the fills of an entry or its stop are missing: pass the bill again then, before any
// later one.
func (b *Book) AddBill(now exchange.Micros, bill *exchange.Bill) bool {
	if b.Bills.Cursor().Has(bill) {
		b.addLateFee(now, bill)
		return true
	}
	b.now = now
	p, known := b.ledger.positions.billed(bill, now)
	if !known || p != nil && p.firedStop().Live() {
		return false
	}
	b.ledger.passBill(bill)
	if b.shared && bill.Fill == nil {
		p = b.ledger.positions.funded(p, bill.Time)
	}
	if p == nil && bill.Manual && !b.ledger.positions.noteOvertaking(bill) {
		p, _ = b.ledger.positions.billed(&exchange.Bill{Time: bill.Time}, now) // it may get the funding of these contracts
	}
	if p != nil {
		b.settleOvertaking(p)
		if bill.Fill == nil {
			b.ledger.fund(p, bill)
			b.planner.checkExits()
		} else {
			b.bookFill(p, bill)
		}
	}
	b.finish(now)
	return true
}

// addLateFee books what the commission of a liquidation has risen by since its fill was booked.
func (b *Book) addLateFee(now exchange.Micros, bill *exchange.Bill) {
	if !bill.Liquidation || bill.Fill.CommissionAsset != b.market.Symbol.QuoteAsset {
		return
	}
	tradeID := bill.ID
	if b.planner.ownBillIDs {
		tradeID = bill.Fill.TradeID
	}
	paid := false
	for p := range b.ledger.positions.all {
		for i := range p.Orders {
			o := &p.Orders[i]
			if o.Leg != strategy.ForcedLeg || len(o.Fills) != 1 || o.Fills[0].TradeID != tradeID {
				continue
			}
			f := upTo(bill.Fill, o.Fills[0].Quantity)
			fee := f.Commission
			if o.Fills[0].CommissionAsset == f.CommissionAsset {
				fee = fee.Sub(o.Fills[0].Commission)
			}
			if fee.IsPositive() {
				b.now, o.Fills = now, []exchange.Fill{*f}
				b.ledger.payFee(p, fee)
				b.executor.reportForced(o, f)
				paid = true
			}
		}
	}
	if paid {
		b.finish(now)
	}
}

// bookFill books the part of a bill's fill that has closed the position's contracts.
func (b *Book) bookFill(p *position, bill *exchange.Bill) {
	closed, added := divide(p.Terms, bill, p.heldAt(bill.Time, bill.Fill.TradeID), p.Added)
	b.ledger.setAdded(p, added)
	if closed.Sign() <= 0 {
		return
	}
	exit := strategy.ExitExchange
	if bill.Liquidation || p.Exit == strategy.ExitLiquidation {
		exit = strategy.ExitLiquidation
	}
	if bill.Manual { // the strategy must not reopen what the user has closed
		p.Mixed = true
		b.ledger.requestStop()
	}
	hasEndedBook := b.ledger.closesAtEnd(p) // the user may have started it again
	b.ledger.setExit(p, exit, nil)
	if bill.Liquidation && !hasEndedBook { // the price may have recovered while no node ran
		b.ledger.endAt(bill.Fill.Price)
	}
	o := b.executor.force(p, upTo(bill.Fill, closed))
	o.Forced = forcedBy(bill)
	b.orderEnded(p, o)
	if left := bill.Fill.Quantity.Sub(closed); left.IsPositive() && !bill.Manual { // the exchange merges a late entry with the next position
		rest := *bill
		rest.Fill = upTo(bill.Fill, left)
		if merged, _ := b.ledger.positions.billed(&rest, b.now); merged != nil && merged != p {
			b.bookFill(merged, &rest)
		}
	}
}

func forcedBy(bill *exchange.Bill) strategy.ForcedBy {
	switch {
	case bill.Manual:
		return ""
	case bill.Liquidation:
		return strategy.ByLiquidation
	case bill.Settlement:
		return strategy.BySettlement
	default:
		return strategy.ByDeleveraging
	}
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

// wasGone reports whether the account has lacked the position's contracts after its latest fill, and by a time.
func (p *position) wasGone(by exchange.Micros) bool {
	return p.lastFill < p.goneAt && p.goneAt <= by && p.Held.Sign() > 0
}

// settleOvertaking books the user's position that a late entry has met, after all bills before that entry.
func (b *Book) settleOvertaking(p *position) {
	size := p.account.overtaken
	if size.IsZero() {
		return
	}
	netted := decimal.Max(decimal.Zero, decimal.Min(size.Neg(), p.heldAt(p.Since-1, 0)))
	p.account.overtaken = decimal.Zero
	b.ledger.setAdded(p, p.Added.Add(size).Add(netted))
	if netted.IsPositive() {
		b.writeOffEntry(p, netted, p.Since)
	}
}

// writeOffEntry closes, at their entry price, contracts that never existed: their entry has closed an opposite position of the user.
func (b *Book) writeOffEntry(p *position, quantity decimal.Decimal, at exchange.Micros) {
	hasOpened := func(o strategy.Order) bool { return o.Opens() && o.ExecutedQuantity.IsPositive() }
	entry := &p.Orders[slices.IndexFunc(p.Orders, hasOpened)] // the latest one can be an addition without a fill
	price := entry.QuoteQuantity.DivRound(entry.ExecutedQuantity, 2*exchange.UnitPlaces)
	if additionsOf(p).exist() {
		price = p.AveragePrice()
	}
	b.writeOffPart(p, entry, quantity, price, at)
}

// settleCrossing writes off the part of a late addition that offset the user's opposite position. It does nothing until the bills
// cover all fills or the account confirms the position's size.
func (b *Book) settleCrossing(p *position, until exchange.Micros) {
	if !p.Added.IsNegative() || !p.Held.IsPositive() {
		return
	}
	addition, a := additionsOf(p).lastFilled(), &p.account
	isComplete := !p.has(func(o *strategy.Order) bool { return o.ExecutedQuantity.IsPositive() && o.UpdateTime > until })
	isConfirmed := a.isFresh(b.now) && a.asked >= p.lastFill && a.size.Equal(p.Held.Add(p.Added))
	if addition == nil || !isComplete && !isConfirmed {
		return
	}
	netted := decimal.Min(p.Added.Neg(), p.Held)
	b.ledger.setAdded(p, p.Added.Add(netted))
	price := addition.QuoteQuantity.DivRound(addition.ExecutedQuantity, 2*exchange.UnitPlaces)
	b.writeOffPart(p, addition, netted, price, addition.UpdateTime)
}

// writeOffPart closes the quantity of an entry or addition that only offset the user's position.
func (b *Book) writeOffPart(p *position, entry *strategy.Order, quantity, price decimal.Decimal, at exchange.Micros) {
	b.ledger.addExcess(p, entry, quantity)
	p.goneAt = 0
	b.ledger.setExit(p, strategy.ExitExchange, nil)
	b.orderEnded(p, b.executor.force(p, &exchange.Fill{Side: p.Mirror(exchange.Sell), Quantity: quantity, Price: price, Time: at}))
}
