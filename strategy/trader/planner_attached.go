package trader

import (
	"errors"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// With LiveConfig.AttachedStops, an entry and its stop are committed in one step, as in planner_stopfirst.go, and sent in one request.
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

// attachedStop returns a position's entry and the stop that it carries, or nil for both. p may be nil.
func (e *env) attachedStop(p *position) (entry, stop *strategy.Order) {
	if !e.attachesStops || p == nil || len(p.Orders) < 2 {
		return nil, nil
	}
	entry, stop = &p.Orders[0], &p.Orders[1]
	if stop.Opens() { // a recovery sorts by time
		entry, stop = stop, entry
	}
	addedTogether := stop.Attempt == entry.Attempt && stop.SendBy == entry.SendBy
	if !addedTogether || !stop.Type.HasStopPrice() {
		return nil, nil
	}
	return entry, stop
}

func (e *env) isAttached(p *position, o *strategy.Order) bool {
	_, stop := e.attachedStop(p)
	return o == stop
}

// companion returns the order that is sent in the same request as o: an entry's stop, or the other order of an OCO. It can be nil.
func (e *env) companion(p *position, o *strategy.Order) *strategy.Order {
	if entry, stop := e.attachedStop(p); o == entry {
		return stop
	}
	return p.order(o.Pair)
}

// expectsStop reports whether a position's attached stop is neither confirmed nor overdue.
func (e *env) expectsStop(p *position) bool {
	_, stop := e.attachedStop(p)
	overdue := p.attachedBy != 0 && e.now >= p.attachedBy
	return stop != nil && inFlight(stop) && !overdue
}

// endAttachedStop is called when an order has ended. If that is an entry without a fill, its stop ends too.
func (x *executor) endAttachedStop(p *position, ended *strategy.Order) {
	switch entry, stop := x.attachedStop(p); {
	case ended != entry, !inFlight(stop), entry.ExecutedQuantity.IsPositive():
	case entry.State == strategy.Missing:
		x.transition(stop, strategy.Missing)
	default:
		x.transition(stop, strategy.Void)
	}
}

// mayBeAttached reports whether o is a stop that the exchange may yet create for its entry.
func (e *env) mayBeAttached(p *position, o *strategy.Order) bool {
	waits := e.isAttached(p, o) && inFlight(o)
	return waits && (p.buying() || e.expectsStop(p))
}

// revealsEntry reports whether an update shows the open stop of an entry that was given up, and is not booked yet.
func (e *env) revealsEntry(p *position, o *strategy.Order, u *exchange.OrderUpdate) bool {
	entry, stop := e.attachedStop(p)
	appears := o == stop && o.State == strategy.Missing && !u.Status.Done()
	return appears && CanFill(entry, e.now)
}

// queryRevealedEntry asks for the entry in place of its stop, which would be cancelled as a late order. Reconcile lists it again.
func (x *executor) queryRevealedEntry(p *position) {
	entry, stop := x.attachedStop(p)
	if !entry.Live() {
		x.calls.request(Query, entry.ClientID, x.now)
	}
	x.calls.end(stop.ClientID)
}

// noteFailedStop takes the id of an entry for which the exchange could not create the stop.
func (b *Book) noteFailedStop(entryID string) {
	p, _ := b.ledger.positions.find(entryID)
	if _, stop := b.attachedStop(p); stop != nil && inFlight(stop) {
		b.executor.void(p, stop)
		b.orderEnded(p, stop)
		b.finish(b.now)
	}
}

// followAttachedStop queries the stop of an entry that has filled, and makes it unknown once it is overdue.
func (b *Book) followAttachedStop(p *position) {
	switch entry, stop := b.attachedStop(p); {
	case stop == nil, stop.State == strategy.Open, isSettled(stop), entry.ExecutedQuantity.IsZero():
	case p.attachedBy == 0:
		p.attachedBy = b.now + attachTimeout
		b.executor.calls.request(Query, stop.ClientID, b.now)
	case b.now >= p.attachedBy && stop.State == strategy.Pending:
		b.executor.unanswered(p, stop)
		b.replan()
	}
}

// attachmentDue returns when an attached stop becomes overdue, or Never.
func (pl *planner) attachmentDue() exchange.Micros {
	if !pl.attachesStops {
		return Never
	}
	if p := pl.ledger.positions.ofLot(0); p != nil && p.attachedBy != 0 && pl.expectsStop(p) {
		return p.attachedBy
	}
	return Never
}

// noteRefusedStop is called when a stop order has failed. It marks a position that the exchange's refusal leaves without one.
func (p *position) noteRefusedStop(err error) {
	refused := errors.Is(err, exchange.ErrOrderRejected) || errors.Is(err, exchange.ErrNoPosition)
	rests := p.has(func(o *strategy.Order) bool { return o.State == strategy.Open && o.Type.HasStopPrice() })
	if refused && !rests {
		p.stopRefusal = err
	}
}

// closeWithoutStop closes a position that noteRefusedStop has marked.
func (pl *planner) closeWithoutStop() {
	p := pl.ledger.positions.ofLot(0)
	if p == nil || p.stopRefusal == nil || !p.holding() {
		return
	}
	pl.beginExit(p, strategy.ExitExchange)
	p.ExitDecision = strategy.Decision{Time: pl.now, Price: pl.price, Action: strategy.StopRefused, Note: p.stopRefusal.Error()}.Bounded()
	pl.exit(p)
}
