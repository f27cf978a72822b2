package trader_test

import (
	"math"
	"slices"
	"strings"
)

// difference is a set of the ways in which two outcomes differ.
type difference uint

const (
	otherPurchases difference = 1 << iota // the quantity or the cost of what was bought
	otherSales                            // the quantity that was sold, beyond the coins that only one run has bought
	otherBuyOrders
	otherSellOrders
	otherStops  // the prices of stop orders
	missingStop // coins have a stop order in only one run
	otherMoney

	otherBuying     = otherPurchases | otherBuyOrders
	otherSelling    = otherSales | otherSellOrders | otherMoney
	otherProtection = otherStops | missingStop
)

func (kinds difference) has(kind difference) bool { return kinds&kind != 0 }

func (kinds difference) String() string {
	var names []string
	for i, name := range []string{
		"other purchases", "other sales", "other buy orders", "other sell orders", "other stops", "a missing stop", "other money",
	} {
		if kinds.has(1 << i) {
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}

// difference compares two outcomes. Other fills lead to other orders and money, so then only the fills and a missing stop count.
func (o outcome) difference(other outcome) difference {
	kinds := o.surplus(other) | other.surplus(o)
	if kinds == 0 && !exceeds(o.held, other.held) && !exceeds(other.held, o.held) {
		return 0
	}
	if fills := o.surplusFills(other) | other.surplusFills(o); fills != 0 {
		return fills | kinds&missingStop
	}
	return kinds
}

// surplus returns the kinds of orders and the money of which o has more than other.
func (o outcome) surplus(other outcome) (kinds difference) {
	ofOrder := map[orderKind]difference{limitPurchase: otherBuyOrders, limitSale: otherSellOrders, stopOrder: otherStops}
	for _, k := range slices.Concat(o.orders, other.orders) {
		if exceeds(o.quantityUpTo(k.kind, k.price), other.quantityUpTo(k.kind, k.price*(1+priceTolerance))) {
			kinds |= ofOrder[k.kind]
		}
	}
	if exceeds(o.protected(), other.protected()) && exceeds(other.held-other.protected(), o.held-o.protected()) {
		kinds |= missingStop
	}
	if o.worth-other.worth > worthTolerance+math.Abs(o.held-other.held)*o.priceRange { // dust gains and loses too
		kinds |= otherMoney
	}
	return kinds
}

// surplusFills returns whether o has bought more than other, and whether it holds more than those purchases explain.
func (o outcome) surplusFills(other outcome) (kinds difference) {
	var extra float64
	if exceeds(o.bought, other.bought) || o.spent-other.spent > worthTolerance+priceTolerance*o.spent {
		kinds, extra = otherPurchases, max(o.bought-other.bought, 0)
	}
	if exceeds(o.held, other.held+extra) {
		kinds |= otherSales
	}
	return kinds
}

// protected returns the quantity of all stop orders.
func (o outcome) protected() float64 { return o.quantityUpTo(stopOrder, math.Inf(1)) }

// exceeds reports whether the quantity a is larger than b by more than rounding and dust.
func exceeds(a, b float64) bool { return a-b > smallQuantity+priceTolerance*a }
