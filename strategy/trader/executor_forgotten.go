package trader

import "hedgehog/strategy"

// An exchange ends a perpetual's closing orders that exceed the position, and later forgets ended orders without fills. After an outage,
// only the position shows what has become of them.

// hasEndedUnfilled reports whether o, which the query of the call c has not found, need not be waited for: it is not open, and the
// position lacks no fill. If that depends on the account's position, it requests the position.
func (x *executor) hasEndedUnfilled(p *position, o *strategy.Order, c *call) bool {
	hasVanished := o.State == strategy.Open && o.ExecutedQuantity.IsZero() && c.notOpen != 0
	isSettled := p.Perpetual() && p.Since != 0 && !p.buying()
	if !hasVanished || !isSettled {
		return false
	}
	isOld := x.now >= o.SendBy+missingFor
	if p.Held.IsZero() {
		return isOld || isLimitSale(o) && c.denials > 0 // a younger stop would block entries; see checkStopsLeft
	}
	isReadable := x.shared && x.ledger.positions.ofLot(0) == p
	if !isOld || !isReadable { // a new order may be open, and not listed yet
		return false
	}
	a := &p.account
	held, added := p.withStreamed()
	agrees := a.asked >= c.notOpen && a.size.Equal(held.Add(added))
	a.wanted = a.wanted || !agrees
	return agrees
}

// giveUpForgotten ends an order for which hasEndedUnfilled holds. The exchange may only be slow to list a new one, which would then
// reduce the next position. So the next entry waits as long as for an order without an answer.
func (x *executor) giveUpForgotten(p *position, o *strategy.Order) {
	x.end(p, o, strategy.Missing)
	entry := Operation{p.Lot, Buying}
	if until := o.GiveUpTime(); until > max(x.now, x.backoff.failures[entry].until) {
		x.backoff.delay(entry, until)
	}
}
