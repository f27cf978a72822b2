package simulation_test

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// planHolds: each order of a deal has the price and the amount that follow from its first purchase, and from the parameters that were
// in force then. Any further purchase is one that the owner has added to this deal. ordersStay keeps the orders from being cancelled.
const planHolds checkertest.Rule = "plan-holds"

// The cases that the runs count.
const (
	formerPlan, addedFunds checkertest.Rule = "order of a former plan", "added funds"
	finishingPurchase      checkertest.Rule = "purchase while finishing"
)

// planRules must apply in the histories of -deals.
var planRules = []checkertest.Rule{planHolds, formerPlan, addedFunds, finishingPurchase}

// dealParams are dca's parameters by their names. They are never changed in place.
type dealParams map[string]float64

// dealDefaults are those of the manual.
var dealDefaults = dealParams{"safety_orders": 5, "deviation": 0.01, "step_scale": 1.5, "volume_scale": 1.5, "first_scale": 1}

// with returns the parameters after others were given.
func (p dealParams) with(given fields) dealParams {
	all := exitFlags(dealDefaults).with(exitFlags(p))
	for name, value := range given {
		all[name], _ = strconv.ParseFloat(fmt.Sprint(value), 64) // the owner gives only numbers
	}
	return dealParams(all)
}

// safetyOrder returns a leg's distance from the first purchase, and its amount as a multiple of that.
func (p dealParams) safetyOrder(leg int) (distance, multiple float64) {
	for n := range leg {
		distance += p["deviation"] * math.Pow(p["step_scale"], float64(n))
	}
	return distance, math.Pow(p["volume_scale"], float64(leg-1)) / p["first_scale"]
}

// span is the range of a value that the judge cannot know exactly.
type span struct{ low, high float64 }

func (s span) with(x float64) span { return span{min(s.low, x), max(s.high, x)} }

// ownDeal is a position of dca according to the owner's commands and the journal.
type ownDeal struct {
	first  trader.OrderID
	began  []intent // that may have been in force at its first order
	budget float64  // the most that its strategy may have had then

	quantity, value float64 // of its first purchase
	firstPrices     span    // that a node may have seen before that
	prices          span    // since then
	mayBeCut        bool    // by a risk limit
	// left is what the owner's coins leave of the budget, or nil. value and quantity then give only the price at the handover.
	left *span

	spent     map[int]float64 // by leg; margin for a perpetual
	requests  int             // to add funds, unless they were refused
	funds     float64         // their sum
	ordered   []int           // the legs of their orders
	addsUntil time.Duration   // when their withdrawal is known
}

// addedCost returns what the added orders have spent.
func (d *ownDeal) addedCost() (sum float64) {
	for n := range d.requests {
		sum += d.spent[strategy.FirstAddedLeg+n]
	}
	return sum
}

// finish means "no new deals". Only a book that still buys keeps its safety orders.
func (i *intent) finish() {
	i.keepsDeal = i.keepsDeal || i.status == running
	i.status = finishing
}

// mayOrder reports whether the status and the halt allow the purchase of a leg.
func (i *intent) mayOrder(leg int) bool {
	finishesDeal := i.keepsDeal && i.params != nil && leg > 0
	return (i.status == running || finishesDeal) && i.halt == ""
}

// withDeal returns the meanings for a position: a deal keeps the parameters with which it has begun.
func (l *lot) withDeal(all []intent) (own []intent) {
	if l.deal == nil {
		return all
	}
	for _, i := range all {
		for _, then := range l.deal.began {
			i.params = then.params
			own = append(own, i)
		}
	}
	return own
}

// followDeal takes the present price and limits.
func (b *ownBook) followDeal(all []intent) {
	if d := b.deal; d != nil {
		d.prices = d.prices.with(b.market.price)
		d.mayBeCut = d.mayBeCut || anyIntent(all, func(i *intent) bool { return i.budgetLimit > 0 })
	}
}

// beginDeal takes the order for a first purchase of dca.
func (j *judge) beginDeal(b *ownBook, id trader.OrderID) {
	if d := b.deal; d != nil && d.first.Prefix != "" && positionOf(d.first) == positionOf(id) && d.quantity > 0 {
		return
	}
	m := b.market
	d := &ownDeal{first: id, began: slices.Clone(b.inForce(j.now)), spent: make(map[int]float64), prices: span{m.price, m.price}}
	if m.former > 0 && j.now < max(m.moved+pollLag, j.disturbedUntil) {
		d.prices = d.prices.with(m.former)
	}
	for _, i := range d.began {
		d.budget = max(d.budget, j.allowed(b.strategy, &i))
	}
	b.deal = d
}

// fill takes a purchase. d may be nil.
func (d *ownDeal) fill(leg int, e *sim.JournalEntry) {
	if d == nil {
		return
	}
	value := e.Quantity.Mul(e.Price).InexactFloat64()
	d.spent[leg] += value / float64(max(e.Leverage, 1))
	if leg == 0 {
		d.quantity, d.value = d.quantity+e.Quantity.InexactFloat64(), d.value+value
		d.firstPrices = d.prices
	}
}

// dealBudget returns the most that a strategy's open deals may cost, with their added funds. It is 0 if there is no deal.
func (j *judge) dealBudget(s *ownStrategy) float64 {
	var budget, added float64
	for _, b := range j.booksOf(s) {
		if l := b.lots[0]; l != nil && l.deal != nil {
			budget, added = max(budget, l.deal.budget), added+l.deal.addedCost()
		}
	}
	return budget + added
}

// checkPlan applies planHolds to a new order of dca.
func (j *judge) checkPlan(b *ownBook, id trader.OrderID, e *sim.JournalEntry) {
	d, l := b.deal, b.lots[id.Lot]
	if d == nil || l == nil || b.market.untracked {
		return
	}
	var fits func(*intent) bool
	switch isLimit := (&ownOrder{JournalEntry: *e}).isLimit(); {
	case id.Side == exchange.Sell && isLimit && id.Leg == 0:
		fits = func(then *intent) bool { return l.maySellAt(then.params, b.inForce(j.now), e.Price.InexactFloat64()) }
	case id.Side == exchange.Sell, id.Leg == 0:
		return
	case id.Leg >= strategy.FirstAddedLeg:
		j.checkAdded(b, id.Leg, e)
		return
	default:
		fits = func(then *intent) bool { return l.isSafetyOrder(then.params, id.Leg, e) }
	}
	j.w.checks(planHolds)
	if !anyIntent(d.began, fits) {
		j.violate(planHolds, "%s has the order %s for %s at %s, and its deal has begun with %.2f at %.2f and %v",
			b, e.ClientOrderID, e.Quantity, e.Price, d.spent[0], d.value/d.quantity, d.began[0].params)
	}
	if !anyIntent(b.inForce(j.now), fits) {
		j.w.checks(formerPlan)
	}
}

// maySellAt reports whether a price is that of a deal's profit target, or of a nearer take-profit.
func (l *lot) maySellAt(p dealParams, all []intent, price float64) bool {
	const fees = 0.002
	return slices.ContainsFunc(l.pastBases, func(average float64) bool {
		target := l.worse(average, -p["profit_target"]-fees)
		hasTakeProfit := anyIntent(all, func(i *intent) bool { return i.exit("take_profit") > 0 })
		_, own := l.ownTargets()
		raised := protocol == okxSpot && target < price && price < l.deal.prices.high // OKX raises one that is far below the market
		return near(price, target) || raised || (hasTakeProfit || own > 0) && l.beyond(price, target, 0)
	})
}

// isSafetyOrder reports whether an order is the rest of a leg of a deal with some parameters.
func (l *lot) isSafetyOrder(p dealParams, leg int, e *sim.JournalEntry) bool {
	d := l.deal
	distance, multiple := p.safetyOrder(leg)
	level := l.worse(d.value/d.quantity, distance)
	atLevel, first := d.bidsAt(e.Price.InexactFloat64(), level), span{d.value, d.value}
	if l.perpetual { // a market order, whose contracts were counted at a price that its node has seen
		atLevel = l.beyond(d.prices.low, level, -slack) || l.beyond(d.prices.high, level, -slack)
		first = span{d.quantity * d.firstPrices.low / l.leverage, d.quantity * d.firstPrices.high / l.leverage}
	}
	if d.left != nil {
		first = p.firstBeside(*d.left)
	}
	amount := d.amountWith(leg, e)
	if !l.perpetual { // OKX may have lowered its price
		amount = amount.with(d.spent[leg] + e.Quantity.InexactFloat64()*level)
	}
	sized := amount.low <= 1.03*multiple*first.high+dustValue && amount.high >= 0.97*multiple*first.low-dustValue
	return leg <= int(p["safety_orders"]) && atLevel && (sized || d.mayBeCut)
}

// bidsAt reports whether a limit purchase is at its level. OKX lowers one that is far above the market. d may be nil.
func (d *ownDeal) bidsAt(price, level float64) bool {
	return near(price, level) || d != nil && protocol == okxSpot && d.prices.low < price && price < level
}

// amountWith returns what a leg has spent once a new order has filled.
func (d *ownDeal) amountWith(leg int, e *sim.JournalEntry) span {
	prices, quantity := d.prices, e.Quantity.InexactFloat64()/float64(max(e.Leverage, 1))
	if price := e.Price.InexactFloat64(); price > 0 {
		prices = span{price, price}
	}
	return span{d.spent[leg] + quantity*prices.low, d.spent[leg] + quantity*prices.high}
}

// checkAdded applies planHolds to an order for added funds.
func (j *judge) checkAdded(b *ownBook, leg int, e *sim.JournalEntry) {
	d := b.deal
	j.w.checks(planHolds)
	j.w.checks(addedFunds)
	total := d.addedCost() - d.spent[leg] + d.amountWith(leg, e).low
	if leg >= strategy.FirstAddedLeg+d.requests || total > 1.03*d.funds {
		j.violate(planHolds, "%s has the order %s for %s, and the owner has added %v in %d requests",
			b, e.ClientOrderID, e.Quantity, d.funds, d.requests)
	}
	d.ordered = append(d.ordered, leg)
}

// keepsOrder reports whether a missing buy order belongs to a deal that certainly still buys. l may be nil.
func (l *lot) keepsOrder(all []intent, id trader.OrderID) bool {
	if l == nil || l.deal == nil || id.Leg == 0 || id.Number != l.deal.first.Number {
		return false
	}
	_, stop := l.ownStops()
	mayTrail := (stop > 0 || l.mayOwnStop > 0) && anyIntent(l.deal.began, trailsDeal)
	return !mayTrail && everyIntent(all, func(i *intent) bool { return i.mayOrder(id.Leg) && !i.limited })
}

// addFunds is called before the owner adds an amount to a book's deal. answered takes the order that must follow, which may be nil.
func (j *judge) addFunds(b *ownBook, amount float64) (answered func(refused bool, order *ownOrder)) {
	var d *ownDeal
	var until time.Duration
	j.observe(func() {
		d, until = b.deal, b.deal.addsUntil
		d.requests, d.funds = d.requests+1, d.funds+amount
		b.addedFunds += amount
		d.addsUntil = forever
	})
	return func(refused bool, order *ownOrder) {
		j.observe(func() {
			j.active = j.now
			if refused {
				d.requests, d.funds = d.requests-1, d.funds-amount
				d.addsUntil = until
			}
			if order != nil && !slices.Contains(d.ordered, order.id.Leg) {
				j.missing = append(j.missing, &missingOrder{ownOrder: *order, since: j.now})
			}
		})
	}
}
