package simulation_test

import (
	"math"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// This file has the rules ordersStay and shownRests.

// missingOrder is a limit order that has ended unasked. Its Quantity is the rest.
type missingOrder struct {
	ownOrder
	since time.Duration
}

func (o *ownOrder) isLimit() bool {
	return o.Type == exchange.Limit || o.Type == exchange.LimitMaker
}

// recordOwn takes an entry about the owner's other coins. No book counts them, and no node may touch their orders.
func (j *judge) recordOwn(m *ownMarket, e *sim.JournalEntry) {
	other := ownMarket{name: m.name}
	quantity, _ := j.book(&other, e)
	if m.other += quantity; e.Event == sim.JournalCancel && e.UserAgent != browser {
		j.violate(ordersStay, "%s has cancelled the owner's order %s", e.UserAgent, e.ClientOrderID)
	}
}

// ended takes an order that has ended. A filled one has no rest, and is forgotten at once.
func (j *judge) ended(o ownOrder) {
	if o.isLimit() && o.id.Leg <= strategy.MaxLeg && j.now > o.book.withdrawnUntil {
		j.missing = append(j.missing, &missingOrder{ownOrder: o, since: j.now})
		j.forgetAsked()
	}
}

// returned takes a new order, which may be the rest of a missing one. A nearer take-profit can change a sale's price; see checkPrices.
func (j *judge) returned(o ownOrder) {
	price := o.Price.InexactFloat64()
	j.missing = slices.DeleteFunc(j.missing, func(m *missingOrder) bool {
		sameLeg := m.book == o.book && m.id.Lot == o.id.Lot && m.id.Leg == o.id.Leg && m.Side == o.Side && o.isLimit()
		sameRest := m.Quantity.Sub(o.Quantity).Abs().InexactFloat64()*price < dustValue
		samePrice := o.book.deal.bidsAt(price, m.Price.InexactFloat64())
		return sameLeg && sameRest && (o.id.Side == exchange.Sell || samePrice) && j.w.applies(ordersStay, false)
	})
}

func near(a, b float64) bool { return math.Abs(a-b) <= slack*b }

// forgetAsked forgets the missing orders whose end the owner may mean. A strategy that runs may change its own, but a deal
// keeps its purchases.
func (j *judge) forgetAsked() {
	j.missing = slices.DeleteFunc(j.missing, func(o *missingOrder) bool {
		b := o.book
		all, l, manual := b.inForce(j.now), b.lots[o.id.Lot], b.strategy.kind == manualOrders
		switch {
		case b.market.untracked, l != nil && l.mayExit, slices.Contains(b.soldOut, o.id.Number):
			return true
		case o.Quantity.Mul(o.Price).InexactFloat64() < dustValue:
			return true
		case o.id.Side == exchange.Sell:
			return l == nil || j.yieldsToPart(o, l) || !manual && anyIntent(all, func(i *intent) bool { return i.status != stopped })
		case l != nil && l.parts.asked != 0 && o.since <= l.parts.known:
			return true
		case !manual:
			return !l.keepsOrder(all, o.id)
		default:
			return anyIntent(all, func(i *intent) bool { return i.status != running || i.halt != "" || i.limited })
		}
	})
}

// checkMissing applies ordersStay.
func (j *judge) checkMissing() {
	j.forgetAsked()
	for _, o := range j.missing {
		b := o.book
		switch {
		case j.now <= max(o.since, j.disturbedUntil, j.unansweredUntil)+b.lots[o.id.Lot].returnBound():
			j.waiting = true
		case j.excuses(b, forMissingLimit[o.id.Side]):
			j.exempt(ordersStay, "alert")
			o.since = j.now
		default:
			j.violate(ordersStay, "the order %s of %s to %s %s at %s has been missing since %.1f, and no alert says so",
				o.ClientOrderID, b, o.Side, o.Quantity, o.Price, o.since.Seconds())
		}
	}
}

// checkPrices applies ordersStay to the prices of a manual position's limit sales: each has the owner's, or that of the take-profit.
func (j *judge) checkPrices(b *ownBook, number int, all []intent) {
	l, wrong := b.lots[number], 0.0
	for _, o := range j.orders {
		price := o.Price.InexactFloat64()
		asked := slices.ContainsFunc(b.prices, func(p float64) bool { return near(price, p) }) || l.mayTakeProfit(all, price)
		if o.book == b && o.id.Lot == number && o.id.Leg <= strategy.MaxLeg && o.isLimit() && o.Side == exchange.Sell && !asked {
			wrong = max(wrong, price)
		}
	}
	lasted := l.repriced.track(j.now, b.strategy.kind == manualOrders && wrong > 0 && j.now >= j.disturbedUntil)
	if j.waiting = j.waiting || l.repriced != 0; lasted > actBound {
		j.violate(ordersStay, "lot %d of %s is offered at %.2f, and the owner has asked for %.2f", number, b, wrong, b.prices)
	}
}

// offered returns the quantity of a position that limit orders close at a price or before it.
func (j *judge) offered(b *ownBook, number int, price float64) (quantity float64) {
	for _, o := range j.orders {
		isSale := o.book == b && o.id.Lot == number && o.isLimit() && o.id.Side == exchange.Sell
		if isSale && signOf(&o.JournalEntry)*(o.Price.InexactFloat64()-price) >= 0 {
			quantity += o.Quantity.InexactFloat64()
		}
	}
	return quantity
}

// checkShownOrders applies shownRests to the stop and the target that a position shows.
func (j *judge) checkShownOrders(b *ownBook, p *api.Position) {
	stop, target, state := p.StopPrice.InexactFloat64(), p.TargetPrice.InexactFloat64(), p.Protection.State
	if state == strategy.ProtectedByExchange || state == strategy.NoStopLoss && stop > 0 && p.Protection.Reason == "" {
		j.w.checks(shownRests)
		if !j.covers(b, p.Lot, stop, 1e-6) {
			j.violate(shownRests, "lot %d of %s shows a stop at %.2f with the protection %q, and the exchange has no such order", p.Lot, b, stop, state)
		}
	}
	said := p.TargetWatched != "" || p.Exit != "" // then a node sells it already
	if target > 0 && j.w.applies(shownRests, said) && j.offered(b, p.Lot, target) == 0 {
		j.violate(shownRests, "lot %d of %s shows a target at %.2f that no node watches, and the exchange has no such order", p.Lot, b, target)
	}
}

// checkTargetOrders applies shownRests to the take-profit that the owner means. On spot, a node may watch it only for a while.
func (j *judge) checkTargetOrders(b *ownBook, number int, all []intent) {
	l, m := b.lots[number], b.market
	target := l.requiredTarget(all)
	rests := (l.held-j.offered(b, number, target*(1+slack)))*m.price < dustValue
	lacking := l.unoffered.track(j.now, target > 0 && !l.perpetual && !l.mayExit && j.now >= j.disturbedUntil && !rests)
	switch {
	case l.unoffered == 0:
	case len(l.given[targetField]) > 0 && j.now < j.unansweredUntil: // its order may be the one that can still arrive
		j.waiting = true
	case lacking <= l.returnBound():
		j.waiting = true
	case j.excuses(b, forMissingLimit[exchange.Sell]):
		j.exempt(shownRests, "alert")
		l.unoffered = 0
	default:
		j.violate(shownRests, "lot %d of %s has had no limit order at its target %.2f for %v, and no alert says so",
			number, b, target, lacking.Round(time.Second))
	}
}

// checkShutdown applies shownRests once all nodes have shut down. A stop that was about to move may still have its former price.
func (j *judge) checkShutdown(began time.Duration) {
	j.observe(func() {
		for _, b := range j.books {
			m := b.market
			said := j.excuses(b, forStopAtShutdown) || slices.ContainsFunc(j.warnings, func(w line) bool {
				return w.at >= began && strings.Contains(w.text, "stop order") && strings.Contains(w.text, m.name+" book="+b.strategy.name)
			})
			for number, l := range b.lots {
				stop, _ := l.requiredStops(b.settled, 0)
				if stop > 0 && !m.untracked && !j.covers(b, number, stop, 1) && j.w.applies(shownRests, said) {
					j.violate(shownRests, "the nodes have shut down without a stop order for %s, and have not said so", b)
				}
			}
		}
	})
}
