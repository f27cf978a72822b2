package trader_test

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
)

const faultsEnd = 300 * second

// editByHand has the user move a resting order 3 % away from the price, or take a fifth off its quantity. It reports whether there was one.
func (w *world) editByHand(r *rand.Rand, limit exchange.Micros) bool {
	open, err := w.client.OpenOrders(context.Background(), w.symbol.Name)
	if err != nil || len(open) == 0 {
		return false
	}
	o := open[r.IntN(len(open))]
	edit := sim.AmendRequest{Account: "a", Ref: exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID}}
	edit.OnlyWaiting = o.Type.HasStopPrice()
	away := map[exchange.Side]string{exchange.Buy: "0.97", exchange.Sell: "1.03"}
	switch {
	case r.IntN(3) == 0:
		edit.Quantity = w.symbol.FloorQuantity(o.OriginalQuantity.Mul(d("0.8")))
	case o.Type.HasStopPrice():
		edit.StopPrice = w.symbol.FloorPrice(o.StopPrice.Mul(d(away[o.Side.Opposite()])))
	default:
		edit.Price = w.symbol.FloorPrice(o.Price.Mul(d(away[o.Side])))
	}
	if _, err := w.engine.Amend(edit); err != nil { // for example, it would be too small
		return false
	}
	w.reasons++
	w.note("user: edits %s at the exchange: %+v", o.ClientID, edit)
	w.awaitReplacement(edit.Ref, w.now, limit)
	return true
}

// awaitReplacement checks that an edited order has ended once an owner has run for limit in a symbol that is not halted.
func (w *world) awaitReplacement(ref exchange.OrderRef, since, limit exchange.Micros) {
	there, err := w.engine.Order("a", ref)
	if err != nil || there.Status.Done() {
		return
	}
	// If a restored log lacks a grid's sale, an edited price looks like one from a former range, so the grid keeps it.
	isGridSale := w.definition == &grid.Definition && there.Side == exchange.Sell && !there.Type.HasStopPrice()
	if isGridSale && !w.logHas(ref.ClientID) {
		return
	}
	if w.owner == nil || w.halted {
		since = w.now
	}
	if w.now-max(since, w.since) > limit {
		w.fail("%s is still open after its edit", ref.ClientID)
	}
	w.after(second, func() { w.awaitReplacement(ref, since, limit) })
}

func (w *world) logHas(clientID string) bool {
	for _, p := range w.positions {
		if slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return o.ClientID == clientID }) {
			return true
		}
	}
	return false
}

func TestEditedOrdersAreReplacedAfterFaults(t *testing.T) {
	count, edits := uint64(*seeds+9)/10, 0
	for seed := *first; seed < *first+count; seed++ {
		w, settling := scenario(t, seed), 200*second
		if seed%3 == 0 {
			w, settling = perpetualScenario(t, seed), 14*exchange.Minute
			w.attaching = w.netting && seed%4 == 1
		}
		r := rand.New(rand.NewPCG(seed, 11))
		for range 24 {
			at, limit := exchange.Micros(20+r.IntN(400))*second, exchange.Minute
			if w.contracts == nil && at > faultsEnd+exchange.Minute { // no request fails or is late any more
				limit = 5 * second
			}
			w.after(at, func() {
				if w.editByHand(r, limit) {
					edits++
				}
			})
		}
		if err := w.run(faultsEnd, settling); err != nil {
			t.Fatalf("seed %d: %v\n%s", seed, err, strings.Join(w.trace[max(0, len(w.trace)-*lines):], "\n"))
		}
	}
	if edits < int(count) {
		t.Errorf("only %d edits in %d worlds", edits, count)
	}
}
