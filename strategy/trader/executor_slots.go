package trader

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"strings"

	"hedgehog/exchange"
)

// slotDelay is how long a book leaves the slot of a cancelled stop to the book that had it. That may be moving the stop, or selling a part.
const slotDelay = 5 * exchange.Second

// otherStops are the symbol's orders with a stop price that other books and the user have placed. They take the same
// few slots at the exchange as those of the book.
type otherStops struct {
	otherOrders
	kept []exchange.Micros // until when free slots are left to other books, earliest first
}

// otherOrders counts open orders that are not the book's.
type otherOrders struct {
	// orders also has those that have ended since the latest Reconcile, because updates can arrive out of order.
	orders map[int64]otherOrder // by the exchange's id
	open   int
}

type otherOrder struct {
	ended    bool
	at       exchange.Micros // when that became known
	purchase rankedPurchase  // only of a strategy's open buy order
}

// note takes the state of an order, and reports whether it has freed a slot.
func (s *otherOrders) note(now exchange.Micros, o *exchange.Order) (freed bool) {
	ended := o.Status.Done()
	before, known := s.orders[o.ID]
	if known && (before.ended || !ended) {
		return false
	}
	if s.orders == nil {
		s.orders = make(map[int64]otherOrder)
	}
	s.orders[o.ID] = otherOrder{ended: ended, at: now}
	if !ended {
		s.open++
	} else if known {
		s.open--
	}
	return ended && known
}

// forget forgets what was known up to a time.
func (s *otherOrders) forget(asOf exchange.Micros) {
	maps.DeleteFunc(s.orders, func(_ int64, o otherOrder) bool {
		if o.at <= asOf && !o.ended {
			s.open--
		}
		return o.at <= asOf
	})
}

// noteOther takes the state of an order that no position has, and reports whether the book may have to act: the order has freed
// a stop slot, or taken a place that exits need.
func (x *executor) noteOther(o *exchange.Order) bool {
	if o.Type == exchange.Market || strings.HasPrefix(o.ClientID, x.prefix+separator) { // the latter saves the parsing below
		return false
	}
	if id, err := ParseOrderID(o.ClientID); err == nil && SameBook(id.Prefix, x.prefix) {
		return false // a repeated update of an order that the book has replaced
	}
	if !o.Type.HasStopPrice() {
		return x.noteOtherLimit(o)
	}
	s, before := &x.others, x.others.open
	freed := s.note(x.now, o)
	switch {
	case s.open > before && len(s.kept) > 0:
		s.kept = s.kept[:len(s.kept)-1]
	case freed && o.Status == exchange.Canceled && !IsOutside(o.ClientID) && x.freeStops(nil) > 0: // its successor can be reported first
		s.kept = append(s.kept, x.now+slotDelay)
	case freed:
		x.spreadStops(o.ID)
	}
	return freed
}

// spreadStops is called when a slot has become free. event varies the order in which books try for it.
func (x *executor) spreadStops(event int64) {
	x.backoff.spreadStops(x.now, crc32.ChecksumIEEE(fmt.Append(nil, x.prefix, event)))
}

// expireSlots ends the waits for the slots that other books have not used again. It returns when the next wait ends, or Never.
func (x *executor) expireSlots() exchange.Micros {
	for s := &x.others; len(s.kept) > 0; s.kept = s.kept[1:] {
		if x.now < s.kept[0] {
			return s.kept[0]
		}
		x.spreadStops(int64(s.kept[0]))
	}
	return Never
}

// countOthers replaces what was known about other orders before asOf with the orders that were open then.
func (x *executor) countOthers(asOf exchange.Micros, open []exchange.Order) {
	kept := x.others.kept // the orders that are counted again take none of them
	x.others.kept = nil
	x.others.forget(asOf)
	x.otherLimits.forget(asOf)
	x.placesTaken = true
	for i := range open {
		if _, o := x.ledger.positions.find(open[i].ClientID); o == nil {
			x.noteOther(&open[i])
		}
	}
	x.others.kept = kept[:min(len(kept), max(0, x.freeStops(nil)))]
}

// freeStops returns how many more stop orders a position can place in the symbol. With nil, it counts the slots that any can take.
func (x *executor) freeStops(p *position) int {
	if limit := x.market.Symbol.Filters.MaxNumAlgoOrders; limit > 0 {
		return limit - x.ledger.positions.stops() - x.others.open - len(x.others.kept) - x.ledger.positions.keptSlots(p)
	}
	return math.MaxInt
}
