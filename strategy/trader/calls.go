package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// schedule is the timing of a request that is repeated until it succeeds.
type schedule struct {
	at              exchange.Micros // when the next attempt is due
	delay, maxDelay exchange.Micros // after a failure; it doubles each time
	busy            bool            // an action was requested and its outcome is not known
	missed          bool            // the latest attempt has failed for a transient cause
	reached         bool            // the exchange was reachable during the latest attempt
}

// resume makes the request due if it waits after a transient failure, and reports whether it did.
func (s *schedule) resume(now exchange.Micros) bool {
	s.reached = s.busy
	if !s.missed || s.busy || s.at <= now {
		return false
	}
	s.at, s.missed = now, false
	return true
}

// hasten makes the request due at a time, unless it is due earlier.
func (s *schedule) hasten(at exchange.Micros) { s.at = min(s.at, at) }

// retry schedules the next attempt. If the line has recovered while the failed one was in flight, it is due at once.
func (s *schedule) retry(now exchange.Micros) {
	s.busy, s.at, s.delay = false, now+s.delay, min(2*s.delay, s.maxDelay)
	if s.reached {
		s.resume(now)
	}
}

// calls has the requests with which a book cancels orders and finds out their outcome, at most one for each order. The
// zero value has none.
type calls struct {
	list []call
}

// call is a request to the exchange about an order.
type call struct {
	schedule
	kind     ActionKind // Cancel, Query or Fills
	clientID string
	since    exchange.Micros // when the first attempt was due
	asked    exchange.Micros // when the latest one was requested
	absent   bool            // a query after the order's deadline has not found it, and the balance is being read
	alone    bool            // that balance had only the order's coins
	last     bool            // the order is given up if it is not found once more
	denials  int             // cancellations for which the exchange has not known the order
	notOpen  exchange.Micros // when such a denial or a list of open orders has shown that it is not open; 0: none has
}

const (
	firstCallDelay    = exchange.Second / 2
	maxCallDelay      = 10 * exchange.Second
	firstBalanceDelay = 5 * exchange.Second // fills must reach the log between two reads, or they look like missing coins
	maxBalanceDelay   = exchange.Minute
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
	c.kind, c.schedule = kind, schedule{at: at, delay: firstCallDelay, maxDelay: maxCallDelay}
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

func (s *calls) asksFills(clientID string) bool {
	c := s.of(clientID)
	return c != nil && c.kind == Fills
}

// end ends the call about an order, if it has one of the kinds; without kinds: any.
func (s *calls) end(clientID string, kinds ...ActionKind) {
	if len(s.list) == 0 {
		return
	}
	s.list = slices.DeleteFunc(s.list, func(c call) bool {
		return c.clientID == clientID && (len(kinds) == 0 || slices.Contains(kinds, c.kind))
	})
}

// start passes the calls that are due to perform, and returns when the next one is.
func (s *calls) start(now exchange.Micros, perform func(kind ActionKind, clientID string)) exchange.Micros {
	next := Never
	for i := range s.list {
		switch c := &s.list[i]; {
		case c.busy:
		case c.at > now:
			next = min(next, c.at)
		default:
			c.busy, c.missed, c.reached, c.asked = true, false, false, now
			perform(c.kind, c.clientID)
		}
	}
	return next
}

// cancelFailed schedules what follows a cancellation that has failed. gone reports whether the exchange has no such open
// order: it has ended, or was never there.
func (c *call) cancelFailed(now exchange.Micros, gone bool) {
	if gone {
		c.kind, c.busy, c.at = Query, false, now
		c.denials++
		c.notOpen = now
	} else {
		c.retry(now)
	}
}

// quietDenials is how often the exchange may deny an open order before that is a blocker.
const quietDenials = 4

// repeatDenied is called when an order turns out to be open. If the exchange has denied it to a cancellation, repeatDenied schedules
// the next one and reports true. Without the delay, cancellations and queries would use up the request limit.
func (s *calls) repeatDenied(clientID string, now exchange.Micros) bool {
	c := s.of(clientID)
	if c == nil || c.denials == 0 {
		return false
	}
	if c.kind != Cancel {
		c.kind, c.last = Cancel, false
		c.since = now
		c.retry(now)
	}
	return true
}

// queryFailed schedules what follows a query of o that has failed, or reports that o is to be given up. That takes a query
// after the deadline that does not find it, a cancellation, and a last query.
func (c *call) queryFailed(now exchange.Micros, o *strategy.Order, notFound bool) (giveUp bool) {
	deadline := o.GiveUpTime()
	if o.State == strategy.Open { // it was accepted
		deadline = c.since + strategy.GiveUpAfter
	}
	switch {
	case !notFound || c.asked < deadline:
		c.retry(now)
		if now < deadline || notFound {
			c.hasten(max(now, deadline))
		}
	case !c.last:
		c.kind, c.last, c.busy, c.at, c.delay = Cancel, true, false, now, firstCallDelay
	default:
		return true
	}
	return false
}

// balanceReads schedules the reads of the base asset's balance while positions may lack coins.
type balanceReads struct {
	schedule
	needed bool
}

// request schedules a read. first reports whether its cause is new, such as a position's first sale that the balance did not cover.
func (r *balanceReads) request(now exchange.Micros, first bool) {
	if !r.needed {
		r.needed, r.schedule = true, schedule{at: now, delay: firstBalanceDelay, maxDelay: maxBalanceDelay}
	} else if first {
		r.hasten(now + firstBalanceDelay)
	}
}

// start calls read if a read is due, and returns when the next one is.
func (r *balanceReads) start(now exchange.Micros, read func()) exchange.Micros {
	switch {
	case !r.needed || r.busy:
		return Never
	case now < r.at:
		return r.at
	}
	r.busy, r.missed = true, false
	read()
	return Never
}

// done ends a read that has succeeded. again reports whether another one is needed.
func (r *balanceReads) done(now exchange.Micros, again bool) {
	r.retry(now)
	r.needed = again
}
