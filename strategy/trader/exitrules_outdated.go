package trader

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A purchase lowers the average price, and with it the stop-loss. A stop that acts on the former level is outdated, and does not end the
// position. Reports arrive in any order, so only the exchange's times and prices say whether the purchase or the stop came first.

// stopHit is a price that has triggered a stop, and its time at the exchange. The zero value is none.
type stopHit struct {
	price decimal.Decimal
	time  exchange.Micros
}

// hitOf returns the lowest price that a filled stop order shows. For other orders, that price is 0.
func hitOf(o *strategy.Order) stopHit {
	return stopHit{decimal.Min(o.StopPrice, exchange.AveragePrice(o.QuoteQuantity, o.ExecutedQuantity)), o.UpdateTime}
}

// survives reports whether a position keeps the coins that a stop order has left, because earlier purchases had lowered its stop
// below the price that was reached. A portfolio's position does not, or the portfolio would buy the sold coins back.
func (e exitRules) survives(p *position, hit stopHit, left decimal.Decimal) bool {
	if e.perpetual || e.followTasks || !hit.price.GreaterThan(e.stopPrice(p)) {
		return false
	}
	return e.symbol.Sellable(left, hit.price) && hit.price.GreaterThan(e.stopAt(p, hit.time))
}

// fallTime is how long before a stop's fill a purchase can belong to the same fall.
const fallTime = 5 * exchange.Second

// stopAt returns the stop-loss that a position had when a stop was hit. A triggered stop takes a moment to fill, so the same fall can
// fill a lower buy order first. That purchase does not count, since the price has passed the stop on its way there.
func (e exitRules) stopAt(p *position, hit exchange.Micros) decimal.Decimal {
	if len(p.Postings) == 0 { // it has had no fill since release 0.10
		return e.stopPrice(p)
	}
	var then strategy.Position
	var fall []strategy.Posting
	for _, k := range p.Postings {
		switch {
		case k.Moved || k.Time < hit-fallTime || then.Bought.IsZero():
			then.Post(&k)
		case k.Time <= hit && k.Bought.IsPositive():
			fall = append(fall, k)
		}
	}
	price := func(k strategy.Posting) decimal.Decimal { return exchange.AveragePrice(k.Cost, k.Bought) }
	slices.SortStableFunc(fall, func(a, b strategy.Posting) int { return cmp.Or(cmp.Compare(a.Time, b.Time), price(b).Cmp(price(a))) })
	stop := func() decimal.Decimal { return p.RoundStop(e.symbol, p.StopLossFrom(e.Exits, then.HeldPrice())) }
	for i := 0; i < len(fall) && price(fall[i]).GreaterThan(stop()); i++ {
		then.Post(&fall[i])
	}
	return stop()
}
