package trader

import (
	"maps"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// pauses knows which orders of a book have to wait, because earlier ones have failed or had no fill.
type pauses struct {
	failures map[lotSide]failure
	unfilled map[exchange.Side]unfilled
	broke    bool // see Book.SetBroke
}

// lotSide is one side of a lot. A buy order that fails must not delay an exit.
type lotSide struct {
	lot  int
	side exchange.Side
}

// anyLot is the lot of failures that concern all orders of a side, or the whole plan.
const anyLot = -1

var wholePlan = lotSide{lot: anyLot}

// failure counts the orders of a lotSide that were refused or ended early, in a row. Until a time, the
// next one waits; 0: it can be placed.
type failure struct {
	count int
	until exchange.Micros
}

// The pauses after failures double from one second to 32 seconds.
const (
	firstPause     = exchange.Second
	pauseDoublings = 5
)

// maxUnfilled is the number of orders of one side that can end within a minute without a fill. Then the strategy's next ones
// wait for the end of that minute, but for sales at the market price. The exchange limits the unfilled orders of an account,
// which all books share, and a strategy could place and cancel them as fast as the exchange responds.
const maxUnfilled = 50

// unfilled counts the orders that have ended without a fill since a time.
type unfilled struct {
	since exchange.Micros
	count int
}

func newPauses() pauses {
	return pauses{failures: make(map[lotSide]failure), unfilled: make(map[exchange.Side]unfilled)}
}

// fail begins a pause that is twice as long as the one before.
func (s *pauses) fail(of lotSide, now exchange.Micros) {
	count, most := s.failures[of].count, pauseDoublings
	if of.side == restSide {
		most *= 2 // a limit order is replaced with each attempt
	}
	s.failures[of] = failure{count: count + 1, until: now + firstPause<<min(count, most)}
}

// delay begins a pause that does not make later ones longer.
func (s *pauses) delay(of lotSide, until exchange.Micros) {
	s.failures[of] = failure{count: s.failures[of].count, until: until}
}

// countUnfilled counts an order that has ended without a fill; see maxUnfilled.
func (s *pauses) countUnfilled(side exchange.Side, now exchange.Micros) {
	u := s.unfilled[side]
	if now >= u.since+exchange.Minute {
		u = unfilled{since: now}
	}
	u.count++
	s.unfilled[side] = u
	if u.count >= maxUnfilled {
		s.failures[lotSide{anyLot, side}] = failure{until: u.since + exchange.Minute}
	}
}

// end ends a pause. The next one is longer.
func (s *pauses) end(of lotSide) {
	if f, ok := s.failures[of]; ok {
		s.failures[of] = failure{count: f.count}
	}
}

// expire ends the pauses that are over.
func (s *pauses) expire(now exchange.Micros) {
	if len(s.failures) == 0 {
		return // even a loop over an empty map takes time
	}
	for of, f := range s.failures {
		if f.until != 0 && f.until <= now {
			s.end(of)
		}
	}
}

// forget ends a pause. The next one is as short as the first.
func (s *pauses) forget(of lotSide) { delete(s.failures, of) }

// forgetSide forgets the pauses of a side of all lots.
func (s *pauses) forgetSide(side exchange.Side) {
	maps.DeleteFunc(s.failures, func(of lotSide, _ failure) bool { return of.side == side })
}

// forgetAll forgets all pauses, and the orders without a fill.
func (s *pauses) forgetAll() {
	clear(s.failures)
	clear(s.unfilled)
}

// waits reports whether a side of a lot is paused.
func (s *pauses) waits(of lotSide, now exchange.Micros) bool { return now < s.failures[of].until }

// targetWaits reports whether an order waits after failures of its lot, or because too many others had no fill.
func (s *pauses) targetWaits(t *strategy.TargetOrder, now exchange.Micros) bool {
	sale := t.Side == exchange.Sell && (t.Price.IsZero() || t.Leg > strategy.MaxLeg)
	return s.waits(lotSide{t.Lot, t.Side}, now) || !sale && s.waits(lotSide{anyLot, t.Side}, now)
}

// anyWaits reports whether something that has failed is to be tried again later.
func (s *pauses) anyWaits(now exchange.Micros) bool {
	for _, f := range s.failures {
		if f.until > now {
			return true
		}
	}
	return false
}

// throttled reports whether the orders of a side wait because too many had no fill.
func (s *pauses) throttled(side exchange.Side) bool {
	return s.failures[lotSide{anyLot, side}].until != 0
}

// nextEnd returns when the next pause ends, or Never.
func (s *pauses) nextEnd() exchange.Micros {
	next := Never
	if len(s.failures) == 0 {
		return next
	}
	for of, f := range s.failures {
		if f.until != 0 && !(s.broke && of.side == exchange.Buy) {
			next = min(next, f.until)
		}
	}
	return next
}
