package dca

import (
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// PlannedLoss returns what a new position has lost, with its fees, when the price reaches its last safety order. Orders beyond its stop
// do not count. The market must have a price.
func PlannedLoss(m strategy.Market, s *strategy.Settings) (loss decimal.Decimal, _ error) {
	orders, err := Purchases(m, s)
	if err != nil {
		return loss, err
	}
	return lossOf(m, directionOf(s), orders), nil
}

// OwnLoss is PlannedLoss for a position that begins with the user's own coins. It counts from their value at the handover.
func OwnLoss(m strategy.Market, s *strategy.Settings, p *strategy.Position) (decimal.Decimal, error) {
	orders, err := PlanOf(m, s, p, p.Since)
	if err != nil {
		return decimal.Zero, err
	}
	orders[0].Price, orders[0].Amount = p.Own.MarketPrice, p.Own.MarketPrice.Mul(p.Own.Quantity)
	return lossOf(m, p.Terms, orders), nil
}

func lossOf(m strategy.Market, terms strategy.Terms, orders []Purchase) (loss decimal.Decimal) {
	var held, cost decimal.Decimal
	for i, o := range orders {
		if i > 0 && orders[i-1].Stop.Sign() > 0 && terms.Stopped(o.Price, orders[i-1].Stop) {
			break
		}
		loss = terms.Signed(cost.Sub(held.Mul(o.Price))).Add(cost.Mul(m.Fee))
		quantity := o.Quantity
		if !m.Symbol.Perpetual() {
			quantity = o.Amount.DivRound(o.Price, places)
		}
		held, cost = held.Add(quantity), cost.Add(quantity.Mul(o.Price))
	}
	return loss
}
