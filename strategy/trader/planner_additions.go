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
	if p.hasAdded(t.Leg) || !p.holding() || p.closing() {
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

// isTriggered reports whether a trade has just passed the price of an addition. In a backtest on candles, that price is no invented one.
func (pl *planner) isTriggered(p *position) bool { return pl.atTrade && p.Since != 0 }

// fitAddition returns the part of an addition's margin that the budget has left after fees, funding and slippage.
func (pl *planner) fitAddition(margin decimal.Decimal) decimal.Decimal {
	left := pl.ledger.budget().Sub(pl.ledger.usedBudget())
	return decimal.Min(margin, decimal.Max(left, decimal.Zero))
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
