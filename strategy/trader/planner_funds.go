package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// When money is short, the buy orders that are nearest to the price get it. Orders are sent together, so chance decides which of them the
// exchange refuses. That one then claims the money of the farthest, which shrink or stay away.

// awaitsMoney reports whether a limit purchase must wait, for a nearer one or for the money of a farther one.
func (pl *planner) awaitsMoney(p *position, t *strategy.TargetOrder) bool {
	x := pl.executor
	isShort := x.funds.short || len(x.funds.claims) > 0
	if !isShort || t.Side != exchange.Buy || t.Price.IsZero() {
		return false
	}
	price := pl.limitPrice(t)
	if slices.ContainsFunc(x.funds.claims, price.LessThan) {
		return true
	}
	_, spent := p.executed(t.Side, t.Leg, nil)
	if x.affords(t.Spend.Sub(spent)) {
		return false
	}
	freesMoney := func(o *strategy.Order) bool { return o.Opens() && o.Canceling && isActive(o) }
	return slices.ContainsFunc(pl.ledger.positions.open, func(k *position) bool { return k.has(freesMoney) }) || x.claim(price)
}

// dropClaims ends the claims of the purchases that have got their money, or that the targets no longer have.
func (pl *planner) dropClaims(targets []strategy.TargetOrder) {
	funds := &pl.executor.funds
	funds.claims = slices.DeleteFunc(funds.claims, func(price decimal.Decimal) bool {
		return !slices.ContainsFunc(targets, func(t strategy.TargetOrder) bool {
			return buys(t) && pl.limitPrice(&t).Equal(price) && pl.needsMoney(&t)
		})
	})
}

// needsMoney reports whether a limit purchase has no order yet, or a smaller one that the money cannot complete.
func (pl *planner) needsMoney(t *strategy.TargetOrder) bool {
	p := pl.ledger.positions.ofLot(t.Lot)
	if p == nil {
		return true
	}
	if bought, _ := p.executed(t.Side, t.Leg, nil); bought.IsPositive() || p.Reduced() {
		return false
	}
	o := p.Last(t.Side, t.Leg)
	return !isUntouched(o) || !pl.executor.affords(t.Spend.Sub(o.Unspent()))
}
