package trader

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A reduce-only order closes the user's contracts as readily as the book's. So with LiveConfig.SharedPosition:
//
//   - Exits and stops leave out what the order stream shows as closed by others.
//   - An exit first reads the bills and queries the stop, since the stream can miss fills. It does not depend on their answers.
//   - An order that has got no answer, or has found no position, is repeated only if a fresh read of the account's position shows
//     that the copy can do no such harm.

const (
	// maxUnanswered is how many copies of a perpetual's exit, or of its stop, may have an unknown outcome, unless the exit is urgent.
	maxUnanswered = 2
	// positionFreshFor is how long a read of the account's position counts.
	positionFreshFor = 3 * exchange.Second
	// checkTimeout is the longest time that an exit waits for its check, and how long the result counts.
	checkTimeout = exchange.Second
	// firstCheckTimeout applies until the bills have been read once, which takes several requests.
	firstCheckTimeout = 3 * exchange.Second
)

var (
	errAwaitsOutcome = errors.New("waiting up to a minute for the outcome of an unanswered order, because another one could close contracts of your own")
	errAwaitsBills   = errors.New("the exchange has another position than the strategy: waiting up to a minute for its list of fills, " +
		"because another order could close contracts of your own")
)

// accountView is what a position knows about the account's position at the exchange.
type accountView struct {
	size        decimal.Decimal // of the latest read; negative if it is on the other side
	asked, read exchange.Micros // when that read began and ended
	wanted      bool            // see Book.TakePositionRequest
	doubted     exchange.Micros // when an order last got no answer or found no position; earlier reads do not count
	refused     exchange.Micros // when an order last found no position; 0: the bills are complete up to then
	lacked      exchange.Micros // when a read since has last shown less than the position holds

	streamed  []exchange.Bill // fills of other orders whose bills are not booked yet, sorted by id
	overtaken decimal.Decimal // see positionSet.noteOvertaking; negative if it is on the other side
	checkBy   exchange.Micros // the deadline of an exit's check; 0: none is running
	checked   exchange.Micros // when the latest one ended
}

// billReads is the state of the owner's reads of the bills.
type billReads struct {
	wanted, reading bool // for an exit; see Book.TakeBillRequest
	failing         bool // the latest one has failed or is overdue
	succeeded       bool // one has
}

func (r *billReads) ended(failed bool) {
	r.reading, r.failing, r.succeeded = false, failed, r.succeeded || !failed
}

// withStreamed returns Held and Added as they will be after the bills of the streamed fills.
func (p *position) withStreamed() (held, added decimal.Decimal) {
	held, added = p.Held, p.Added
	for i := range p.account.streamed {
		bill := &p.account.streamed[i]
		// The order of a triggered stop can have a foreign id.
		if bill.Time >= p.Since && !slices.ContainsFunc(p.closings(), func(c closing) bool { return c.TradeID == bill.ID }) {
			var closed decimal.Decimal
			closed, added = divide(p.Terms, bill, held, added)
			held = held.Sub(closed)
		}
	}
	return held, added
}

// ownHeld returns Held less the contracts that streamed foreign fills have closed.
func (p *position) ownHeld() decimal.Decimal {
	held, _ := p.withStreamed()
	return held
}

// checksFirst delays an exit until the bills are read and its stop is queried, and reports whether it does. Nothing waits while
// reads fail.
func (pl *planner) checksFirst(p *position) bool {
	x, a := pl.executor, &p.account
	if a.checkBy == 0 {
		if pl.bills.failing || pl.now <= a.checked+checkTimeout {
			return false
		}
		if pl.bills.wanted, a.checkBy = true, pl.now+checkTimeout; !pl.bills.succeeded {
			a.checkBy = pl.now + firstCheckTimeout
		}
		_, added := p.withStreamed()
		for i := range p.Orders {
			switch o := &p.Orders[i]; {
			case !isStandby(o) || o.State != strategy.Open || x.calls.of(o.ClientID) != nil:
			case added.IsPositive() && p.Stopped(pl.price, o.StopPrice): // it is about to trigger, and both orders would fill
				x.cancel(o)
			default:
				x.calls.request(Query, o.ClientID, pl.now)
			}
		}
	}
	x.backoff.delay(Operation{p.Lot, Selling}, a.checkBy)
	return true
}

// endCheck ends an exit's check if it has its answers, or need not wait for them any longer. It reports whether it has.
func (pl *planner) endCheck(p *position) bool {
	a, r := &p.account, &pl.bills
	if a.checkBy == 0 {
		return false
	}
	reading := r.wanted || r.reading
	asking := p.has(func(o *strategy.Order) bool {
		c := pl.executor.calls.of(o.ClientID)
		return isLiveStop(o) && c != nil && (c.busy || c.at <= pl.now)
	})
	mayWait := pl.now < a.checkBy && !r.failing
	if mayWait && (reading || asking) {
		return false
	}
	a.checkBy, a.checked, r.failing = 0, pl.now, r.failing || reading
	pl.executor.backoff.delay(Operation{p.Lot, Selling}, 0)
	return true
}

// refuse records that an order has found no position.
func (a *accountView) refuse(now exchange.Micros) { a.doubted, a.refused, a.wanted = now, now, true }

func (a *accountView) isFresh(now exchange.Micros) bool {
	return a.read != 0 && a.asked >= a.doubted && now <= a.read+positionFreshFor
}

// holdsBack delays a position's next exit or stop if it could close the user's contracts, and reports whether it does.
func (pl *planner) holdsBack(p *position, purpose Purpose) bool {
	copies := 0
	for i := range p.Orders {
		if pl.isAttached(p, &p.Orders[i]) { // it has probably failed, and the position has no other stop
			continue
		}
		if o := &p.Orders[i]; isUnknown(o) && !o.Opens() && o.Type.HasStopPrice() == (purpose == Protecting) && p.reserved(i).IsZero() {
			copies++
		}
	}
	isUrgent := purpose != Protecting && additionsOf(p).lackOpenStop()
	var reason error
	held, added := p.withStreamed()
	switch a := &p.account; {
	case held.IsZero():
		reason = errAwaitsBills
	case copies == 0 && !pl.awaitsBills(p):
		return false
	case copies >= maxUnanswered && !isUrgent, copies > 0 && added.IsPositive():
		reason = errAwaitsOutcome
	case !a.isFresh(pl.now):
		a.wanted = true
	case pl.awaitsBills(p):
		reason = errAwaitsBills
	case !a.size.Equal(p.Held):
		reason = errAwaitsOutcome
	default:
		return false
	}
	x, op := pl.executor, Operation{p.Lot, purpose}
	if reason != nil && !slices.ContainsFunc(x.blockers, func(b Blocker) bool { return b.Operation == op && errors.Is(b.Err, reason) }) {
		x.block(op, reason)
	}
	x.backoff.delay(op, pl.now+firstDelay)
	return true
}

// awaitsBills reports whether a bill that is still missing may explain why an order has found no position. Once contracts were
// lacking, the same size proves nothing: the user may have opened as many.
func (pl *planner) awaitsBills(p *position) bool {
	a := &p.account
	if p.goneAt > p.lastFill {
		return true
	}
	if a.refused == 0 {
		return false
	}
	return !a.isFresh(pl.now) || a.lacked > p.lastFill || !a.size.Equal(p.Held.Add(p.Added))
}
