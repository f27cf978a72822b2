package trader

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// shortage is the quantity that a position holds but cannot sell. Coins can be locked by other orders, sold manually, withdrawn
// or spent on fees. After a sale that the balance did not cover, the book reads the balance and sells the free coins.
type shortage struct {
	refused   bool            // the balance did not cover a sell order
	quantity  decimal.Decimal // not free in the latest balance read
	missing   decimal.Decimal // the part of quantity that was not on the account at all
	confirmed decimal.Decimal // missing in two consecutive reads

	unreported *Blocker // the first refusal since that read; see executor.awaitsBalance
}

// markShortage records that the balance did not cover a sale, and reports whether that is new.
func (l *ledger) markShortage(p *position) (first bool) {
	first, p.shortage.refused = !p.shortage.refused, true
	return first
}

// deferRefusal keeps the first refusal of a sale for applyBalance, and returns its time.
func (l *ledger) deferRefusal(p *position, op Operation, err error) exchange.Micros {
	if p.shortage.unreported == nil {
		p.shortage.unreported = &Blocker{Operation: op, Err: err, Since: l.now}
	}
	return p.shortage.unreported.Since
}

// applyBalance divides the free and the missing coins among the positions with a shortage. It reports whether another read is needed,
// and returns the unreported refusals that neither fees nor dust explain.
func (l *ledger) applyBalance(free, missing decimal.Decimal) (again bool, unexplained []*Blocker) {
	for _, p := range l.positions.open {
		if !p.shortage.refused {
			continue
		}
		wanted := p.Held.Sub(p.onOrder(nil)).Add(l.state.Remainder)
		s := shortage{refused: true, quantity: decimal.Max(decimal.Zero, wanted.Sub(free))}
		s.missing = decimal.Min(s.quantity, decimal.Max(decimal.Zero, missing))
		s.confirmed = decimal.Min(s.missing, p.shortage.missing)
		if s.quantity.IsZero() {
			s = shortage{}
		}
		free, missing = free.Sub(wanted.Sub(s.quantity)), missing.Sub(s.missing)
		explained := s.missing.GreaterThan(p.shortage.missing) && !l.sellable(s.quantity.Sub(l.outflow.Fees))
		if p.shortage.unreported != nil && !explained {
			unexplained = append(unexplained, p.shortage.unreported)
		}
		p.shortage = s
		again = again || !s.confirmed.Equal(s.quantity)
	}
	return again, unexplained
}

// writeOff takes the confirmed shortage out of a position. Unless fees explain it all, the book must stop buying.
func (l *ledger) writeOff(p *position) {
	quantity := p.shortage.confirmed
	if quantity.Sign() <= 0 || l.price.IsZero() {
		return
	}
	missing := l.takeOut(p, quantity)
	p.shortage = shortage{refused: true, quantity: p.shortage.quantity.Sub(quantity), missing: p.shortage.missing.Sub(quantity)}
	if p.shortage.quantity.IsZero() {
		p.shortage = shortage{}
	}
	if !missing.Equal(quantity) || l.sellable(missing.Sub(l.outflow.Fees)) { // neither fees nor dust
		l.noteLeft(p)
	}
}

// holder is an open position of this book or of another one with the same base asset.
type holder struct {
	*position
	foreign bool
}

// holders returns the positions in the order in which sales elsewhere take their coins: released ones, and then the newest. All books
// come to the same order, so no sale is booked twice.
func (l *ledger) holders() (all []holder) {
	for _, p := range l.positions.open {
		all = append(all, holder{p, false})
	}
	for _, p := range l.outflow.Others {
		all = append(all, holder{&position{Position: *p}, true})
	}
	slices.SortFunc(all, func(a, b holder) int {
		return cmp.Or(cmp.Compare(b.rank(), a.rank()), cmp.Compare(a.Book, b.Book), cmp.Compare(b.Number, a.Number))
	})
	return all
}

// lacking returns how much of the holders' coins is gone. underStops reports whether that can include those of stop orders, which lock
// no coins at some exchanges. A stop that has just sold looks the same, so they count only after the check has found coins lacking.
func (l *ledger) lacking(holders []holder) (quantity decimal.Decimal, underStops bool) {
	if l.coinsDiffer {
		return l.outflow.Missing, l.outflow.UnlockedStops
	}
	for _, h := range holders {
		quantity = quantity.Add(h.unlocked())
	}
	return decimal.Min(l.outflow.Missing, quantity.Sub(l.outflow.Free)), false
}

// soldBefore returns how much of a holder's coins the account can have sold elsewhere before a time. Only the sell orders that were
// there during that sale prove that their coins have stayed.
func (l *ledger) soldBefore(h holder, end exchange.Micros) (sold decimal.Decimal) {
	first := Never
	for _, f := range l.outflow.Sales {
		if h.Symbol == l.market.Symbol.Name && h.Since <= f.Time && f.Time < end {
			first, sold = min(first, f.Time), sold.Add(f.Quantity)
		}
	}
	exposed := h.Held
	for i := range h.Orders {
		if o := &h.Orders[i]; isLiveSale(o) && o.Time != 0 && o.Time < first {
			exposed = exposed.Sub(h.reserved(i))
		}
	}
	return decimal.Max(decimal.Zero, decimal.Min(sold, exposed))
}

// soldByOlder returns the missing coins that other books have yet to write off, since they were sold before this book had any.
func (l *ledger) soldByOlder(holders []holder) (sold decimal.Decimal) {
	first := Never
	for _, h := range holders {
		if !h.foreign && h.Held.Sign() > 0 {
			first = min(first, h.Since)
		}
	}
	for _, h := range holders {
		if h.foreign {
			sold = sold.Add(l.soldBefore(h, first))
		}
	}
	return decimal.Min(sold, decimal.Max(decimal.Zero, l.outflow.Missing))
}

// lastOpened returns when the newest of the holders got its first coins.
func lastOpened(holders []holder) (last exchange.Micros) {
	for _, h := range holders {
		last = max(last, h.Since)
	}
	return last
}

func (h holder) rank() exchange.Micros {
	if h.Released {
		return Never
	}
	return h.Since
}

// unlocked returns what the position holds outside of its sell orders.
func (p *position) unlocked() decimal.Decimal {
	return decimal.Max(decimal.Zero, p.Held.Sub(p.onOrder(nil)))
}

// underStops returns what the position's open stop orders would sell.
func (p *position) underStops() (quantity decimal.Decimal) {
	for i := range p.Orders {
		if o := &p.Orders[i]; isLiveStop(o) && o.State == strategy.Open {
			quantity = quantity.Add(o.Unsold())
		}
	}
	return decimal.Min(quantity, p.Held.Sub(p.unlocked()))
}

// leaveSales leaves another book's position its part of the account's sales, and returns their quantity.
func (l *ledger) leaveSales(p *position, most decimal.Decimal) decimal.Decimal {
	if p.Symbol != l.market.Symbol.Name {
		return decimal.Zero
	}
	if p.Released {
		most = p.Held
	}
	return l.takeSales(p, most, func(*position, *exchange.Fill) {})
}

// writeOffSold takes up to a quantity out of a position that the account has sold elsewhere. Unlike writeOff, it waits for no
// order to be refused, since those sales are evidence. It reports whether there were any.
func (l *ledger) writeOffSold(p *position, most decimal.Decimal) bool {
	if l.takeSales(p, most, l.withdraw).IsZero() {
		return false
	}
	l.noteLeft(p)
	return true
}

// writeOffAll writes off all of a position's coins, even if the account still holds them.
func (l *ledger) writeOffAll(p *position) {
	l.takeOut(p, p.Held)
	p.shortage = shortage{}
	l.noteLeft(p)
}

// takeOut takes a quantity out of a position. What the account has sold elsewhere counts at the prices of those sales. It
// returns the rest, which counts at its cost.
func (l *ledger) takeOut(p *position, quantity decimal.Decimal) (missing decimal.Decimal) {
	if missing = quantity.Sub(l.takeSales(p, quantity, l.withdraw)); missing.Sign() > 0 {
		l.withdrawMissing(p, missing, p.Invested().DivRound(p.Held, 2*exchange.UnitPlaces))
	}
	return missing
}

// noteLeft stops the book after coins of a position have left it, and gives the position its exit if these were all.
func (l *ledger) noteLeft(p *position) {
	l.requestStop()
	if !p.Exit.Ordered() && !l.sellable(p.Held) {
		l.setExit(p, strategy.ExitElsewhere, nil)
	}
}

// takeSales passes up to a quantity from the account's latest sales since the position was opened to book, and returns how much
// that was. No other position gets the same sales.
func (l *ledger) takeSales(p *position, most decimal.Decimal, book func(*position, *exchange.Fill)) (booked decimal.Decimal) {
	for i, sale := range slices.Backward(l.outflow.Sales) {
		part := decimal.Min(sale.Quantity, most.Sub(booked))
		if sale.Time < p.Since || part.Sign() <= 0 {
			continue
		}
		f, rest := sale, &l.outflow.Sales[i]
		f.Quantity, f.Commission = part, sale.Commission.Mul(part).DivRound(sale.Quantity, exchange.UnitPlaces)
		rest.Quantity, rest.Commission = sale.Quantity.Sub(part), sale.Commission.Sub(f.Commission)
		book(p, &f)
		booked = booked.Add(part)
	}
	return booked
}

// requestStop sets BookState.MustStop.
func (l *ledger) requestStop() {
	if l.settings.Reason == "" && l.exitsApply() { // a reason would turn the exits on
		l.state.MustStop = true
	}
}

// withdrawMissing books a quantity that has left the account without a known sale. The account has received nothing for it.
func (l *ledger) withdrawMissing(p *position, quantity, price decimal.Decimal) {
	t := &l.state.Totals
	t.Missing, t.MissingValue = t.Missing.Add(quantity), t.MissingValue.Add(quantity.Mul(price))
	t.Returned = t.Returned.Add(p.EarlierProfit(quantity))
	l.withdraw(p, &exchange.Fill{Side: exchange.Sell, Price: price, Quantity: quantity, Time: l.now})
}

func (l *ledger) withdraw(p *position, f *exchange.Fill) {
	l.apply(p, f)
	p.Withdrawn = p.Withdrawn.Add(f.Quantity)
	l.save(p)
}

// noteStopped ends BookState.MustStop once the settings have a reason.
func (l *ledger) noteStopped() {
	if l.state.MustStop && l.settings.Reason != "" {
		l.state.MustStop, l.changed = false, true
	}
}
