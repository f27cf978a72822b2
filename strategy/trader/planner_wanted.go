package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Nothing in this file has side effects. It decides which sell orders should rest; planner.converge places and cancels them.

// restingOrder is a sell order that should rest at the exchange: a limit order, a stop order, or both as an OCO. With neither,
// its coins should have no order.
type restingOrder struct {
	live              *strategy.Order // the order that has these coins now, or the limit order of their OCO; nil: none
	hasLimit, hasStop bool
	limit, stop       decimal.Decimal // prices
	quantity          decimal.Decimal // includes what live has sold
}

// stopOf returns the live stop order that is o or forms an OCO with it, or nil.
func (p *position) stopOf(o *strategy.Order) *strategy.Order {
	if o.Type.HasStopPrice() {
		return o
	}
	if stop := p.order(o.Pair); stop.Live() {
		return stop
	}
	return nil
}

// keep makes r the live order o as it is.
func (r *restingOrder) keep(p *position, o *strategy.Order) {
	r.live, r.quantity, r.hasLimit, r.limit = o, o.OriginalQuantity, !o.Type.HasStopPrice(), o.Price
	if stop := p.stopOf(o); stop != nil {
		r.hasStop, r.stop = true, stop.StopPrice
	}
}

// matches reports whether the live order o has the terms of r.
func (r *restingOrder) matches(p *position, o *strategy.Order) bool {
	stop := p.stopOf(o)
	switch {
	case r.hasLimit == o.Type.HasStopPrice(), r.hasStop != (stop != nil):
		return false
	case r.hasLimit && !r.limit.Equal(o.Price), r.hasStop && !r.stop.Equal(stop.StopPrice):
		return false
	default:
		return r.quantity.Equal(o.OriginalQuantity)
	}
}

// wantedOrders appends the orders that should rest for a position: one for each live order that can change, and last one for the
// coins without an order. A live order that is not listed stays, as all do while the position waits for fills or outcomes.
func (pl *planner) wantedOrders(wanted []restingOrder, p *position) []restingOrder {
	if p.Perpetual() {
		return pl.wantedReduceOnly(wanted, p)
	}
	if !p.holding() {
		return wanted
	}
	hasExit := p.HasStopLoss(&pl.settings.Exits) || pl.exits().hasTakeProfit(p)
	if !hasExit && !p.has(isRestingExit) {
		return wanted
	}
	if p.busy() || p.filling(pl.now) {
		return wanted
	}
	for i := range p.Orders {
		if o := &p.Orders[i]; holdsCoins(o) {
			wanted = append(wanted, make([]restingOrder, 1)...)
			want := &wanted[len(wanted)-1]
			if want.keep(p, o); want.hasLimit {
				pl.reviseLimit(want, p)
			} else {
				pl.revisePlainStop(want, p)
			}
		}
	}
	if !hasExit || p.has(isPlainStop) { // a position has one plain stop, which grows when it is replaced
		return wanted
	}
	free := p.unsold(nil)
	if !pl.sellable(free) || pl.saleWaits(p) {
		return wanted
	}
	want := restingOrder{quantity: pl.market.Symbol.FloorQuantity(free)}
	if pl.setTarget(&want, p, want.quantity) {
		return append(wanted, want)
	}
	if pl.hasRoomForStop(p, want.quantity) {
		want.hasStop, want.stop = true, pl.exits().stopPrice(p)
		return append(wanted, want)
	}
	return wanted
}

// reviseLimit revises a live limit order, which is the strategy's or a take-profit, and the stop of its OCO.
func (pl *planner) reviseLimit(want *restingOrder, p *position) {
	o, rules := want.live, pl.exits()
	if o.Role() == strategy.RoleTakeProfit {
		if !rules.hasTakeProfit(p) {
			want.hasLimit = false
			return
		}
		// An OCO stays at a higher step of the table while its stop could not be placed again. The node watches the lower target.
		target := rules.targetPrice(p)
		higherStep := len(rules.TakeProfitTable) > 0 && want.hasStop && o.Price.GreaterThan(target)
		stays := higherStep && (pl.saleWaits(p) || !pl.canFollow(p, o))
		if !stays && !o.Price.Equal(target) {
			want.limit = target
			return
		}
	}
	if want.hasStop {
		pl.reviseStop(want, p)
	} else if unsold := o.Unsold(); pl.canPair(p, o.Price, unsold) && pl.sellable(unsold) {
		want.hasStop, want.stop = true, rules.stopPrice(p)
	}
}

// revisePlainStop revises a live stop order without a limit order. It takes further coins, or becomes an OCO if the take-profit
// table has reached a step since it was placed: there was none before, or its target was outside the exchange's price band.
func (pl *planner) revisePlainStop(want *restingOrder, p *position) {
	o := want.live
	if free := p.unsold(nil); pl.sellable(free) {
		if pl.replaceStop(want, p, p.unsold(o)) {
			want.quantity = want.quantity.Add(pl.market.Symbol.FloorQuantity(free))
		}
		return
	}
	if step := pl.settings.TakeProfitTable.Step(pl.exits().tableTime(p) - p.Since); step != nil && step.Age > 0 && !pl.saleWaits(p) {
		isNew := o.SendBy-pl.executor.sendTimeout < pl.estimate.deadline(p.Since+step.Age.Micros())
		if isNew && pl.canFollow(p, o) && pl.setTarget(want, p, o.Unsold()) {
			return
		}
	}
	pl.reviseStop(want, p)
}

// reviseStop revises the price of a live stop order. It follows a stop that the strategy has raised only after moveDelay.
func (pl *planner) reviseStop(want *restingOrder, p *position) {
	stop, rules := p.stopOf(want.live), pl.exits()
	switch {
	case rules.lags(p, stop):
		delayed := pl.now < stop.SendBy+moveDelay || pl.saleWaits(p) && !p.saleRefused
		if !delayed && pl.canFollow(p, stop) {
			want.stop = rules.stopPrice(p)
		}
	case !p.HasStopLoss(rules.Exits) || !stop.StopPrice.Equal(rules.stopPrice(p)):
		pl.replaceStop(want, p, stop.Unsold())
	}
}

// replaceStop gives an outdated stop order the position's stop-loss, and reports whether it has. The order stays if the exchange
// would refuse a successor for the quantity. But one above the stop-loss would sell too early, so it stays only if the successor
// enters the price band before that.
func (pl *planner) replaceStop(want *restingOrder, p *position, quantity decimal.Decimal) bool {
	rules := pl.exits()
	if !p.HasStopLoss(rules.Exits) {
		want.hasStop = false
		return true
	}
	price := rules.stopPrice(p)
	harmless := !price.LessThan(want.stop) || rules.belowBand(price) && price.GreaterThan(rules.symbol.LowestStop(want.stop))
	if harmless && !pl.acceptsStop(p, quantity) {
		return false
	}
	want.stop = price
	return true
}

// setTarget makes want a take-profit for a quantity, with a stop-loss if possible. It reports false if the position has no
// take-profit, or the exchange's rules exclude it: then the node watches it, and the stop-loss rests alone.
func (pl *planner) setTarget(want *restingOrder, p *position, quantity decimal.Decimal) bool {
	rules := pl.exits()
	if !rules.hasTakeProfit(p) {
		return false
	}
	r := exchange.OrderRequest{Symbol: p.Symbol, Side: exchange.Sell, Type: exchange.Limit, Quantity: quantity, Price: rules.targetPrice(p)}
	alone := p.Target.IsZero() && !p.HasStopLoss(rules.Exits) // no stop depends on it, so a refusal is reported and retried
	if !alone && rules.symbol.CheckOrder(&r, exchange.MarketState{AveragePrice: pl.price}) != nil {
		return false
	}
	want.hasLimit, want.limit = true, r.Price
	if want.live == nil && pl.canPair(p, r.Price, quantity) {
		want.hasStop, want.stop = true, rules.stopPrice(p)
	}
	return true
}

// wantedReduceOnly is the part of wantedOrders for a perpetual, where only one stop rests. That locks nothing, so it stays during
// an exit, and until the exchange has accepted its successor.
func (pl *planner) wantedReduceOnly(wanted []restingOrder, p *position) []restingOrder {
	if p.Held.Sign() <= 0 || pl.superseded(p) {
		return wanted
	}
	var want restingOrder
	for i := len(p.Orders) - 1; i >= 0; i-- {
		switch o := &p.Orders[i]; {
		case !isLiveStop(o) || o.Canceling:
		case want.live != nil:
			wanted = append(wanted, restingOrder{live: o})
		case inFlight(o) || !isStandby(o):
			return wanted
		default:
			want.keep(p, o)
		}
	}
	closing := p.has(func(o *strategy.Order) bool { return isMarketSale(o) && o.Live() && o.State != strategy.Unknown })
	if closing || p.filling(pl.now) {
		return wanted
	}
	rules, quantity := pl.exits(), pl.market.Symbol.FloorQuantity(p.Held)
	price, current := rules.stopPrice(p), false
	if o := want.live; o != nil && want.quantity.Equal(quantity) {
		current = want.stop.Equal(price) || rules.lags(p, o) && pl.now < o.SendBy+moveDelay
	}
	if !current && pl.hasRoomForStop(p, quantity) {
		want.hasStop, want.stop, want.quantity = true, price, quantity
	}
	if want.hasStop {
		wanted = append(wanted, want)
	}
	return wanted
}

// saleWaits reports whether the position's sell orders are delayed after a failure.
func (pl *planner) saleWaits(p *position) bool {
	return pl.executor.backoff.waits(Operation{p.Lot, Selling}, pl.now)
}

// acceptsStop reports whether the exchange would accept a stop order for a quantity of the position now, given a slot.
func (pl *planner) acceptsStop(p *position, quantity decimal.Decimal) bool {
	if pl.executor.backoff.waits(Operation{p.Lot, Protecting}, pl.now) || pl.market.Symbol.Halted() != "" {
		return false
	}
	stop := pl.exits().stopPrice(p)
	return p.Better(pl.price, stop) && !pl.exits().belowBand(stop) && !strategy.AboveMarketLimit(&pl.market.Symbol, quantity, stop)
}

// hasRoomForStop reports whether the position has a stop-loss, and the exchange would accept a further order for it.
func (pl *planner) hasRoomForStop(p *position, quantity decimal.Decimal) bool {
	return p.HasStopLoss(&pl.settings.Exits) && pl.executor.freeStops() > 0 && pl.acceptsStop(p, quantity)
}

// canPair reports whether a limit order can become an OCO now.
func (pl *planner) canPair(p *position, limit, quantity decimal.Decimal) bool {
	return limit.GreaterThan(pl.price) && pl.hasRoomForStop(p, quantity)
}

// canFollow reports whether a new stop order could follow at once if a sell order were cancelled: its price is committed, this
// node stays, and the exchange would accept it.
func (pl *planner) canFollow(p *position, o *strategy.Order) bool {
	return pl.executor.allCommitted() && !pl.leaving && pl.acceptsStop(p, o.Unsold())
}
