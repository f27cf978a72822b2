package simulation_test

import (
	"maps"
	"regexp"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const stopField, targetField = "own_stop", "own_target"

// priceRequest is a request that gives a position own prices.
type priceRequest struct {
	lot    int
	prices exitFlags
	until  time.Duration // a position that is opened before this time may get them
	opens  *int64        // the number of the position that certainly begins with them, or nil
}

const anyLot = -1

// ownPrice is a value that a position's own stop or target may have until a time. Without a request, it is that of its script, if any.
type ownPrice struct {
	request *priceRequest
	until   time.Duration
}

// ownPrices are the values that may be in force, by their names in the API. As with intents, a rule demands what all of them demand.
type ownPrices map[string][]ownPrice

// allow adds a value that may be in force from now on.
func (all ownPrices) allow(name string, r *priceRequest) {
	if len(all[name]) == 0 {
		all[name] = []ownPrice{{until: forever}}
	}
	all[name] = append(all[name], ownPrice{r, forever})
}

func (all ownPrices) allowAll(r *priceRequest) {
	for name := range r.prices {
		all.allow(name, r)
	}
}

// settle ends the values that a request replaces.
func (all ownPrices) settle(r *priceRequest, known time.Duration) {
	for name := range r.prices {
		for n := range all[name] {
			all[name][n].until = min(all[name][n].until, known)
		}
	}
	all.allowAll(r)
}

func (all ownPrices) remove(is func(ownPrice) bool) {
	for name := range all {
		all[name] = slices.DeleteFunc(all[name], is)
	}
}

// prolong keeps the replaced values until a time.
func (all ownPrices) prolong(until time.Duration) {
	for _, values := range all {
		for n := range values {
			values[n].until = max(values[n].until, until)
		}
	}
}

// inherit takes the values of a position that this one continues, certainly or perhaps.
func (all ownPrices) inherit(former ownPrices, certain bool) {
	for name, values := range former {
		all[name] = slices.Clone(values)
		if !certain {
			all.allow(name, nil)
		}
	}
}

func (all ownPrices) values(name string, scripts float64) (values []float64) {
	if len(all[name]) == 0 {
		return []float64{scripts}
	}
	for _, p := range all[name] {
		if p.request == nil {
			values = append(values, scripts)
		} else {
			values = append(values, p.request.prices[name])
		}
	}
	return values
}

// extremes returns the prices that are reached last and first, as stops of this position. 0 is none.
func (l *lot) extremes(prices []float64) (last, first float64) {
	last = prices[0]
	for _, price := range prices {
		first = l.tighter(first, price)
		if l.tighter(last, price) == last {
			last = price
		}
	}
	return last, first
}

// ownStops returns the loosest and the tightest own stop that may be in force. A script can raise a lowered one again.
func (l *lot) ownStops() (must, may float64) {
	must, may = l.extremes(l.given.values(stopField, l.ownStop))
	return must, l.tighter(may, l.mayOwnStop)
}

// ownTargets returns the farthest and the nearest own target that may be in force.
func (l *lot) ownTargets() (must, may float64) {
	opposite := &lot{sign: -l.sign}
	must, _ = opposite.extremes(l.given.values(targetField, l.ownTarget))
	_, may = opposite.extremes(l.given.values(targetField, l.mayOwnTarget))
	return must, may
}

// givePrices is called before a request with own prices. The arguments of answered report whether they certainly apply, whether the
// request may have been accepted, and whether its purchase may still come.
func (j *judge) givePrices(b *ownBook, number int, prices exitFlags) (answered func(certain, possible, pending bool)) {
	r := &priceRequest{lot: number, prices: prices, until: forever}
	each := func(do func(ownPrices)) {
		for _, l := range []*lot{b.lots[number], b.previous} {
			if l != nil {
				do(l.given)
			}
		}
	}
	j.observe(func() {
		b.requests = append(b.requests, r)
		each(func(all ownPrices) { all.allowAll(r) })
		if _, moves := prices[stopField]; moves && b.ceiling != nil {
			b.ceiling.stop = 0
		}
	})
	return func(certain, possible, pending bool) {
		j.observe(func() {
			j.active, b.changed = j.now, j.known()
			if !possible || !pending {
				r.until = j.now
			}
			if certain {
				j.count(givenPrices)
				each(func(all ownPrices) { all.settle(r, j.known()) })
			} else if !possible {
				each(func(all ownPrices) { all.remove(func(p ownPrice) bool { return p.request == r }) })
			}
		})
	}
}

// carryPrices takes a purchase, which may bring the prices of a request, or the target of its script.
func (j *judge) carryPrices(b *ownBook, id trader.OrderID, isNew bool) {
	l := b.lots[id.Lot]
	for _, r := range b.requests {
		if isNew && r.opens != nil && *r.opens == id.Number && len(l.given) == 0 {
			l.given.settle(r, j.now)
		} else if (r.lot == id.Lot || r.lot == anyLot && isNew) && j.now < r.until {
			l.given.allowAll(r)
		}
	}
	if l.mayOwnTarget != 0 && len(l.given) > 0 {
		l.given.allow(targetField, nil)
	}
}

// pricePurchase is called before a manual purchase with own prices. It opens a position of its own, which only the answer names.
func (j *judge) pricePurchase(b *ownBook, prices exitFlags) (answered func(opened *api.Position, accepted, repeated bool)) {
	r := &priceRequest{lot: anyLot, prices: prices, until: forever}
	j.observe(func() { b.requests = append(b.requests, r) })
	return func(opened *api.Position, accepted, repeated bool) {
		if !accepted && repeated {
			return
		}
		j.observe(func() {
			r.until = 0
			if accepted {
				r.opens = &opened.Number
				j.count(pricedPurchase)
			}
			for number, l := range b.lots {
				l.given.remove(func(p ownPrice) bool { return p.request == r })
				if accepted && number == opened.Lot {
					l.given.settle(r, j.now)
				}
			}
		})
	}
}

// checkPriceWarnings applies stopsHold to the answer to own prices. It must warn if a setting acts first, or if no stop is left.
func (j *judge) checkPriceWarnings(b *ownBook, l *lot, prices exitFlags, warnings []string) {
	j.observe(func() {
		stop, named := prices[stopField]
		need := func(warning *regexp.Regexp, applies func(*intent) bool) {
			needed := len(l.pastBases) == 1 && !l.mayExit && everyIntent(b.inForce(j.now), applies)
			if needed && j.w.applies(stopsHold+" (warnings)", false) && !slices.ContainsFunc(warnings, warning.MatchString) {
				j.violate(stopsHold, "%s has got the prices %v, and the warnings %q lack %q", b, prices, warnings, warning)
			}
		}
		if named && stop == 0 {
			need(warnsOfNoStop, func(i *intent) bool { return l.stopLoss(i, l.average, 0) == 0 && i.exit("trailing_stop") == 0 })
		}
		need(warnsOfNearerStop, func(i *intent) bool { return stop > 0 && l.beyond(stop, l.stopLoss(i, l.average, 0), slack) })
		need(warnsOfNearerSale, func(i *intent) bool {
			profit := l.takeProfit(i, l.average, 0)
			return profit > 0 && l.beyond(profit, prices[targetField], slack)
		})
	})
}

// isControlled reports whether the owner may have sold a part of a position, or given it prices.
func (l *lot) isControlled() bool { return l != nil && (len(l.given) > 0 || l.parts.asked != 0) }

// returnBound returns the time for which a limit order of a position, which may be nil, may leave the exchange.
func (l *lot) returnBound() time.Duration {
	if l.isControlled() {
		return stopOrderBound
	}
	return actBound
}

// checkFormerOrders finds the orders that would trade unasked: exits at prices that the owner or a script has taken back, and bids after
// a part.
func (j *judge) checkFormerOrders(b *ownBook, number int, all []intent) {
	l, former, rule := b.lots[number], "", soldAsAsked
	if !l.isControlled() && !l.moving.mustWait {
		return
	}
	_, stop := l.ownStops()
	stop = l.tighter(stop, l.tightestTrailingOrder(all))
	for _, i := range all {
		for _, base := range l.pastBases {
			stop = l.stopLoss(&i, base, stop)
		}
	}
	for _, id := range slices.Sorted(maps.Keys(j.orders)) {
		switch o := j.orders[id]; {
		case o.book != b || o.id.Lot != number:
		case o.id.Side == exchange.Buy && l.parts.forbidPurchase(j.now):
			former, rule = id, boughtAsAsked
		case o.Type.HasStopPrice() && (stop == 0 || l.beyond(stop, o.StopPrice.InexactFloat64(), slack)),
			o.isLimit() && o.id.Leg > strategy.MaxLeg && !l.mayTakeProfit(all, o.Price.InexactFloat64()):
			former, rule = id, soldAsAsked
		}
	}
	lasted := l.outdated.track(j.now, former != "" && !l.mayExit && j.now >= max(j.disturbedUntil, j.unansweredUntil))
	j.waiting = j.waiting || l.outdated != 0
	if lasted > actBound {
		j.violate(rule, "lot %d of %s still has the order %s, which the owner does not mean any more", number, b, former)
	}
}

// countOwnExit takes an exit's fill.
func (j *judge) countOwnExit(l *lot, price float64) {
	stop, target := l.given.values(stopField, 0)[0], l.given.values(targetField, 0)[0]
	if l.beyond(price, stop, -slack) || target > 0 && l.beyond(target, price, -slack) {
		j.count(soldAtOwnPrice)
	}
}
