package trader_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// checkPlaces checks that no purchase of the book rests while more orders are open than there are places.
func (w *world) checkPlaces(places int) {
	open := w.openOrders()
	for _, o := range open {
		isOwnPurchase := o.Side == exchange.Buy && !strings.HasPrefix(o.ClientID, byHand)
		if len(open) > places && isOwnPurchase {
			w.fail("%s takes a place, although %d orders are open", o.ClientID, len(open))
		}
	}
}

// crowd lets the user place far buy orders at the exchange.
func (w *world) crowd(orders int) {
	for n := range orders {
		r := exchange.OrderRequest{Symbol: w.symbol.Name, ClientID: byHand + strings.Repeat("x", n), Side: exchange.Buy,
			Type: exchange.Limit, Price: d("0.34"), Quantity: d("100")}
		if _, err := w.client.PlaceOrder(context.Background(), r); err != nil {
			w.fail("the user's order: %v", err)
		}
	}
	w.after(w.between(second, 10*second), w.reconcile)
}

// disperse lets the user cancel the orders of crowd.
func (w *world) disperse() {
	for _, o := range w.openOrders() {
		if !strings.HasPrefix(o.ClientID, byHand) {
			continue
		}
		if _, err := w.client.CancelOrder(context.Background(), exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID}); err != nil {
			w.fail("cancel %s: %v", o.ClientID, err)
		}
	}
	w.reconcile()
}

// The exchange allows 30 orders, of which ten are kept for stops and sales. The grid wants 16, and the user places up to nine.
func TestCrowdedGridMakesRoomAfterFaults(t *testing.T) {
	for seed := *first; seed < *first+uint64(*seeds+19)/20; seed++ {
		w := newScenario(t, 4*seed+1)
		w.faults = w.random.IntN(20)
		w.symbol.Filters.MaxNumOrders, w.symbol.Filters.MaxNumAlgoOrders = 30, 5
		w.setRules(w.symbol)
		w.after(w.between(second, 250*second), func() { w.crowd(5 + w.random.IntN(5)) })
		w.after(400*second, func() {
			w.checkPlaces(20)
			w.disperse()
		})
		w.mustRun(t, seed)
	}
}

// The deal's target is beyond the price band until the faults end. The exchange would refuse its sale until then.
func TestFarSaleIsPlacedAfterFaults(t *testing.T) {
	for seed := *first; seed < *first+uint64(*seeds+19)/20; seed++ {
		w := newScenario(t, 4*seed+2)
		w.faults = w.random.IntN(20)
		w.settings.Params[strategy.ProfitTarget] = d("0.3")
		usual, narrow := w.symbol, w.symbol
		narrow.Filters.AskMultiplierUp = d("1.1")
		w.setRules(narrow)
		if w.random.IntN(2) == 0 {
			w.after(200*second, func() { w.configure(func(s *strategy.Settings) { s.Status = strategy.Shutdown }) })
		}
		w.after(320*second, func() {
			for id := range w.sent {
				if strings.Contains(id, "-s") {
					w.fail("the sale %s was sent", id)
				}
			}
			w.setRules(usual)
		})
		w.after(495*second, w.checkSaleRests)
		w.mustRun(t, seed)
	}
}

func (w *world) checkSaleRests() {
	open := w.openOrders()
	if !slices.ContainsFunc(open, func(o exchange.Order) bool { return o.Side == exchange.Sell }) {
		w.fail("no sale rests: %+v", open)
	}
}

func (w *world) mustRun(t *testing.T, seed uint64) {
	t.Helper()
	if err := w.run(faultsEnd, 200*second); err != nil {
		t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(w.trace[max(0, len(w.trace)-*lines):], "\n"))
	}
}
