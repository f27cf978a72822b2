package trader

import (
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A strategy.ProfitTrail raises a position's own stop without a decision, as cheaply as a trailing stop follows its high.

// profitTrailed returns the position that the plan's ProfitTrail applies to, or nil.
func (b *Book) profitTrailed() *position {
	if p := b.ledger.positions.ofLot(0); p != nil && p.holding() {
		return p
	}
	return nil
}

// followProfit shows the ProfitTrail the price of a new trade or quote. At other events, the price can be older than the latest
// purchase, which has lowered the trail's start.
func (b *Book) followProfit() {
	trail, p := b.plan.profitTrail, b.profitTrailed()
	if p == nil {
		return
	}
	if !p.Better(trail.Start, b.price) {
		b.planner.trailStop(p, b.price.Mul(stopFactor(p, trail)), b.price)
	}
	if !trail.Begun && p.StopsInProfit() {
		b.decide(strategy.Trade)
	}
}

// stopFactor returns the stop of a trail as a multiple of the price.
func stopFactor(p *position, trail *strategy.ProfitTrail) decimal.Decimal {
	return decimal.New(1, 0).Sub(p.Signed(trail.Distance))
}

// narrowToProfitTrail narrows q to the trades that do not move the stop of the ProfitTrail.
func (b *Book) narrowToProfitTrail(q *skipRange) {
	trail, p := b.plan.profitTrail, b.profitTrailed()
	if p == nil {
		return
	}
	level := trail.Start.Sub(p.Signed(b.market.Symbol.Filters.TickSize))
	if stop := p.Tighter(p.Stop, p.deferred.stop); stop.Sign() > 0 {
		level = p.Tighter(level, stop.Div(stopFactor(p, trail)))
	}
	q.beyond(level, p.Short)
}
