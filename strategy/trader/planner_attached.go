package trader

import (
	"errors"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// With StopAttached, an entry and its stop are committed in one step, as in planner_stopfirst.go, and sent in one request.
// The exchange creates the stop after the fill, which can fail.
//
//	the entry                    its stop
//	is unknown or open           waits, and is never given up first
//	is given up                  is given up, but not cancelled
//	ends without a fill          is void
//	has filled                   is queried, and then moved like any other
//	has filled, without a stop   is followed by a separate one; if that is refused, the position is closed

const (
	// attachTimeout is how long a position waits for its attached stop before it gets a separate one.
	attachTimeout = 2 * exchange.Second
	// refusedStopPause is the shortest pause after a position was closed for lack of a stop. Each further attempt costs fees.
	refusedStopPause = exchange.Hour
)

func (e *env) isAttached(p *position, o *strategy.Order) bool {
	return e.entryStop == StopAttached && e.entryOf(p).carries(o)
}

// companion returns the order that is sent in the same request as o: an entry's stop, or the other order of an OCO. It can be nil.
func (e *env) companion(p *position, o *strategy.Order) *strategy.Order {
	if e.entryStop != StopAttached {
		return p.order(o.Pair)
	}
	if en := e.entryOf(p); en.attached && o == en.order {
		return en.stop
	}
	return nil
}

// endAttachedStop is called when an order has ended. If that is an entry without a fill, its stop ends too.
func (x *executor) endAttachedStop(p *position, ended *strategy.Order) {
	if x.entryStop != StopAttached {
		return
	}
	switch en := x.entryOf(p); {
	case !en.attached, ended != en.order, !inFlight(en.stop), ended.ExecutedQuantity.IsPositive():
	case ended.State == strategy.Missing:
		x.transition(en.stop, strategy.Missing)
	default:
		x.transition(en.stop, strategy.Void)
	}
}

// mayBeAttached reports whether o is a stop that the exchange may yet create for its entry.
func (e *env) mayBeAttached(p *position, o *strategy.Order) bool {
	en := e.entryOf(p)
	waits := en.carries(o) && inFlight(o)
	return waits && (en.order.Live() || en.expectsStop(e.now))
}

// revealsEntry reports whether an update shows the open stop of an entry that was given up, and is not booked yet.
func (e *env) revealsEntry(p *position, o *strategy.Order, u *exchange.OrderUpdate) bool {
	en := e.entryOf(p)
	appears := en.carries(o) && o.State == strategy.Missing && !u.Status.Done()
	return appears && CanFill(en.order, e.now)
}

// queryRevealedEntry asks for the entry in place of its stop, which would be cancelled as a late order. Reconcile lists it again.
func (x *executor) queryRevealedEntry(p *position) {
	en := x.entryOf(p)
	if !en.order.Live() {
		x.calls.request(Query, en.order.ClientID, x.now)
	}
	x.calls.end(en.stop.ClientID)
}

// noteFailedStop takes the id of an entry for which the exchange could not create the stop.
func (b *Book) noteFailedStop(entryID string) {
	p, _ := b.ledger.positions.find(entryID)
	if en := b.entryOf(p); en.attached && inFlight(en.stop) {
		b.executor.void(p, en.stop)
		b.orderEnded(p, en.stop)
		b.finish(b.now)
	}
}

// followAttachedStop queries the stop of an entry that has filled, and makes it unknown once it is overdue.
func (b *Book) followAttachedStop(p *position) {
	switch en := b.entryOf(p); {
	case en.stage != entryUnprotected:
	case en.attachedBy == 0:
		en.attachedBy = b.now + attachTimeout
		b.executor.calls.request(Query, en.stop.ClientID, b.now)
	case b.now >= en.attachedBy && en.stop.State == strategy.Pending:
		b.executor.unanswered(p, en.stop)
		b.replan()
	}
}

// attachmentDue returns when an attached stop becomes overdue, or Never.
func (pl *planner) attachmentDue() exchange.Micros {
	if pl.entryStop != StopAttached {
		return Never
	}
	if en := pl.entryOf(pl.ledger.positions.ofLot(0)); en.expectsStop(pl.now) && en.attachedBy != 0 {
		return en.attachedBy
	}
	return Never
}

// noteRefusedStop is called when a stop order has failed. It marks a position that the exchange's refusal leaves without one.
func (p *position) noteRefusedStop(err error, symbol *exchange.Symbol) {
	refused := errors.Is(err, exchange.ErrOrderRejected) || errors.Is(err, exchange.ErrNoPosition)
	if refused && !additionsOf(p).haveRestingStop(symbol) {
		p.entryNotes.stopRefusal = err
	}
}

// closeWithoutStop closes a position that noteRefusedStop has marked.
func (pl *planner) closeWithoutStop() {
	p := pl.ledger.positions.ofLot(0)
	if p == nil || p.entryNotes.stopRefusal == nil || !p.holding() {
		return
	}
	pl.beginExit(p, strategy.ExitExchange)
	reason := p.entryNotes.stopRefusal.Error()
	p.ExitDecision = strategy.Decision{Time: pl.now, Price: pl.price, Action: strategy.StopRefused, Note: reason}.Bounded()
	pl.exit(p)
}
