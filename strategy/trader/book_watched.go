package trader

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// In a perpetual, an order that reduces the position may rest at the exchange, and one that enlarges it never does: after the sale,
// it would open a new position while no node runs. So the book watches the price of a limit entry.

// orderHandling specifies how an order in a perpetual's plan is handled.
type orderHandling uint8

const (
	asPlanned orderHandling = iota // a market order, or a sale that rests
	atMarket                       // its price has been passed, so it becomes a market order
	watched                        // an entry that leaves the plan, and wakes the strategy at its price
	usedUp                         // an entry that leaves the plan, because its leg has executed
)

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
		switch b.handlingOf(p, t) {
		case asPlanned:
			orders = append(orders, t)
		case atMarket:
			t.Price = decimal.Zero
			orders = append(orders, t)
		case watched:
			if t.Short {
				plan.Wake.Above = terms.Tighter(plan.Wake.Above, t.Price)
			} else {
				plan.Wake.Below = terms.Tighter(plan.Wake.Below, t.Price)
			}
		case usedUp:
			continue
		}
	}
	plan.Orders = orders
}

// handlingOf returns how to handle an order with a rounded price. p is the open position, or nil.
func (b *Book) handlingOf(p *position, t strategy.TargetOrder) orderHandling {
	terms := strategy.Terms{Short: t.Short}
	isMarketOrder := t.Price.IsZero()
	isSale := !buys(t)
	isLive := p != nil && p.Last(t.Side, t.Leg).Live()
	switch {
	case isMarketOrder:
		return asPlanned
	case isSale && !isLive && terms.Better(b.price, t.Price): // as a limit order, it could be outside the price band
		return atMarket
	case isSale:
		return asPlanned
	case isLive: // the entry is on its way as a market order
		return atMarket
	case additionsOf(p).haveUsed(t.Leg):
		return usedUp
	case terms.Better(t.Price, b.price):
		return atMarket
	default:
		return watched
	}
}

// isOvertaken reports whether a trade is older than a fill that the book knows. A trade from before the open position's first fill has
// passed none of its prices. One from before a grid's latest sale would buy that lot back at the price of the sale.
func (b *Book) isOvertaken(traded exchange.Micros) bool {
	filled := b.ledger.lotSoldAt
	if p := b.ledger.positions.ofLot(0); p != nil {
		filled = max(filled, p.Since)
	}
	return traded < filled && filled-traded <= exchange.MaxStreamDelay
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
