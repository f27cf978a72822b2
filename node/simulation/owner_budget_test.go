package simulation_test

import (
	"fmt"
	"slices"
	"time"

	"hedgehog/node/checkertest"
)

// The judge computes what is left of a budget from the fills in the journal. Nodes learn of a sale a little later, so it takes the
// profit of the latest seconds that allows the most.

// losesItsBudget: no strategy or basket loses more than the highest budget that it has had, and the funds that were added to its deals.
const losesItsBudget checkertest.Rule = "loses-at-most-its-budget"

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

// realize records a strategy's realized profit after a sale, without the losses that given coins had before.
func (j *judge) realize(s *ownStrategy) {
	var amount float64
	for _, b := range j.booksOf(s) {
		amount += b.cash + b.exempt
		for _, l := range b.lots {
			amount += l.sign * l.held * l.average
		}
	}
	j.realized[s] = append(j.realized[s], realizedProfit{j.now, amount})
	j.checkLoss(s, amount)
}

// checkLoss applies losesItsBudget to a strategy's realized profit.
func (j *judge) checkLoss(s *ownStrategy, profit float64) {
	books := j.booksOf(s)
	if s.kind == weighted || s.kind == manualOrders || slices.ContainsFunc(books, func(b *ownBook) bool { return b.market.untracked }) {
		return
	}
	var added float64
	for _, b := range books {
		added += b.addedFunds
	}
	for _, b := range books {
		isWithin := func(i *intent) bool { return i.budget == 0 || i.from-profit <= 1.01*(i.highestBudget+added) } // with the last fees
		j.w.checks(losesItsBudget)
		if !anyIntent(b.inForce(j.now), isWithin) {
			j.violate(losesItsBudget, "%s has a profit of %.0f", b, profit)
		}
	}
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

// fund returns the meaning of a command that is about to be sent. Losses count from the first budget on, and no command undoes them.
// Gains raise the budget only from when reinvesting is turned on, or its budget is changed.
func (j *judge) fund(s *ownStrategy, budget float64, reinvest *bool) func(*intent) {
	sent := j.w.now()
	return func(i *intent) {
		before := *i
		if budget > 0 {
			j.diluteParts(s, i, budget-i.budget)
			i.budget, i.highestBudget = budget, max(i.highestBudget, budget)
		}
		if reinvest != nil {
			i.reinvests = *reinvest
		}
		switch low, _ := j.realizedSince(s, sent); {
		case before.budget == 0:
			i.from = low
		case i.reinvests && (!before.reinvests || i.budget != before.budget):
			i.from = max(i.from, low-j.openGain(s))
		}
	}
}

// openGain returns what the partial sales of a strategy's open positions have gained. That counts for a budget only once they end.
func (j *judge) openGain(s *ownStrategy) (sum float64) {
	for _, b := range j.booksOf(s) {
		for _, l := range b.lots {
			sum += max(0, l.gained)
		}
	}
	return sum
}

// allowed returns what a strategy's positions may cost now.
func (j *judge) allowed(s *ownStrategy, i *intent) float64 {
	_, high := j.realizedSince(s, j.now)
	if gain := high - i.from; gain < 0 || i.reinvests {
		return i.budget + gain
	}
	return i.budget
}

// leastAllowed returns what a strategy's positions may certainly cost now. After a loss, that is rounded down to whole percent.
func (j *judge) leastAllowed(s *ownStrategy, i *intent) float64 {
	if low, _ := j.realizedSince(s, j.now); low < i.from {
		return 0.99*i.budget + low - i.from
	}
	return i.budget
}
