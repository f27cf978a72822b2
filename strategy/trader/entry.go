package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// EntryStop is how a perpetual's entry gets its stop order. A stop that comes with its entry works without a node, so it also
// follows the trailing stop.
type EntryStop uint8

// The ways in which an entry gets its stop.
const (
	NoEntryStop  EntryStop = iota // the stop is placed after the fill, as in backtests and on paper
	StopFirst                     // the entry is sent only after the exchange has accepted its stop; see planner_stopfirst.go
	StopAttached                  // the entry carries its stop; see planner_attached.go
)

// EntryStopOf returns how entries get their stops in an account.
func EntryStopOf(traits exchange.AccountTraits) EntryStop {
	switch {
	case traits.AttachedStops:
		return StopAttached
	case traits.EarlyStops:
		return StopFirst
	default:
		return NoEntryStop
	}
}

// comesWithEntry reports whether an entry and its stop are committed in one step.
func (s EntryStop) comesWithEntry() bool { return s != NoEntryStop }

// entryStage is how far an entry has come; see the diagram in the package documentation.
type entryStage uint8

const (
	entryDone        entryStage = iota // it has ended, or there is none
	entryWaiting                       // it is committed, and waits until the exchange has accepted its stop
	entrySent                          // it is on its way or open, or its stop has fired before its fills are known
	entryUnknown                       // its request has had no answer, and none of its fills is known
	entryUnprotected                   // it has filled, and the exchange has not confirmed the stop that it carries
)

// entryNotes is what a position remembers about its entry beyond the orders. It is not stored.
type entryNotes struct {
	held        bool            // the entry waits for its stop
	firedStop   string          // the client order id of a stop that has had to wait with its fills; see executor.awaitsEntry
	attachedBy  exchange.Micros // when the attached stop is overdue; 0: the entry has not filled
	stopRefusal error           // see position.noteRefusedStop
}

// entry is the latest order that opens or enlarges a perpetual's position, with its stop. It points into the position's orders, which
// move when one is added, and its stage is not updated. So get it from env.entryOf for each use, and never keep it.
type entry struct {
	*entryNotes                 // nil without an order
	order       *strategy.Order // nil: the position has no entry, or is no perpetual's
	stop        *strategy.Order // the stop that it carries, or else the latest one; it can be nil
	attached    bool            // the entry carries that stop
	stage       entryStage
	addsTo      decimal.Decimal // the signed size of the position that it adds to; 0 for the first entry
}

// entryOf returns a position's entry. p may be nil.
func (e *env) entryOf(p *position) entry {
	if p == nil || !e.perpetual {
		return entry{}
	}
	en := entry{entryNotes: &p.entryNotes, order: p.LastEntry()}
	if en.order == nil {
		return entry{}
	}
	if e.entryStop == StopAttached {
		en.stop = p.stopAddedWith(en.order)
		en.attached = en.stop != nil
	}
	if !en.attached {
		en.stop = p.Last(exchange.Sell, strategy.StopLeg)
	}
	if p.Since != 0 {
		en.addsTo = p.Signed(p.Held)
	}
	en.stage = en.stageIn(p)
	return en
}

func (en *entry) stageIn(p *position) entryStage {
	showsFill := p.Since != 0 || en.firedStop != "" // an unknown addition counts as sent; see executor.mayHaveAdded
	stopUnconfirmed := en.attached && en.stop.State != strategy.Open && !isSettled(en.stop)
	switch {
	case en.held:
		return entryWaiting
	case stopUnconfirmed && en.order.ExecutedQuantity.IsPositive():
		return entryUnprotected
	case isUnknown(en.order) && en.stop != nil && !showsFill:
		return entryUnknown
	case en.order.Live():
		return entrySent
	default:
		return entryDone
	}
}

// carries reports whether o is the stop that the entry carries.
func (en entry) carries(o *strategy.Order) bool { return en.attached && en.stop == o }

// waitsFor reports whether o is the stop for which the entry is held back.
func (en entry) waitsFor(o *strategy.Order) bool { return en.stage == entryWaiting && en.stop == o }

// expectsStop reports whether the stop that the entry carries is neither confirmed nor overdue.
func (en entry) expectsStop(now exchange.Micros) bool {
	if !en.attached || !inFlight(en.stop) {
		return false
	}
	return en.attachedBy == 0 || now < en.attachedBy
}

// inDoubt reports whether the entry's outcome is unknown, and its stop can still trigger.
func (en entry) inDoubt() bool {
	return en.stage == entryUnknown && en.stop.Live() && !en.stop.Canceling
}

// lastFlat returns when the symbol last had no position: at the entry's first stop, or at the entry if the stop is a later one.
func (en entry) lastFlat() exchange.Micros { return min(en.stop.Time, en.order.Time) }

// terms returns the terms with which the entry is sent. The price may move as far as the budget has slack.
func (en entry) terms() *exchange.Entry {
	o := en.order
	price := o.Spend.Mul(decimal.NewFromInt(int64(o.Leverage))).DivRound(o.OriginalQuantity, 2*exchange.UnitPlaces)
	slack := price.Mul(strategy.BudgetSlack)
	terms := &exchange.Entry{Quantity: o.OriginalQuantity, Leverage: o.Leverage, MaxPrice: price.Add(slack), Held: en.addsTo}
	if o.Short {
		terms.MinPrice = price.Sub(slack)
	}
	return terms
}
