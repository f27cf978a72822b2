package grid

import (
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Adopt implements strategy.Adopter. It fills the levels above the price, the nearest first. None gets more than its part of the
// budget, at the coins' cost or at the price.
func (*grid) Adopt(m strategy.Market, p strategy.Params, c strategy.Coins) (plan strategy.OwnPlan, _ error) {
	instance, err := newGrid(m, p)
	if err != nil {
		return plan, err
	}
	g := instance.(*grid)
	if g.follows() {
		plan.Memory = m.Price
	}
	lines, first := g.lines(m.Price), 0
	for first < g.levels && lines.at(first).LessThan(m.Price) {
		first++
	}
	if first == g.levels {
		return plan, fmt.Errorf("no level is above the price of %s: raise upper", m.Price)
	}
	price := decimal.Max(c.Price, m.Price)
	each, left := m.Symbol.Affordable(g.spend, price), c.Quantity
	for i := first; i < g.levels && left.IsPositive() && m.Symbol.Sellable(each, m.Price); i++ {
		lot := strategy.OwnLot{Lot: i, Quantity: each, Level: lines.at(i)}
		if !m.Symbol.Sellable(left.Sub(each), m.Price) {
			lot.Quantity = left
		}
		left = left.Sub(lot.Quantity)
		plan.Lots = append(plan.Lots, lot)
	}
	if left.IsPositive() {
		needed := c.Quantity.Mul(price).Mul(p["levels"]).Div(decimal.NewFromInt(int64(g.levels - first)))
		return plan, fmt.Errorf("the levels above the price, %d of %d, take only %s: give less, raise --budget to about %s, or raise the range",
			g.levels-first, g.levels, c.Quantity.Sub(left), needed.Round(2))
	}
	return plan, nil
}
