package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// giveUpAfter is how long after Order.SendBy an order that the exchange does not have is given up.
// The exchange can accept an order seconds after it has reported an unknown outcome. An order that a failed owner has
// left pending gets the same time: it may have been sent, with that answer on the way.
const giveUpAfter = exchange.Minute

// calls has the requests with which a book cancels orders and finds out their outcome, at most one for each order. The
// zero value has none.
type calls struct {
	list []call
}

// call is a request to the exchange about an order, repeated until it succeeds.
type call struct {
	kind     ActionKind // Cancel, Query or Fills
	clientID string
	since    exchange.Micros // when the first one was due
	at       exchange.Micros // when the next one is due
	pause    exchange.Micros // after a failure
	busy     bool            // an action was requested and its outcome is not known
	asked    exchange.Micros // when it was requested
	last     bool            // the order is given up if it is not found once more
}

// The pauses between the attempts of a call double.
const (
	firstCallPause = exchange.Second / 2
	maxCallPause   = 10 * exchange.Second
)

// request requests a call about an order, in place of the current one.
func (s *calls) request(kind ActionKind, clientID string, at exchange.Micros) {
	c := s.of(clientID)
	if c == nil {
		s.list = append(s.list, call{clientID: clientID, since: at})
		c = &s.list[len(s.list)-1]
	} else if c.kind == kind {
		c.hasten(at)
		return
	}
	c.kind, c.at, c.pause, c.busy = kind, at, firstCallPause, false
}

// of returns the call about an order, or nil. It is valid until a call is requested or ended.
func (s *calls) of(clientID string) *call {
	for i := range s.list {
		if s.list[i].clientID == clientID {
			return &s.list[i]
		}
	}
	return nil
}

// end ends the call about an order, if it has one of the kinds; without kinds: any.
func (s *calls) end(clientID string, kinds ...ActionKind) {
	s.list = slices.DeleteFunc(s.list, func(c call) bool {
		return c.clientID == clientID && (len(kinds) == 0 || slices.Contains(kinds, c.kind))
	})
}

// start passes the calls that are due to perform, and returns when the next one is.
func (s *calls) start(now exchange.Micros, perform func(kind ActionKind, clientID string)) exchange.Micros {
	next := Never
	for i := range s.list {
		c := &s.list[i]
		switch {
		case c.busy:
		case c.at > now:
			next = min(next, c.at)
		default:
			c.busy, c.asked = true, now
			perform(c.kind, c.clientID)
		}
	}
	return next
}

// hasten makes the call due at a time, unless it is due earlier.
func (c *call) hasten(at exchange.Micros) { c.at = min(c.at, at) }

// retry repeats the call after a pause.
func (c *call) retry(now exchange.Micros) {
	c.busy, c.at = false, now+c.pause
	c.pause = min(2*c.pause, maxCallPause)
}

// cancelFailed schedules what follows a cancellation that has failed. gone reports whether the exchange has no such open
// order: it has ended, or was never there.
func (c *call) cancelFailed(now exchange.Micros, gone bool) {
	if gone {
		c.kind, c.busy, c.at = Query, false, now
	} else {
		c.retry(now)
	}
}

// queryFailed schedules what follows a query of o that has failed, or reports that o is to be given up. That takes a query
// after the deadline that does not find it, a cancellation, and a last query.
func (c *call) queryFailed(now exchange.Micros, o *strategy.Order, notFound bool) (giveUp bool) {
	deadline := o.SendBy + giveUpAfter
	if o.State == strategy.Open { // it was accepted
		deadline = c.since + giveUpAfter
	}
	switch {
	case !notFound || c.asked < deadline:
		c.retry(now)
		if now < deadline || notFound {
			c.hasten(max(now, deadline))
		}
	case !c.last:
		c.kind, c.last, c.busy, c.at, c.pause = Cancel, true, false, now, firstCallPause
	default:
		return true
	}
	return false
}
