package trader_test

import (
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/strategy/trader"
)

// TestTwinsAgreeInFalls has prices that pass stops and the buy orders around them before the book can hear of either.
func TestTwinsAgreeInFalls(t *testing.T) { compareTwins(t, (*stories+4)/5, drawFalls) }

func TestOrderOfReportsDoesNotDecideOnAStop(t *testing.T) {
	seeds := []uint64{113, 141, 145, 409}
	compareTwins(t, uint64(len(seeds)), func(n uint64) story { return drawFalls(seeds[n-*first]) })
}

func drawFalls(seed uint64) story {
	r := rand.New(rand.NewPCG(seed, 74))
	exits := settingValues{"stop_loss": oneOf(r, "0.02", "0.035", "0.055", "0.08"), "pause": "1h"}
	s := story{seed: seed, book: oneOf(r, "dca", scriptBook), minutes: []minute{startWith(exits)}}
	calls := []scriptCall{{buy: true, amount: 200}}
	for leg, price := range []float64{oneOf(r, 98.5, 96.25), oneOf(r, 95.25, 93.75), 90.25} {
		calls = append(calls, scriptCall{buy: true, leg: 1 + leg, amount: 200, price: price})
	}
	if s.book != scriptBook {
		calls = nil
	}
	s.minutes = append(s.minutes, returns(calls...))
	for price := startPrice; price > 90; {
		fall := step{kind: moveStep, price: cents(price - oneOf(r, 2.1, 4.1, 4.1, 8.1))}
		for gap := oneOf(r, 0.5, 2, 10); price-gap > fall.price; price -= gap {
			fall.through = append(fall.through, cents(price-gap))
		}
		price = fall.price
		s.minutes = append(s.minutes, minute{calls: calls, step: fall})
	}
	return s
}

// outlivesStop reports whether a position still has coins or buy orders, although a stop order has sold all that it had bought above
// that stop. It reads only the exchange's journal and open orders.
func (r *storyRun) outlivesStop() bool {
	numberOf := func(clientID string) int64 {
		id, err := trader.ParseOrderID(clientID)
		r.must(err)
		return id.Number
	}
	return slices.ContainsFunc(r.filled, func(stop sim.JournalEntry) bool {
		if !stop.Type.HasStopPrice() || r.now-stop.Time < 12*second { // the longest delay of a detour
			return false
		}
		number := numberOf(stop.ClientOrderID)
		held := r.ownedBy(number)
		left := held // by the stop
		for _, e := range r.filled {
			if numberOf(e.ClientOrderID) != number {
				continue
			}
			quantity := e.Quantity.InexactFloat64()
			if e.Side == exchange.Sell {
				quantity = -quantity
			}
			held += quantity
			if e.Time < stop.Time || e.Time == stop.Time && (quantity < 0 || e.Price.GreaterThan(stop.StopPrice)) {
				left += quantity
			}
		}
		buys := func(o exchange.Order) bool { return o.Side == exchange.Buy && numberOf(o.ClientID) == number }
		return left < smallQuantity/2 && (held > smallQuantity || slices.ContainsFunc(r.openOrders(), buys))
	})
}
