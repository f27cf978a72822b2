package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// A strategy decides from the latest candle, so a signal can be over before its sale has succeeded. The planner therefore stores
// each market sale in the position, and repeats it until it is done: after a refusal, on another node, and without the strategy.
// Manual orders are not repeated, and a portfolio's tasks are stored anyway. A grid's sale follows from the price, so it ends
// when the price returns.

// continueSales takes the next step of every sale that is decided: an exit, a due sale of the strategy, or a user's part.
// Every event ends with it, so code that ends a delay cannot leave such a sale without its next attempt.
func (pl *planner) continueSales() {
	for i := 0; i < len(pl.ledger.positions.open); {
		p := pl.ledger.positions.open[i]
		if p.changeWaits && pl.executor.allCommitted() { // before that, nothing could replace a cancelled order
			p.changeWaits = false
		}
		if p.closing() && pl.tick != 0 {
			pl.continueSale(p)
		}
		if p.End == 0 { // otherwise the next position has taken its place
			i++
		}
	}
}

// continueSale is continueSales for a position that is closing.
func (pl *planner) continueSale(p *position) {
	pl.sellPart(p)
	switch {
	case pl.hasSaleTimer(p), !p.Held.IsPositive():
	case p.Exit != "":
		pl.exit(p)
	case !p.awaitsAnswer():
		pl.dropDone(p)
		for _, t := range dueTargets(p) { // sellDue would also cancel the other orders of the plan
			pl.place(p, &t)
		}
	}
}

// hasSaleTimer reports whether the end of a delay will cause an event, in which the position's sale is tried again.
func (pl *planner) hasSaleTimer(p *position) bool {
	return pl.executor.backoff.scheduled(Operation{p.Lot, Selling})
}

// keepDue stores the market sales among the targets of a position. It returns the targets, or the due sales alone if the
// targets lack one of them.
func (pl *planner) keepDue(p *position, targets []strategy.TargetOrder) []strategy.TargetOrder {
	if !pl.retryOrders || pl.followTasks || pl.reopens {
		return targets
	}
	pl.dropDone(p)
	planned := 0
	for i := range targets {
		t := &targets[i]
		if t.Keep || !t.Price.IsZero() || !pl.sellsNow(p, t) {
			continue
		}
		planned++
		at := slices.IndexFunc(p.DueSales, func(s strategy.DueSale) bool { return s.Leg == t.Leg })
		if at < 0 {
			p.DueSales = append(slices.Clip(p.DueSales), strategy.DueSale{Leg: t.Leg, Quantity: t.Quantity, Name: t.Name})
			pl.ledger.save(p)
		} else if due := p.DueSales[at].Quantity; !due.Equal(t.Quantity) {
			p.DueSales = slices.Clone(p.DueSales)
			p.DueSales[at].Quantity = t.Quantity
			pl.ledger.save(p)
		}
	}
	if planned < len(p.DueSales) {
		return dueTargets(p)
	}
	return targets
}

// sellDue continues with the due sales of a position for which there is no plan.
func (pl *planner) sellDue(p *position) {
	if pl.dropDone(p); len(p.DueSales) > 0 && p.Exit == "" {
		pl.adjust(p, dueTargets(p))
	}
}

// sellAllDue takes the place of a plan while the strategy cannot decide.
func (pl *planner) sellAllDue() {
	if pl.tick == 0 {
		return
	}
	for _, p := range pl.ledger.positions.open {
		if len(p.DueSales) > 0 {
			pl.syncPrice()
			pl.sellDue(p)
		}
	}
}

// dropDone forgets the due sales that are done, or whose rest is too small for the exchange.
func (pl *planner) dropDone(p *position) {
	if len(p.DueSales) == 0 || pl.tick == 0 {
		return
	}
	done := func(s strategy.DueSale) bool {
		t := dueTarget(p, s)
		return !pl.sellsNow(p, &t)
	}
	if pl.syncPrice(); slices.ContainsFunc(p.DueSales, done) {
		p.DueSales = slices.DeleteFunc(slices.Clone(p.DueSales), done)
		pl.ledger.save(p)
	}
}

func dueTargets(p *position) (targets []strategy.TargetOrder) {
	for _, s := range p.DueSales {
		targets = append(targets, dueTarget(p, s))
	}
	return targets
}

func dueTarget(p *position, s strategy.DueSale) strategy.TargetOrder {
	return strategy.TargetOrder{Lot: p.Lot, Leg: s.Leg, Side: exchange.Sell, Short: p.Short, Quantity: s.Quantity, Name: s.Name}
}
