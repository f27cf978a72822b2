package trader

import (
	"errors"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// An addition is an entry that enlarges a perpetual's open position. At an exchange it is sent like the first entry, with a stop for its
// own contracts. Afterwards, wantedReduceOnly replaces both stops by one.

var errLowerLeverage = errors.New("the position has a higher leverage than the strategy's setting, so nothing is added to it")

// mayAddContracts reports whether a perpetual's open position may grow now. Each leg adds once, and only to a position that a single
// stop order covers, which the price has not reached.
func (pl *planner) mayAddContracts(p *position, t *strategy.TargetOrder) bool {
	if p.hasAdded(t.Leg) || !p.isIntact() {
		return false
	}
	if p.Leverage > pl.settings.EntryLeverage() {
		pl.executor.fail(Operation{p.Lot, Buying}, errLowerLeverage)
		return false
	}
	isReached := func(o *strategy.Order) bool { return isLiveStop(o) && p.Stopped(pl.price, o.StopPrice) }
	hasOneStop := p.stops() == 1 && p.Covered(&pl.market.Symbol, pl.price)
	if !hasOneStop || p.has(isReached) || p.buying() {
		pl.waiting = true
		return false
	}
	return true
}

// isIntact reports whether the position holds contracts that nothing has begun to close. The user may have closed some and opened
// as many, which the size at the exchange does not show.
func (p *position) isIntact() bool {
	return p.holding() && !p.closing() && p.ownHeld().Equal(p.Held)
}

// isTriggered reports whether a trade has just passed the price of an addition. In a backtest on candles, that price is no invented one.
func (pl *planner) isTriggered(p *position) bool { return pl.atTrade && p.Since != 0 }

// fitAddition returns the part of an addition's margin that the budget has left after fees, funding and slippage.
func (pl *planner) fitAddition(margin decimal.Decimal, isRepeated bool) decimal.Decimal {
	left := pl.ledger.budget().Sub(pl.ledger.usedBudget())
	if isRepeated { // in a rise, executor.entryTerms would refuse each attempt that uses up the budget
		left = left.Div(strategy.BudgetSlack.Add(decimal.New(1, 0)))
	}
	return decimal.Min(margin, decimal.Max(left, decimal.Zero))
}

// entryTerms is entry.terms. An addition has no slack beyond the budget, so it is refused at a price that would need more margin.
func (x *executor) entryTerms(en entry) *exchange.Entry {
	terms := en.terms()
	if !terms.Held.IsZero() {
		left := x.ledger.budget().Sub(x.ledger.positions.ofLot(0).Margin())
		highest := left.Mul(decimal.NewFromInt(int64(terms.Leverage))).Div(terms.Quantity)
		terms.MaxPrice = decimal.Min(terms.MaxPrice, decimal.Max(highest, x.market.Symbol.Filters.TickSize)) // 0 would be no limit
	}
	return terms
}

// hasAdded reports whether an entry of a leg has executed anything.
func (p *position) hasAdded(leg int) bool {
	quantity, _ := p.executed(exchange.Buy, leg, nil)
	return quantity.IsPositive()
}

// isAddition reports whether o is an entry of a perpetual's position that another one has opened.
func (p *position) isAddition(o *strategy.Order) bool {
	if !o.Perpetual() || !o.Opens() || o.Leg == strategy.ForcedLeg {
		return false
	}
	return p.has(func(k *strategy.Order) bool { return k.Opens() && k.Leg < o.Leg && k.ExecutedQuantity.IsPositive() })
}

// hasAddition reports whether the position has an addition in any state.
func (p *position) hasAddition() bool { return p.has(p.isAddition) }

// adding reports whether the position has a live addition.
func (p *position) adding() bool {
	return p.has(func(o *strategy.Order) bool { return o.Live() && p.isAddition(o) })
}

// sharedAttempt returns the lowest attempt for the next order of a leg. An addition and its stop have the same one, by which
// position.stopAddedWith finds that stop among the position's others.
func (p *position) sharedAttempt(side exchange.Side, leg int) int {
	stop, entry := p.Last(exchange.Sell, strategy.StopLeg), p.LastEntry()
	switch {
	case side == exchange.Buy && leg != strategy.ForcedLeg && stop != nil:
		return stop.Attempt + 1
	case leg == strategy.StopLeg && entry != nil:
		return entry.Attempt
	default:
		return 0
	}
}

// additionKeepsStops reports whether the position's stops stay as they are, because an addition is on its way, or may still arrive.
func (p *position) additionKeepsStops(symbol *exchange.Symbol) bool {
	if !p.adding() {
		return false
	}
	return p.LastEntry().State == strategy.Pending || p.Covered(symbol, p.HeldPrice())
}

// cancelSpareStop is called when an order has ended. If that is an addition without a fill, its stop is cancelled, unless the position's
// other one has ended or is about to trigger.
func (pl *planner) cancelSpareStop(p *position, ended *strategy.Order) {
	en := pl.entryOf(p)
	if ended != en.order || !p.isAddition(ended) || ended.ExecutedQuantity.IsPositive() || en.stop == nil {
		return
	}
	stays := func(o *strategy.Order) bool { return isUntouched(o) && isStandby(o) && p.Better(pl.price, o.StopPrice) }
	hasOther := p.has(func(o *strategy.Order) bool { return o != en.stop && stays(o) })
	if hasOther && en.stop.Attempt == ended.Attempt {
		pl.executor.cancel(en.stop)
	}
}

// mayHaveAdded reports whether the account may hold the contracts of an addition that the exchange denies.
func (x *executor) mayHaveAdded(p *position, addition *strategy.Order) bool {
	if !x.shared || x.ledger.positions.ofLot(0) != p { // the account is read only for the open position
		return false
	}
	a := &p.account
	if !a.isReadToGiveUp(addition, x.now) {
		a.wanted = true
		return true
	}
	held, added := p.withStreamed()
	return a.size.GreaterThan(held.Add(added))
}
