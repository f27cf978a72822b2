package simulation_test

import (
	"fmt"
	"time"
)

// The judge computes a reinvested budget from the fills in the journal. Nodes learn of a sale a little later, so it takes the
// profit of the latest seconds that allows the most.

// realizedProfit is a strategy's realized profit in all its symbols from a time on.
type realizedProfit struct {
	since  time.Duration
	amount float64
}

// reinvest draws whether a command turns reinvesting on or off. Portfolios have no such setting.
func (d *dice) reinvest(s *ownStrategy) *bool {
	if s.kind == weighted {
		return nil
	}
	return []*bool{nil, nil, new(true), new(true), new(false)}[d.money.IntN(5)]
}

// money describes the budget and the reinvesting of a change.
func (c *change) money() string {
	if c.reinvest == nil {
		return fmt.Sprint("budget ", c.budget)
	}
	return fmt.Sprintf("budget %v, reinvest %t", c.budget, *c.reinvest)
}

// realize records a strategy's realized profit after a sale.
func (j *judge) realize(s *ownStrategy) {
	var amount float64
	for _, b := range j.booksOf(s) {
		amount += b.cash
		for _, l := range b.lots {
			amount += l.sign * l.held * l.average
		}
	}
	j.realized[s] = append(j.realized[s], realizedProfit{j.now, amount})
}

// realizedSince returns the range of the realized profit that nodes may have known since a time. During a fault, they may lack
// any sale.
func (j *judge) realizedSince(s *ownStrategy, since time.Duration) (low, high float64) {
	for _, p := range j.realized[s] {
		if p.since < since-2*commandLag && since > max(j.disturbedUntil, j.unansweredUntil) {
			low, high = p.amount, p.amount
		}
		low, high = min(low, p.amount), max(high, p.amount)
	}
	return low, high
}

// fund returns the meaning of a command that is about to be sent. A new budget is the budget, and profits count only from then on,
// or from when reinvesting is turned on. Turning it off never raises what may be spent.
func (j *judge) fund(s *ownStrategy, budget float64, reinvest *bool) func(*intent) {
	sent := j.w.now()
	return func(i *intent) {
		low, high := j.realizedSince(s, sent)
		switch {
		case budget > 0:
			j.diluteParts(s, i, budget-i.budget)
			i.budget, i.from = budget, low
		case reinvest == nil || *reinvest == i.reinvests:
		case *reinvest:
			i.from = low
		default:
			i.budget = max(1, min(i.budget, i.budget+high-i.from))
		}
		if reinvest != nil {
			i.reinvests = *reinvest
		}
	}
}

// allowed returns what a strategy's positions may cost now.
func (j *judge) allowed(s *ownStrategy, i *intent) float64 {
	if !i.reinvests {
		return i.budget
	}
	_, high := j.realizedSince(s, j.now)
	return i.budget + high - i.from
}
