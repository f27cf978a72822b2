package trader

import "hedgehog/strategy"

// An exchange ends a perpetual's closing orders that find no position, and later forgets those without fills. After an outage, only
// the position shows what has become of them.

// hasEndedUnfilled reports whether o, which the query of the call c has not found, need not be waited for: other fills have closed its
// whole position, and a cancellation has not found it either.
func (x *executor) hasEndedUnfilled(p *position, o *strategy.Order, c *call) bool {
	isClosed := p.Perpetual() && p.Since != 0 && p.Held.IsZero() && !p.buying()
	hasVanished := o.State == strategy.Open && o.ExecutedQuantity.IsZero() && c.denials > 0
	if !isClosed || !hasVanished {
		return false
	}
	isOldStop := isStandby(o) && x.now >= o.SendBy+missingFor // a younger one would block entries; see checkStopsLeft
	return isLimitSale(o) || isOldStop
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
