package trader

import (
	"errors"
	"fmt"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
)

// An exchange can refuse limit orders that are far from its price. Such an order is not a failure: it waits without a request, and the
// book acts again at the price that brings it within exchange.Symbol.Reach. That concerns the sales of all strategies, and the purchases
// of those with fixed prices. Other purchases would never get nearer, or not be asked for again, so they are refused.

// farOrders has the orders of one side that wait for the price.
type farOrders struct {
	count   int
	nearest decimal.Decimal // the limit of the next one to be placed
}

func (f *farOrders) add(side exchange.Side, limit decimal.Decimal) {
	isNearest := f.count == 0 || limit.GreaterThan(f.nearest) == (side == exchange.Buy)
	if isNearest {
		f.nearest = limit
	}
	f.count++
}

// mayWaitForPrice reports whether the book's far orders of a side wait. A user gets the error of a manual order instead.
func (e *env) mayWaitForPrice(side exchange.Side) bool {
	return e.retryOrders && (side == exchange.Sell || e.repeatsBuys)
}

// isFar reports whether a limit is out of reach at a price.
func isFar(symbol *exchange.Symbol, side exchange.Side, limit, price decimal.Decimal) bool {
	if limit.IsZero() {
		return false
	}
	switch reach := symbol.Reach(side); {
	case reach.IsZero():
		return false
	case side == exchange.Buy:
		return !limit.GreaterThan(price.Mul(reach))
	default:
		return !limit.LessThan(price.Mul(reach))
	}
}

// nearFrom returns the price beyond which a far limit is within reach.
func nearFrom(symbol *exchange.Symbol, side exchange.Side, limit decimal.Decimal) decimal.Decimal {
	return limit.DivRound(symbol.Reach(side), symbol.PriceScale().Places()+exchange.UnitPlaces)
}

// waitsForPrice reports whether the book's order with a limit has to wait.
func (e *env) waitsForPrice(side exchange.Side, limit decimal.Decimal) bool {
	return e.mayWaitForPrice(side) && isFar(&e.market.Symbol, side, limit, e.price)
}

// costsStop reports whether a limit sale would take the place of a stop order that the band no longer accepts. The sale then waits
// until the band does, or until the price reaches its limit.
func (pl *planner) costsStop(p *position, limit decimal.Decimal) bool {
	rests := pl.retryOrders && !pl.perpetual && limit.GreaterThan(pl.price)
	if !rests || !p.hasOrder(exchange.Sell, strategy.StopLeg) {
		return false
	}
	rules := pl.exits()
	return rules.wantsStop(p) && rules.belowBand(rules.stopPrice(p))
}

// saleAwaitsPrice reports whether a position's sale at a limit has to wait.
func (pl *planner) saleAwaitsPrice(p *position, limit decimal.Decimal) bool {
	return pl.waitsForPrice(exchange.Sell, limit) || pl.costsStop(p, limit)
}

// hasFarSale reports whether a sale of the position is out of reach.
func (pl *planner) hasFarSale(p *position) bool {
	return pl.mayOwe && p.has(func(o *strategy.Order) bool { return isOwedSale(o) && pl.waitsForPrice(exchange.Sell, o.AskedPrice()) })
}

// awaitsPrice reports whether the order of a target has to wait, and sees to it that it is placed later. For a purchase, the strategy is
// asked again. A sale is owed, since a script may not repeat it, and the user may stop the strategy.
func (pl *planner) awaitsPrice(p *position, t *strategy.TargetOrder) bool {
	switch {
	case t.Side == exchange.Buy && pl.waitsForPrice(t.Side, t.Price):
		pl.farBuys.add(t.Side, t.Price)
	case t.Side == exchange.Buy || !pl.saleAwaitsPrice(p, t.Price):
		return false
	case !p.Last(t.Side, t.Leg).Owed():
		pl.oweFarSale(p, *t)
	}
	return true
}

func (pl *planner) oweFarSale(p *position, t strategy.TargetOrder) {
	t.Price = pl.limitPrice(&t)
	r := exchange.OrderRequest{Side: t.Side, Type: exchange.Limit, Price: t.Price}
	pl.size(&r, p, &t, p.lockingExit(&t))
	if pl.market.Symbol.Sellable(r.Quantity, r.Price) {
		pl.addOwedSale(p, &t, r.Quantity)
		pl.ledger.save(p)
	}
}

// wakeWhenNear lets the strategy decide again when the next far purchase of its plan can be placed.
func (pl *planner) wakeWhenNear(w *strategy.Wake) {
	if pl.farBuys.count > 0 {
		w.Below = decimal.Max(w.Below, nearFrom(&pl.market.Symbol, exchange.Buy, pl.farBuys.nearest))
	}
}

// owedSales yields the limits of the owed sales, each with its position.
func (pl *planner) owedSales(yield func(*position, decimal.Decimal) bool) {
	if !pl.mayOwe {
		return
	}
	for _, p := range pl.ledger.positions.open {
		for i := range p.Orders {
			isDue := isOwedSale(&p.Orders[i]) && p.followsPlan()
			if isDue && !yield(p, p.Orders[i].AskedPrice()) {
				return
			}
		}
	}
}

// narrowToOwedSales narrows q to the trades at which all owed sales that wait for a price keep waiting. exitRules.narrow has the
// price at which a stop is back in the band.
func (pl *planner) narrowToOwedSales(q *skipRange) {
	for p, limit := range pl.owedSales {
		if pl.waitsForPrice(exchange.Sell, limit) {
			q.above(nearFrom(&pl.market.Symbol, exchange.Sell, limit))
		} else if pl.costsStop(p, limit) {
			q.upTo(limit)
		}
	}
}

// awaitedPrices describes the prices that far orders wait for.
func (pl *planner) awaitedPrices() (waiting []string) {
	symbol := &pl.market.Symbol
	describe := func(side exchange.Side, direction string, far farOrders) {
		if far.count == 0 || symbol.Reach(side).IsZero() {
			return
		}
		from, verb := symbol.LimitPrice(side, nearFrom(symbol, side, far.nearest)), strings.ToLower(string(side))
		waiting = append(waiting, fmt.Sprintf("a price %s %s to place its %s order at %s (the exchange's price band holds back %s)",
			direction, from, verb, symbol.LimitPrice(side, far.nearest), human.Count(far.count, verb+" order")))
	}
	var farSales farOrders
	for p, limit := range pl.owedSales {
		if pl.waitsForPrice(exchange.Sell, limit) {
			farSales.add(exchange.Sell, limit)
		} else if pl.costsStop(p, limit) {
			waiting = append(waiting, fmt.Sprintf("a price of %s to sell position %d (a sell order would replace its stop order, "+
				"which the exchange's price band no longer accepts)", limit, p.Number))
		}
	}
	describe(exchange.Buy, "below", pl.farBuys)
	describe(exchange.Sell, "above", farSales)
	return waiting
}

const (
	// bandDelay is the time between the attempts of a purchase that is still outside the exchange's band.
	bandDelay = exchange.Minute
	// quietBandFailures is how often such an order fails before that is reported. It takes longer than the average price to catch up.
	quietBandFailures = 16
)

// awaitsAverage delays an order that the exchange has refused as too far, because its average price lags behind a fast move.
// It reports whether it has.
func (x *executor) awaitsAverage(p *position, o *strategy.Order, op Operation, err error) bool {
	filter, _ := errors.AsType[*exchange.FilterError](err)
	isBand := filter != nil && filter.Filter == x.market.Symbol.Filters.PercentPriceFilter
	rests := o.Type == exchange.Limit && o.Price.LessThan(x.price) == o.Opens()
	mayWait := !x.perpetual && x.mayWaitForPrice(o.Intent()) && x.backoff.failures[op].count < quietBandFailures
	if !isBand || !rests || !mayWait {
		return false
	}
	x.backoff.fail(op, x.now)
	if o.Opens() {
		x.backoff.delay(op, x.now+bandDelay)
	} else {
		p.saleRefused = true
	}
	return true
}
