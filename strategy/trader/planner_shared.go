package trader

import (
	"errors"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// A reduce-only order closes the user's contracts as readily as the book's. So with Config.SharedPosition, one that has got no answer,
// or has found no position, is repeated only if a fresh read of the account's position shows that the copy can do no such harm.

const (
	// maxUnanswered is how many copies of a perpetual's exit, or of its stop, may have an unknown outcome.
	maxUnanswered = 2
	// positionFreshFor is how long a read of the account's position counts.
	positionFreshFor = 3 * exchange.Second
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
		if o := &p.Orders[i]; isUnknown(o) && !o.Opens() && o.Type.HasStopPrice() == (purpose == Protecting) && p.reserved(i).IsZero() {
			copies++
		}
	}
	var reason error
	switch a := &p.account; {
	case copies == 0 && !pl.awaitsBills(p):
		return false
	case copies >= maxUnanswered, copies > 0 && pl.ledger.state.Added.IsPositive():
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
	return a.refused != 0 && (!a.isFresh(pl.now) || a.lacked > p.lastFill || !a.size.Equal(p.Held.Add(pl.ledger.state.Added)))
}
