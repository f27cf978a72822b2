package trader

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
)

// An exchange limits the open orders of a symbol, and sales and stops must always find a place. So the limit orders of all books and of
// the user share exchange.Symbol.OrderPlaces. No purchase is placed while those are taken. Sales and the user's own orders can exceed
// them, and then the lowest buy orders of strategies are cancelled. All books see the same orders, so each knows which are its part.

// takesPlace reports whether an order of a type counts towards exchange.Symbol.OrderPlaces.
func takesPlace(t exchange.OrderType) bool { return t.HasPrice() && !t.HasStopPrice() }

// noteOtherLimit takes the state of a limit order of another book or the user, and reports whether the book may have to make room.
func (x *executor) noteOtherLimit(o *exchange.Order) bool {
	before := x.otherLimits.open
	x.otherLimits.note(x.now, o)
	if x.otherLimits.open <= before {
		return false
	}
	if x.isStrategyPurchase(o) {
		known := x.otherLimits.orders[o.ID]
		known.purchase = rankedPurchase{price: o.Price, clientID: o.ClientID}
		x.otherLimits.orders[o.ID] = known
	}
	x.placesTaken = true
	return x.excessOrders() > 0
}

// isStrategyPurchase reports whether an order is a buy order of one of the cluster's strategies.
func (x *executor) isStrategyPurchase(o *exchange.Order) bool {
	id, err := ParseOrderID(o.ClientID)
	if err != nil || o.Side != exchange.Buy {
		return false
	}
	cluster, _, _ := strings.Cut(x.prefix, separator)
	isManual := SameBook(id.Prefix, Prefix(cluster, 0, x.market.Symbol.Name, manual.Name))
	return strings.HasPrefix(id.Prefix, ClusterPrefix(cluster)) && !isManual
}

// takenPlaces returns the number of the symbol's limit orders, and how many of them the book is cancelling.
func (x *executor) takenPlaces() (taken, leaving int) {
	for _, p := range x.ledger.positions.open {
		for i := range p.Orders {
			if o := &p.Orders[i]; o.Live() && takesPlace(o.Type) {
				taken++
				if o.Canceling {
					leaving++
				}
			}
		}
	}
	return taken + x.otherLimits.open, leaving
}

// excessOrders returns how many limit orders the symbol has too many, if that is positive.
func (x *executor) excessOrders() int {
	places := x.market.Symbol.OrderPlaces()
	if places == 0 {
		return 0
	}
	taken, leaving := x.takenPlaces()
	return taken - leaving - places
}

// checkPlace returns an error if a target is a purchase for which no place is left. The plan's sales and nearer purchases come first.
func (pl *planner) checkPlace(t *strategy.TargetOrder) error {
	places := pl.market.Symbol.OrderPlaces()
	if places == 0 || t.Side != exchange.Buy {
		return nil
	}
	taken, _ := pl.executor.takenPlaces()
	if taken+len(pl.targets) >= places && t.Price.IsPositive() {
		taken += pl.unplacedAbove(t.Price)
	}
	if taken < places {
		return nil
	}
	return noPlaceError(&pl.market.Symbol)
}

// unplacedAbove returns how many limit orders above a price the plan has yet to place.
func (pl *planner) unplacedAbove(price decimal.Decimal) (n int) {
	for i := range pl.targets {
		t := &pl.targets[i]
		if t.Keep || !t.Price.GreaterThan(price) {
			continue
		}
		p := pl.ledger.positions.ofLot(t.Lot)
		isPlaced := p != nil && (p.hasOrder(t.Side, t.Leg) || p.Last(t.Side, t.Leg).Done())
		if !isPlaced {
			n++
		}
	}
	return n
}

func noPlaceError(s *exchange.Symbol) error {
	reason := fmt.Sprintf("the exchange allows %d open orders in this symbol, and the last %d are kept for sales and stops: "+
		"cancel orders of your own, or give its strategies fewer orders", s.Filters.MaxNumOrders, s.Filters.MaxNumOrders-s.OrderPlaces())
	return &exchange.FilterError{Symbol: s.Name, Filter: "MAX_NUM_ORDERS", Reason: reason}
}

// rankedPurchase is a strategy's buy order. The lowest ones give up their places first.
type rankedPurchase struct {
	price    decimal.Decimal
	clientID string
}

// freePlaces cancels those of the symbol's excess orders that are the book's.
func (pl *planner) freePlaces() {
	x := pl.executor
	x.placesTaken = false
	excess := x.excessOrders()
	if excess <= 0 {
		return
	}
	purchases := x.rankPurchases()
	for _, lowest := range purchases[:min(excess, len(purchases))] {
		if p, o := pl.ledger.positions.find(lowest.clientID); o != nil {
			x.cancel(o)
			x.failTogether(Operation{p.Lot, Buying}, noPlaceError(&pl.market.Symbol))
		}
	}
}

// rankPurchases returns the buy orders of all strategies in the symbol, the lowest first.
func (x *executor) rankPurchases() (all []rankedPurchase) {
	for _, other := range x.otherLimits.orders {
		if other.purchase.clientID != "" {
			all = append(all, other.purchase)
		}
	}
	for _, p := range x.ledger.positions.open {
		for i := range p.Orders {
			o := &p.Orders[i]
			stays := o.Live() && !o.Canceling
			if stays && o.Opens() && takesPlace(o.Type) {
				all = append(all, rankedPurchase{price: o.Price, clientID: o.ClientID})
			}
		}
	}
	slices.SortFunc(all, func(a, b rankedPurchase) int {
		return cmp.Or(a.price.Cmp(b.price), strings.Compare(a.clientID, b.clientID))
	})
	return all
}
