package trader_test

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const (
	// smallQuantity is about the exchange's minimum order.
	smallQuantity = 0.1
	// priceTolerance allows for the rounding to another tick.
	priceTolerance = 0.002
	// worthTolerance allows for that rounding in fills, in USDT.
	worthTolerance = 1.5
)

// outcome is the account at the end of a minute, according to the exchange.
type outcome struct {
	held      float64
	worth     float64 // the change of the money, plus the coins at the latest price
	bought    float64 // the quantity of all purchases, or of the entries of a short book
	spent     float64 // their cost
	orders    []openOrder
	fills     int
	purchases int  // the number of their fills
	stopped   int  // the number of the fills of stop orders
	filling   bool // a buy order is partly filled
	selling   bool // a limit sale is partly filled

	priceRange  float64 // of the story so far
	justChanged bool    // an order has changed within the longest delay of a detour
	atLimit     bool    // the price is that of a limit sale
	beforeStep

	told      string     // the errors and problems that the user sees
	explained difference // what those messages account for
	faults    []string
}

// beforeStep is the state between the script's decision and the step.
type beforeStep struct {
	refusedPurchase bool // a purchase is refused, such as by the budget
	sharedPrice     bool // see outcome.sharesPrice
}

// openOrder is an order without its id.
type openOrder struct {
	kind            orderKind
	price, quantity float64
}

type orderKind string

const (
	limitPurchase orderKind = "limit purchase"
	limitSale     orderKind = "limit sale"
	stopOrder     orderKind = "stop order"
)

func (r *storyRun) outcome() outcome {
	o := r.readExchange()
	o.told = strings.Join(r.told, "; ") + r.owner.Blockers().String()
	o.beforeStep, o.priceRange, o.justChanged = r.beforeStep, r.highest-r.lowest, r.now-r.changed < 12*second
	o.atLimit = slices.ContainsFunc(o.orders, func(k openOrder) bool { return k.kind == limitSale && k.price == r.level })
	if r.problem != nil {
		r.faults = append(r.faults, r.problem.Error())
	}
	excused := explainedBy(r.owner.Blockers())
	o.explained = excused | r.explained
	if r.awaitsMoreFills() {
		excused |= otherSellOrders | otherProtection
	}
	if !excused.has(missingStop) && r.lacksStop() {
		r.faults = append(r.faults, "a shown stop does not rest")
	}
	if !excused.has(otherSellOrders) && !r.story.isPerpetual() && r.lacksTarget() { // a perpetual has no take-profit order
		r.faults = append(r.faults, "a shown target does not rest")
	}
	if fault := r.unmetRequest(excused); fault != "" {
		r.faults = append(r.faults, fault)
	}
	if !r.story.isPerpetual() && r.differsFromJournal() {
		r.faults = append(r.faults, "the realized profit differs from the journal's")
	}
	if !r.story.isPerpetual() && !excused.has(otherSales) && r.outlivesStop() {
		r.faults = append(r.faults, "a position continues after its current stop")
	}
	if fault := r.differsFromModel(o); fault != "" {
		r.faults = append(r.faults, fault)
	}
	r.deal.check(o)
	r.judgeEnd(o)
	r.judgeGridSales()
	r.judgeSavings(o)
	o.faults, r.faults = r.faults, nil
	r.told, r.explained = nil, 0
	return o
}

func (r *storyRun) readExchange() (o outcome) {
	for _, k := range r.openOrders() {
		open := openOrder{limitSale, k.Price.InexactFloat64(), k.OriginalQuantity.Sub(k.ExecutedQuantity).InexactFloat64()}
		switch {
		case k.StopPrice.IsPositive():
			open.kind, open.price = stopOrder, k.StopPrice.InexactFloat64()
		case k.Side == exchange.Buy:
			open.kind, o.filling = limitPurchase, o.filling || k.ExecutedQuantity.IsPositive()
		default:
			o.selling = o.selling || k.ExecutedQuantity.IsPositive()
		}
		o.orders = append(o.orders, open)
	}
	for _, b := range r.engine.Account("a").Balances {
		if total := b.Free.Add(b.Locked); b.Asset == r.symbol.BaseAsset {
			o.held = total.InexactFloat64() - r.story.savings.kept
		} else if b.Asset == r.symbol.QuoteAsset {
			o.worth = total.Sub(cmp.Or(r.story.money, initial)).InexactFloat64()
		}
	}
	o.worth, o.fills = o.worth+o.held*r.level, len(r.filled)
	if r.contracts != nil { // their margin is part of the money
		o.held = r.contracts.size.Abs().InexactFloat64()
	}
	for _, e := range r.filled {
		if (e.Side == exchange.Sell) == (r.story.book == shortBook) {
			o.bought += e.Quantity.InexactFloat64()
			o.spent += e.Quantity.Mul(e.Price).InexactFloat64()
		}
		if e.Side == exchange.Buy {
			o.purchases++
		} else if e.Type.HasStopPrice() {
			o.stopped++
		}
	}
	return o
}

// shownPositions returns the open positions with coins that can be sold.
func (r *storyRun) shownPositions() []*strategy.Position {
	return slices.DeleteFunc(slices.Clone(r.owner.Positions()), func(p *strategy.Position) bool {
		return p.Held.InexactFloat64() < smallQuantity
	})
}

// awaitsMoreFills reports whether a purchase has just filled, and a buy order is open. The exits then wait for ten seconds and the
// next tick, and a node watches them.
func (r *storyRun) awaitsMoreFills() bool {
	return r.now-r.bought <= 11*second && slices.ContainsFunc(r.openOrders(), func(o exchange.Order) bool { return o.Side == exchange.Buy })
}

// lacksStop reports whether the exchange lacks a stop that a position shows, without a reason that the user can see.
func (r *storyRun) lacksStop() bool {
	o := r.readExchange()
	return slices.ContainsFunc(r.shownPositions(), func(p *strategy.Position) bool {
		stop, _ := p.Bracket(&r.settings, &r.symbol, r.now)
		shown := p.Protection(&r.settings, &r.symbol, p.Held, decimal.NewFromFloat(r.level), o.stops(), "")
		resting := o.quantityAt(stopOrder, stop.InexactFloat64())
		return stop.IsPositive() && shown.Reason == "" && resting < p.Held.InexactFloat64()-smallQuantity
	})
}

// lacksTarget reports whether the exchange's limit sales at or below the positions' take-profits are too few for their coins.
func (r *storyRun) lacksTarget() bool {
	o, wanted := r.readExchange(), make(map[float64]float64)
	for _, p := range r.shownPositions() {
		if r.settings.ExitsApply() && p.HasTakeProfit(&r.settings.Exits, r.now) {
			wanted[p.TakeProfit(&r.settings.Exits, r.now).InexactFloat64()] += p.Held.InexactFloat64() - smallQuantity
		}
	}
	var coins float64
	for _, target := range slices.Sorted(maps.Keys(wanted)) {
		if coins += wanted[target]; o.quantityUpTo(limitSale, target*(1+priceTolerance)) < coins {
			return true
		}
	}
	return false
}

func (o outcome) stops() (count int) {
	for _, k := range o.orders {
		if k.kind == stopOrder {
			count++
		}
	}
	return count
}

// sharesPrice reports whether two limit orders have the same side and price. The exchange fills the older one first.
func (o outcome) sharesPrice() bool {
	return slices.ContainsFunc(o.orders, func(k openOrder) bool { return k.kind != stopOrder && o.quantityAt(k.kind, k.price) > k.quantity })
}

// quantityAt adds up the orders of a kind near a price, since it does not matter how they are divided.
func (o outcome) quantityAt(kind orderKind, price float64) (quantity float64) {
	for _, k := range o.orders {
		if k.kind == kind && math.Abs(k.price-price) <= priceTolerance*price {
			quantity += k.quantity
		}
	}
	return quantity
}

// quantityUpTo adds up the orders of a kind at a price or below it.
func (o outcome) quantityUpTo(kind orderKind, price float64) (quantity float64) {
	for _, k := range o.orders {
		if k.kind == kind && k.price <= price {
			quantity += k.quantity
		}
	}
	return quantity
}

func (o outcome) String() string {
	return fmt.Sprintf("coins %.3f, money %+.2f, orders %v %s", o.held, o.worth, o.orders, o.told)
}
