package sim

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// book holds the open orders of one symbol.
type book struct {
	// bids and asks are the orders that can fill. Each side is sorted by price-time
	// priority: the order with the best price first and, at the same price, the oldest.
	bids, asks []*order
	stops      []*order // that wait for their stop price, oldest first
	// takers are the limit orders that have been marketable ever since they became executable. Only Config.PartialFills
	// leaves such an order open. Snapshots omit this list.
	takers []*order
}

// match is the quantity that a trade fills of one order.
type match struct {
	order    *order
	quantity decimal.Decimal // base asset
}

// matches returns the orders accepted until a time that a trade at price fills, in order of
// priority. It does not change them. The orders share quantity; a negative
// quantity means no limit.
func (b *book) matches(price, quantity decimal.Decimal, until exchange.Micros) []match {
	var found []match
	left := quantity
	for _, side := range [...][]*order{b.bids, b.asks} {
		for _, o := range side {
			if !o.crossedBy(price) || left.IsZero() {
				break
			}
			if o.Time > until {
				continue
			}
			filled := o.remaining()
			if !left.IsNegative() {
				filled = decimal.Min(filled, left)
				left = left.Sub(filled)
			}
			found = append(found, match{order: o, quantity: filled})
		}
	}
	return found
}

// queueOf returns the queue for an order in its current state. It is nil for a market
// order, which is never open for longer than one change of the state.
func (b *book) queueOf(o *order) *[]*order {
	switch {
	case o.Status.Done():
		return nil
	case o.waiting():
		return &b.stops
	case !o.Type.HasPrice():
		return nil
	case o.Side == exchange.Buy:
		return &b.bids
	default:
		return &b.asks
	}
}

// add adds an order to its queue, if it has one.
func (b *book) add(o *order) {
	switch queue := b.queueOf(o); queue {
	case nil:
	case &b.stops:
		*queue = append(*queue, o)
	default:
		at, _ := slices.BinarySearchFunc(*queue, o, priority)
		*queue = slices.Insert(*queue, at, o)
	}
}

// remove removes an order from its queue, if it has one. It must be called before the order
// changes.
func (b *book) remove(o *order) {
	switch queue := b.queueOf(o); queue {
	case nil:
	case &b.stops:
		*queue = slices.DeleteFunc(*queue, func(other *order) bool { return other == o })
	default:
		if at, found := slices.BinarySearchFunc(*queue, o, priority); found {
			*queue = slices.Delete(*queue, at, at+1)
		}
	}
}

// priority compares two orders of the same side by price, then by the time at which they
// became executable.
func priority(a, b *order) int {
	c := a.Price.Cmp(b.Price)
	if a.Side == exchange.Buy {
		c = -c
	}
	return cmp.Or(c, cmp.Compare(a.WorkingTime, b.WorkingTime), cmp.Compare(a.ID, b.ID))
}
