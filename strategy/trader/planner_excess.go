package trader

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// With LiveConfig.SharedPosition, the book learns of its own fills and of the user's in any order. It books each one as it comes. If a
// position has then held less than nothing, its latest closing fills were for the user's contracts, and are taken back.

// closing is a fill that reduces a position, less what was taken back.
type closing struct {
	exchange.Fill
	order *strategy.Order
}

func compareFills(a, b exchange.Fill) int {
	return cmp.Or(cmp.Compare(a.Time, b.Time), cmp.Compare(a.TradeID, b.TradeID))
}

// keepsFills reports whether an order needs its fills after it is closed, for position.closings.
func (e *env) keepsFills(o *strategy.Order) bool { return e.shared && !o.Opens() }

// closings returns those that the position still has, oldest first. They are valid until it gets another order.
func (p *position) closings() (all []closing) {
	for i := range p.Orders {
		o := &p.Orders[i]
		if o.Opens() {
			continue
		}
		excess := o.Excess
		for _, f := range slices.Backward(slices.SortedFunc(slices.Values(o.Fills), compareFills)) {
			if rest := f.Quantity.Sub(excess); rest.IsPositive() {
				all = append(all, closing{*upTo(&f, rest), o})
			}
			excess = decimal.Max(decimal.Zero, excess.Sub(f.Quantity))
		}
	}
	slices.SortStableFunc(all, func(a, b closing) int { return compareFills(a.Fill, b.Fill) })
	return all
}

// heldAt returns what the position held after its entry and the fills up to a time and trade id.
func (p *position) heldAt(at exchange.Micros, tradeID int64) decimal.Decimal {
	held := p.Held
	for _, c := range p.closings() {
		if compareFills(c.Fill, exchange.Fill{Time: at, TradeID: tradeID}) > 0 {
			held = held.Add(c.Quantity)
		}
	}
	return held
}

// lastExcess returns the latest closing that exceeded what the position held, and by how much. Later additions do not count as held.
func (p *position) lastExcess() (closing, decimal.Decimal) {
	closings := p.closings()
	heldThen, last := p.Held, len(closings)-1 // heldAt for each closing would be too slow for a grid, since every event asks
	for _, c := range slices.Backward(closings) {
		for ; compareFills(closings[last].Fill, c.Fill) > 0; last-- {
			heldThen = heldThen.Add(closings[last].Quantity)
		}
		if held := heldThen.Sub(additionsOf(p).executedAfter(c.Time)); held.IsNegative() {
			return c, decimal.Min(c.Quantity, held.Neg())
		}
	}
	return closing{}, decimal.Zero
}

// divide returns the part of a bill's fill that closes the book's contracts, given how many it holds and how many the user has
// added. The rest changes the latter. The user closes additions first, and the exchange the book's contracts.
func divide(terms strategy.Terms, bill *exchange.Bill, held, added decimal.Decimal) (closed, addedAfter decimal.Decimal) {
	quantity := bill.Fill.Quantity
	switch {
	case terms.Mirror(bill.Fill.Side) == exchange.Buy:
		return decimal.Zero, added.Add(quantity)
	case bill.Manual:
		closed = decimal.Max(decimal.Zero, decimal.Min(held, quantity.Sub(decimal.Max(decimal.Zero, added))))
		return closed, added.Sub(quantity).Add(closed)
	default:
		closed = decimal.Min(held, quantity)
		return closed, decimal.Max(decimal.Zero, added.Sub(quantity).Add(closed))
	}
}

// takeBackExcess reverses, with their fees, the fills that have closed more than a position held. It leaves those to
// settleLateContracts that may have closed another position of the book. If the excess was netted against an opposite position,
// the two have not met at the exchange, so that one gets its contracts back.
func (pl *planner) takeBackExcess(p *position) {
	if !pl.shared {
		return
	}
	last, quantity := p.lastExcess()
	if quantity.IsZero() {
		return
	}
	open, known := pl.ledger.positions.billed(&exchange.Bill{Time: last.Time, Fill: &last.Fill}, pl.now)
	if !known || open != nil && open != p && open.Held.IsPositive() {
		return
	}
	if additionsOf(p).executedAfter(last.Time).IsPositive() { // the position stays open, so Added must stay exact
		pl.ledger.setAdded(p, p.Added.Sub(quantity))
	}
	pl.takeBack(p, last, quantity)
	if other, netted := pl.ledger.positions.nettedWith(last); other != nil {
		pl.takeBack(other, netted, quantity)
	}
	pl.takeBackExcess(p)
}

// takeBack reverses a quantity of a closing.
func (pl *planner) takeBack(p *position, c closing, quantity decimal.Decimal) {
	f := *upTo(&c.Fill, quantity)
	f.Side, f.Commission, f.OrderID = f.Side.Opposite(), f.Commission.Neg(), 0
	pl.ledger.addExcess(p, c.order, f.Quantity)
	pl.executor.force(p, &f)
}

// nettedWith returns the other half of a closing that planner.unwind has booked, with its position, or nil.
func (s *positionSet) nettedWith(c closing) (*position, closing) {
	if c.TradeID != 0 { // a netting has no trade
		return nil, closing{}
	}
	for p := range s.all {
		for _, other := range p.closings() {
			if other.TradeID == 0 && other.Time == c.Time && other.Side != c.Side {
				return p, other
			}
		}
	}
	return nil, closing{}
}

// noteOvertaking records a fill of the user that has come after an entry was sent into a flat symbol, and before its first fill. It
// reports whether the bill is one. The client may know that. Otherwise the symbol was flat when the exchange accepted the entry's
// stop, and the entry was sent by its deadline, or by the time when it got no answer.
func (s *positionSet) noteOvertaking(bill *exchange.Bill) bool {
	for p := range s.all {
		sent := func(o *strategy.Order) bool {
			if !o.Opens() {
				return o.Type.HasStopPrice() && o.Status != "" && o.Time < bill.Time
			}
			return o.ClientID == bill.Unchecked || min(o.SendBy, cmp.Or(p.account.doubted, Never)) < bill.Time
		}
		if bill.Time < p.Since && p.has(sent) {
			_, p.account.overtaken = divide(p.Terms, bill, decimal.Zero, p.account.overtaken)
			return true
		}
	}
	return false
}
