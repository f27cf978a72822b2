package trader

import (
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A stopped book has no strategy, so its sales stay as they are. A strategy.Dealer or Scaler decides until the stop is
// complete, and so can leave the right ones.

// plansStop reports whether the strategy decides although its book is stopping. That needs a stop by a user.
func (b *Book) plansStop() bool {
	byUser := b.settings.Status == strategy.Stopping && b.settings.Reason == ""
	revisesSale := strategy.Is[strategy.Dealer](b.definition) || b.definition.Scales()
	return byUser && revisesSale && len(b.ledger.positions.open) > 0
}

// awaitsLastPlan reports whether a stop is incomplete, because the strategy lacks a price. A halted symbol may never have one.
func (b *Book) awaitsLastPlan() bool {
	return b.in.Stopping && b.tick == 0 && b.market.Symbol.Halted() == ""
}

// prepareOff does what must be in the log before a book that is not on is finished.
func (b *Book) prepareOff() {
	open := b.ledger.positions.open
	switch {
	case len(open) == 0 && strategy.Is[strategy.Ranger](b.definition):
		b.forgetRange()
	case len(open) > 0 && b.in.Stopping && b.planner.complete():
		for i := range b.plan.orders {
			b.planner.oweSale(open[0], &b.plan.orders[i])
		}
		b.plan.orders = nil
	}
}

// oweSale makes a target an owed order if it is a limit sale of all coins that the planner could not add.
func (pl *planner) oweSale(p *position, t *strategy.TargetOrder) {
	last := p.Last(t.Side, t.Leg)
	sellsAll := !buys(*t) && t.Price.IsPositive() && t.Quantity.IsZero()
	if !sellsAll || !p.holding() || last.Live() || last.Owed() {
		return
	}
	pl.addOwedSale(p, t, pl.market.Symbol.Closing(p.Held))
	pl.ledger.save(p)
}

// storeStoppedDeal gives a deal to the position of a book that an earlier release has stopped. Otherwise it would get its deal from the
// settings of the next start.
func (b *Book) storeStoppedDeal() {
	p := b.ledger.openPosition()
	lacksDeal := p != nil && p.Deal == nil && b.settings.HasDeals()
	if !lacksDeal || b.runs() {
		return
	}
	market, settings := b.market, b.settings
	market.Price, settings.Budget = decimal.Zero, b.ledger.presentBudget()
	instance, err := b.definition.Instance(settings, market)
	if err != nil {
		return // a start needs other settings
	}
	plan, err := instance.Decide(&strategy.Input{Positions: b.ledger.positions.views, LacksCandles: true})
	if err == nil && plan.Deal != nil {
		b.ledger.beginDeal(plan.Deal)
	}
}
