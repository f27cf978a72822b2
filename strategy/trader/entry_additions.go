package trader

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// An addition is an entry that enlarges a perpetual's open position. At an exchange it is sent like the first entry, with a stop for its
// own contracts. Afterwards, wantedReduceOnly replaces both stops by one. This file says what additions mean for a position's orders
// and stops, and changes nothing. planner_additions.go decides when one is placed.

// additions answers the questions about the additions of a position. A spot position has none.
type additions struct{ p *position }

func additionsOf(p *position) additions { return additions{p} }

// include reports whether o is an entry of a perpetual's position that another one has opened.
func (a additions) include(o *strategy.Order) bool {
	if !o.Perpetual() || !o.Opens() || o.Leg == strategy.ForcedLeg {
		return false
	}
	return a.p.has(func(k *strategy.Order) bool { return k.Opens() && k.Leg < o.Leg && k.ExecutedQuantity.IsPositive() })
}

// exist reports whether the position has an addition in any state.
func (a additions) exist() bool { return a.p.has(a.include) }

// inProgress reports whether the position has a live addition. The position may be nil.
func (a additions) inProgress() bool {
	return a.p != nil && a.p.has(func(o *strategy.Order) bool { return o.Live() && a.include(o) })
}

// haveUsed reports whether an entry of a leg has executed anything. The position may be nil.
func (a additions) haveUsed(leg int) bool {
	if a.p == nil {
		return false
	}
	quantity, _ := a.p.executed(exchange.Buy, leg, nil)
	return quantity.IsPositive()
}

// lastFilled returns the latest completed addition with a fill, or nil.
func (a additions) lastFilled() (last *strategy.Order) {
	for i := range a.p.Orders {
		if o := &a.p.Orders[i]; !o.Live() && o.ExecutedQuantity.IsPositive() && a.include(o) {
			last = o
		}
	}
	return last
}

// executedAfter returns the contracts of the completed additions that the exchange accepted after a time.
func (a additions) executedAfter(at exchange.Micros) (quantity decimal.Decimal) {
	for i := range a.p.Orders {
		o := &a.p.Orders[i]
		if o.Time > at && !o.Live() && a.include(o) {
			quantity = quantity.Add(o.ExecutedQuantity)
		}
	}
	return quantity
}

// arePossible reports whether the position holds contracts that nothing has begun to close. The user may have closed some and opened
// as many, which the size at the exchange does not show.
func (a additions) arePossible() bool {
	return a.p.holding() && !a.p.closing() && a.p.ownHeld().Equal(a.p.Held)
}

// isOutdated reports whether o is an addition to a position that has begun to close since o was planned.
func (a additions) isOutdated(o *strategy.Order) bool { return a.include(o) && !a.arePossible() }

// partialFillError returns the error for an entry that has ended with a part of its contracts.
func (a additions) partialFillError(o *strategy.Order) error {
	if a.include(o) {
		return fmt.Errorf("the order has added only %s instead of %s to the position", o.ExecutedQuantity, o.OriginalQuantity)
	}
	return fmt.Errorf("the entry has opened a position of only %s instead of %s", o.ExecutedQuantity, o.OriginalQuantity)
}

// An entry and the stop that is committed with it have the same attempt in their ids. Nothing else that is stored pairs them.

// lowestAttempt returns the lowest attempt for the next order of a leg. An addition gets one that no stop has had, and its stop the same.
func (a additions) lowestAttempt(side exchange.Side, leg int) int {
	stop, entry := a.p.Last(exchange.Sell, strategy.StopLeg), a.p.LastEntry()
	switch {
	case side == exchange.Buy && leg != strategy.ForcedLeg && stop != nil:
		return stop.Attempt + 1
	case leg == strategy.StopLeg && entry != nil:
		return entry.Attempt
	default:
		return 0
	}
}

// arePaired reports whether a stop has the attempt of an entry; see additions.lowestAttempt.
func arePaired(entry, stop *strategy.Order) bool { return stop.Attempt == entry.Attempt }

// stopAddedWith returns the stop that is paired with an entry and has its deadline, or nil.
func (p *position) stopAddedWith(entry *strategy.Order) *strategy.Order {
	for i := range p.Orders {
		o := &p.Orders[i]
		addedTogether := arePaired(entry, o) && o.SendBy == entry.SendBy
		if addedTogether && o.Type.HasStopPrice() {
			return o
		}
	}
	return nil
}

// keepStops reports whether the position's stops stay as they are, because an addition is on its way, or may still arrive.
func (a additions) keepStops(symbol *exchange.Symbol) bool {
	if !a.inProgress() {
		return false
	}
	return a.p.LastEntry().State == strategy.Pending || a.p.Covered(symbol, a.p.HeldPrice())
}

// needOlderStops reports whether the latest stop, which has a quantity, is only for an addition. The older ones then stay until a
// newer one covers all that is held.
func (a additions) needOlderStops(quantity, held decimal.Decimal) bool {
	return quantity.LessThan(held) && a.exist() || a.inProgress()
}

// allowStop reports whether the exchange may get another stop beside some that it has. An addition allows one more than maxStops.
func (a additions) allowStop(present int) bool {
	return present < maxStops || present == maxStops && a.exist()
}

// haveRestingStop reports whether the exchange has a stop for the position. After an addition, an open one may be only for a part.
func (a additions) haveRestingStop(symbol *exchange.Symbol) bool {
	if a.exist() {
		return a.p.Covered(symbol, a.p.HeldPrice())
	}
	return a.p.has(func(o *strategy.Order) bool { return o.State == strategy.Open && o.Type.HasStopPrice() })
}

// lackOpenStop reports whether a position that has an addition, and so can hold the whole budget, has no open stop.
func (a additions) lackOpenStop() bool {
	isOpenStop := func(o *strategy.Order) bool { return isLiveStop(o) && o.State == strategy.Open }
	return a.exist() && !a.p.has(isOpenStop)
}

// closableBy returns how many contracts an order can have closed without one that is not booked yet.
func (a additions) closableBy(o *strategy.Order) decimal.Decimal {
	if !a.inProgress() {
		return a.p.Bought
	}
	booked, _ := o.Booked()
	return a.p.Held.Add(booked)
}
