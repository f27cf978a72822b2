package integration_test

import (
	"sync"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// While no node runs, the user sells a deal's coins, and then a manual order buys some. After the start, the deal offers those at once.
func TestPurchaseOfAnotherBookDoesNotHideASaleElsewhere(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		b := startBalancesTest(t, 5000, "XRPUSDT")
		bid := api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Spend: decimal.New(100, 0), Price: decimal.New(995, -3)}
		var trading sync.WaitGroup
		trading.Go(func() { b.trade(10, 1e8) })
		placed, err := b.node.PlaceOrder(t.Context(), bid)
		trading.Wait()
		if err != nil {
			t.Fatal(err)
		}
		b.stop()
		for _, o := range b.engine.OpenOrders("hedgehog", "XRPUSDT") {
			if o.ClientID != placed.Orders[0].ClientID { // the second order of an OCO has ended with the first
				_, _ = b.engine.Cancel(sim.CancelRequest{Account: "hedgehog", Ref: exchange.OrderRef{Symbol: o.Symbol, ClientID: o.ClientID}})
			}
		}
		b.sellFree("XRP")
		b.trade(2, 1e8)
		b.trade(5, 0.994e8)
		b.bids.Store(0)
		b.start()
		b.trade(60, 0.994e8)
		open, err := b.node.Positions(t.Context(), "XRPUSDT", false)
		if err != nil || len(open) != 1 || open[0].Book != "manual" || open[0].Held.LessThan(decimal.New(99, 0)) {
			t.Errorf("%d positions, error %v; want only the manual one, with all its coins", len(open), err)
		}
		if bids, offered := b.bids.Load(), b.locked("XRP"); bids != 0 || offered != 0 {
			t.Errorf("%d buy orders, and %d XRP are offered; want none", bids, offered)
		}
	})
}
