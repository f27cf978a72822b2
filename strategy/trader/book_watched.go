package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// In a perpetual, an order that reduces the position may rest at the exchange, and one that enlarges it never does: after the sale,
// it would open a new position while no node runs. So the book watches the price of a limit entry.

// watchPrices prepares the limit orders of a perpetual's plan. An order whose price has been passed becomes a market order. Of the
// others, sales stay, and entries only wake the strategy.
func (b *Book) watchPrices(plan *strategy.Plan) {
	if !slices.ContainsFunc(plan.Orders, func(t strategy.TargetOrder) bool { return t.Price.IsPositive() }) {
		return
	}
	p := b.ledger.positions.ofLot(0)
	orders := make([]strategy.TargetOrder, 0, 2)
	for _, t := range plan.Orders {
		terms, symbol := strategy.Terms{Short: t.Short}, &b.market.Symbol
		if t.Price.IsPositive() { // it is rounded away from the market, but not to 0
			t.Price = decimal.Max(symbol.LimitPrice(terms.Mirror(t.Side), t.Price), symbol.Filters.TickSize)
		}
		isLive := p != nil && p.Last(t.Side, t.Leg).Live()
		switch {
		case t.Price.IsZero():
		case !buys(t) && !isLive && terms.Better(b.price, t.Price): // as a limit order, it could be outside the price band
			t.Price = decimal.Zero
		case !buys(t):
		case isLive:
			t.Price = decimal.Zero
		case p != nil && p.hasAdded(t.Leg):
			continue
		case terms.Better(t.Price, b.price):
			t.Price = decimal.Zero
		case t.Short:
			plan.Wake.Above = terms.Tighter(plan.Wake.Above, t.Price)
			continue
		default:
			plan.Wake.Below = terms.Tighter(plan.Wake.Below, t.Price)
			continue
		}
		orders = append(orders, t)
	}
	plan.Orders = orders
}

// watchQuote wakes the strategy if a quote has passed the price of an addition, since streaming may be off. Shortly after a fill, the
// quote can be the older price.
func (b *Book) watchQuote(now, at exchange.Micros) {
	p := b.ledger.positions.ofLot(0)
	if !b.perpetual || p == nil || at <= p.lastFill+quoteLag || !b.passedWakePrice() {
		return
	}
	b.now = now
	b.feed.missed = max(b.feed.missed, b.feed.quoted) // a new price shows a trade, which the limit on price age must know
	b.wakeStrategy()
	b.finish(now)
}
