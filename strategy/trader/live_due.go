package trader

import (
	"fmt"

	"hedgehog/strategy"
)

// CheckDueSales returns the number of positions that have an exit or another market sale to carry out. It returns an error if such a sale
// is neither under way nor has a timer, so that only chance would lead to its next attempt. Tests call it after each event.
func (b Live) CheckDueSales() (due int, _ error) {
	for _, p := range b.ledger.positions.open {
		if !p.closing() || !p.Held.IsPositive() || !b.HasPrice() {
			continue
		}
		due++
		if !b.planner.hasSaleTimer(p) && !b.isUnderWay(p) {
			return due, fmt.Errorf("position %d must sell, but no request is under way and no timer is set: it holds %s, exit %q, blockers %q",
				p.Number, p.Held, p.Exit, b.Blockers())
		}
	}
	return due, nil
}

// isUnderWay reports whether the log or the exchange still has to answer something that a position's sale waits for.
func (b Live) isUnderWay(p *position) bool {
	x := b.executor
	lacksCoins := p.Released || p.shortage.quantity.IsPositive()
	if !x.allCommitted() || lacksCoins && x.balance.needed {
		return true
	}
	return p.has(func(o *strategy.Order) bool {
		isAsked := inFlight(o) || x.calls.of(o.ClientID) != nil
		// The exchange ends these by itself. If the report is lost, Reconcile asks for it.
		isEnding := isMarketSale(o) || o.Status.Done() || o.Pair != "" && !p.order(o.Pair).Live()
		return o.Live() && (isAsked || isEnding)
	})
}
