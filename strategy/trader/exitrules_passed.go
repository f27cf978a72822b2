package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// A leveraged position must not depend on the exchange's stop alone. That can fail to trigger, and it follows the last price, while
// the exchange liquidates by its mark price. So with LiveConfig.SharedPosition, the book also exits if either price stays beyond the stop.

// stopGrace is how long a price may be beyond the stop. It gives the exchange's stop time, and ignores a spike of the mark price.
const stopGrace = 5 * exchange.Second

// passedStop records since when prices have been beyond a position's stop; 0: they are not.
type passedStop struct {
	last, mark exchange.Micros
	marked     exchange.Micros // when the latest mark price was read
	markPrice  decimal.Decimal
}

// since returns the start of a period in which a condition holds, given its former value.
func since(former, now exchange.Micros, holds bool) exchange.Micros {
	switch {
	case !holds:
		return 0
	case former == 0:
		return now
	default:
		return former
	}
}

// watchStop compares the last price with the stop. If the mark price has passed that, it asks for it again after stopGrace.
func (e exitRules) watchStop(p *position) {
	s := &p.passed
	s.last = since(s.last, e.now, p.Stopped(e.price, e.stopPrice(p)))
	p.account.wanted = p.account.wanted || s.mark != 0 && e.now >= s.mark+stopGrace
}

// overdue reports whether a price has been beyond the stop for stopGrace.
func (s *passedStop) overdue(now exchange.Micros) bool {
	return s.last != 0 && now >= s.last+stopGrace || s.byMark()
}

func (s *passedStop) byMark() bool { return s.mark != 0 && s.marked >= s.mark+stopGrace }

// narrow ends q when a price that is beyond the stop has to be looked at again.
func (s *passedStop) narrow(q *skipRange, now exchange.Micros) {
	for _, start := range [...]exchange.Micros{s.last, s.mark} {
		if start != 0 && now < start+stopGrace {
			q.until = min(q.until, start+stopGrace)
		}
	}
}
