package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Revoke cancels the buy orders that the cluster's rules no longer allow. It returns the ids of those that were not being cancelled yet.
func (b Live) Revoke(now exchange.Micros, refusals map[string]*strategy.Refusal) (canceled []string) {
	b.now = now
	for _, p := range b.ledger.positions.open {
		canceled = append(canceled, b.executor.revoke(p, refusals)...)
	}
	b.finish(now)
	return canceled
}

// Reachable reports that a request has just reached the exchange in time. Whatever waits after a transient failure is tried again.
func (b Live) Reachable(now exchange.Micros) {
	x := b.executor
	resumed := x.backoff.resume(now)
	resumed = x.balance.resume(now) || resumed
	for i := range x.calls.list {
		resumed = x.calls.list[i].resume(now) || resumed
	}
	if resumed {
		b.TimerFired(now)
	}
}

// Reconcile takes the exchange's open orders of the symbol at the time asOf. Call it after the start, after each interruption
// of the order stream, and regularly. It returns ErrSuperseded if the book must stop trading.
func (b Live) Reconcile(now, asOf exchange.Micros, open []exchange.Order) error {
	b.now = now
	listed, prefix := make(map[string]bool, len(open)), b.executor.prefix
	b.executor.countOthers(asOf, open) // before the updates, which place stops
	for i := range open {
		id, err := ParseOrderID(open[i].ClientID)
		if err == nil && SameBook(id.Prefix, prefix) && id.Generation() > generationOf(prefix) {
			return ErrSuperseded
		}
		listed[open[i].ClientID] = true
		b.Update(now, &exchange.OrderUpdate{Order: open[i]})
		if b.executor.calls.asksFills(open[i].ClientID) { // no update will bring them
			b.executor.calls.request(Fills, open[i].ClientID, now)
		}
	}
	b.executor.moves.forget(asOf)
	b.executor.queryUnlisted(listed, asOf)
	b.finish(now)
	return nil
}

// AwaitsOrders reports whether the book is finding out what became of an order. Unknown orders and repeated cancellations do not count.
func (b Live) AwaitsOrders() bool {
	return slices.ContainsFunc(b.executor.calls.list, func(c call) bool {
		_, o := b.ledger.positions.find(c.clientID)
		expected := o != nil && o.Live() && !isUnknown(o)
		return expected && (c.kind != Cancel || c.delay == firstCallDelay)
	})
}

// RemovesStop reports whether cancelling an order would remove a spot stop order, whose successor can only be placed afterwards.
func (b Live) RemovesStop(clientID string) bool {
	_, o := b.ledger.positions.find(clientID)
	return !b.perpetual && o != nil && carriesStop(o)
}
