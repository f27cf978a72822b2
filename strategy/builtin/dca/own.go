package dca

import (
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Adopt implements strategy.Adopter. The coins take the place of the first purchase.
func (*dca) Adopt(m strategy.Market, p strategy.Params, c strategy.Coins) (strategy.OwnPlan, error) {
	s, err := newDCA(m, p, strategy.Terms{})
	if err != nil {
		return strategy.OwnPlan{}, err
	}
	deal := s.dealBeside(c.Cost())
	if target := s.salePrice(new(strategy.Position), c.Price); deal.Trail.IsZero() && !target.GreaterThan(m.Price) {
		return strategy.OwnPlan{}, fmt.Errorf("profit_target would sell them at once, since the price is above %s: "+
			"raise it, set trail, or leave out the price paid", m.Symbol.FloorPrice(target))
	}
	smallest := m
	smallest.Budget = deal.SafetyOrders[0].Spend
	if smallest.CheckBudget(one) != nil {
		return strategy.OwnPlan{}, fmt.Errorf("they cost %s %s, which leaves too little of the budget of %s for the safety orders: "+
			"raise --budget, or choose --strategy manual to buy no more", c.Cost(), m.Symbol.QuoteAsset, m.Budget)
	}
	return strategy.OwnPlan{Lots: []strategy.OwnLot{{Quantity: c.Quantity, Deal: deal}}}, nil
}

// dealBeside returns the next deal with safety orders that share what own coins with this cost leave of its budget.
func (s *dca) dealBeside(cost decimal.Decimal) *strategy.Deal {
	left := decimal.Max(decimal.Zero, s.deal.Budget.Sub(cost))
	unit, _ := left.QuoRem(s.parts.Sub(s.firstPart), places)
	return s.dealWith(s.deal.Budget, unit)
}

// ownTrailStops returns the first stop of own coins that were beyond the trail's start at their handover, or nil. A later trade
// would start the trail too, but until then they would have safety orders and no such stop.
func ownTrailStops(p *strategy.Position, trail *strategy.ProfitTrail) []strategy.Stop {
	isNew := p.Own != nil && len(p.Orders) == 0 && p.Stop.IsZero()
	if !isNew || p.Own.MarketPrice.LessThan(trail.Start) {
		return nil
	}
	return []strategy.Stop{{Lot: p.Lot, Price: p.Own.MarketPrice.Mul(one.Sub(trail.Distance))}}
}
