package grid

import (
	"errors"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const maxLevels = 100

var errNoBudget = errors.New("the open positions use the whole budget, so the free levels get no buy orders until one is sold: " +
	"raise the budget, or close a position")

// level is a price at which the grid buys. Level i buys in lot i. If a position of a former range has that lot, it takes the next
// free one of i+levels, i+2×levels, and so on.
type level struct {
	price    decimal.Decimal
	buyer    *strategy.Position // has its buy order; may be nil
	occupied bool               // a position has bought nearer to this level than to any other
}

// planPurchases adds the buy orders of the free levels below the price to a plan, the highest first.
func (g *grid) planPurchases(in *strategy.Input, plan *strategy.Plan, lower, step decimal.Decimal) {
	var room [maxLevels]level
	levels := room[:g.levels]
	for i := range levels {
		levels[i].price = lower.Add(step.Mul(decimal.NewFromInt(int64(i))))
	}
	former, present := g.assign(levels, step, in.Positions)
	sales := len(plan.Orders)
	for i := g.levels - 1; i >= 0; i-- {
		switch l := &levels[i]; {
		case l.occupied:
		case l.price.LessThan(in.Price) || l.buyer.Last(exchange.Buy, 0).Live():
			plan.Orders = append(plan.Orders, strategy.TargetOrder{Lot: g.lotOf(in, l, i), Side: exchange.Buy, Price: l.price, Spend: g.spend})
		default:
			plan.Wake.Above = l.price // the lowest such level remains
		}
	}
	if former && len(plan.Orders) > sales && !g.fitBudget(in, plan, sales) && !present {
		plan.Warning = errNoBudget
	}
}

// assign gives the levels their positions. It reports whether any has bought with former settings, which is at another price or for
// more than a level's amount, and whether any has bought with the present ones.
func (g *grid) assign(levels []level, step decimal.Decimal, positions []*strategy.Position) (former, present bool) {
	for _, p := range positions {
		own, buy := &levels[p.Lot%len(levels)], p.Last(exchange.Buy, 0)
		switch atOwn := buy == nil || buy.AskedPrice().Equal(own.price); { // without a purchase, it sells the remainder
		case atOwn && hasBought(p):
			own.occupied = true
			isLarger := buy != nil && buy.QuoteQuantity.GreaterThan(g.spend)
			former, present = former || isLarger, present || !isLarger
		case atOwn:
			own.buyer = p
		case p.Bought.IsPositive():
			former = true
			if i := p.BuyPrice().Sub(levels[0].price).DivRound(step, 0).IntPart(); i >= 0 && i < int64(len(levels)) {
				levels[i].occupied = true
			}
		}
	}
	return former, present
}

// lotOf returns the lot in which the level at an index buys.
func (g *grid) lotOf(in *strategy.Input, l *level, at int) int {
	if l.buyer != nil {
		return l.buyer.Lot
	}
	for hasBought(in.Position(at)) {
		at += g.levels
	}
	return at
}

// fitBudget cuts the purchases of a plan, which begin at an index, to what the positions leave of the budget. The farthest shrink or
// go. A new order waits until the orders that make room for it have ended. It reports whether any purchase fits.
func (g *grid) fitBudget(in *strategy.Input, plan *strategy.Plan, first int) bool {
	left := g.spend.Mul(decimal.NewFromInt(int64(g.levels)))
	var ordered decimal.Decimal
	for _, p := range in.Positions {
		switch buy := p.Last(exchange.Buy, 0); {
		case buy.Live():
			ordered = ordered.Add(buy.Price.Mul(buy.OriginalQuantity))
		case buy != nil:
			left = left.Sub(decimal.Min(p.Invested(), buy.QuoteQuantity)) // the trader sees to dust
		}
	}
	free, purchases := left.Sub(ordered), plan.Orders[first:]
	plan.Orders = plan.Orders[:first]
	for i, t := range purchases {
		if left.LessThan(g.spend) && !g.isWorthBuying(left, t.Price) {
			return i > 0
		}
		t.Spend = decimal.Min(left, g.spend)
		left = left.Sub(t.Spend)
		if !in.Position(t.Lot).Last(exchange.Buy, 0).Live() {
			free = free.Sub(t.Spend)
			if free.IsNegative() {
				continue
			}
		}
		plan.Orders = append(plan.Orders, t)
	}
	return true
}

// isWorthBuying reports whether an amount buys so much that half of it could still be sold.
func (g *grid) isWorthBuying(amount, price decimal.Decimal) bool {
	return g.market.Symbol.Sellable(g.market.Symbol.Affordable(amount, price.Add(price)), price)
}
