package trader_test

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
)

func TestExitIsPlacedAgainAfterAPause(t *testing.T) {
	b := drive(t, buyLots(1))
	s := b.Settings()
	s.StopLoss = d("0.05")
	b.Configure(b.now, s, b.Market())
	b.trade(1, "0.4")
	b.want("commit", "send 0-0-b0-1")
	r := b.orders["0-0-b0-1"]
	b.Update(b.now, &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, ListID: exchange.NoList, Side: r.Side, Type: r.Type, Status: exchange.Filled,
			Price: r.Price, OriginalQuantity: r.Quantity, ExecutedQuantity: r.Quantity, QuoteQuantity: r.Quantity.Mul(r.Price),
		},
		Fills: []exchange.Fill{{Symbol: r.Symbol, OrderID: 1, TradeID: 1, Side: r.Side, Price: r.Price, Quantity: r.Quantity, Time: b.now}},
	})
	b.want("commit", "send 0-0-s2t-1")
	b.SendFailed(b.now, b.id("0-0-s2t-1"), exchange.ErrRateLimited)
	b.want("commit")
	b.trade(2, "0.4")
	b.want("commit", "send 0-0-s2t-2")
}

// Other books and the user have all five places for stops. The book must take the first one that becomes free.
func TestStopLossTakesThePlaceThatAnotherBookHasFreed(t *testing.T) {
	b := drive(t, buyLots(1))
	s := b.Settings()
	s.StopLoss = d("0.05")
	b.Configure(b.now, s, b.Market())
	b.trade(1, "0.4")
	b.want("commit", "send 0-0-b0-1")
	other := func(id int64, status exchange.Status) exchange.Order {
		return exchange.Order{Symbol: "XRPUSDT", ID: id, ClientID: fmt.Sprint("other", id), Side: exchange.Sell, Type: exchange.StopLoss, Status: status}
	}
	update := func(id int64, status exchange.Status) {
		b.Update(b.now, &exchange.OrderUpdate{Order: other(id, status)})
	}
	asOf := b.now
	b.now += second
	update(11, exchange.New)
	update(12, exchange.Canceled)
	stale := []exchange.Order{other(12, exchange.New), other(13, exchange.New), other(14, exchange.New), other(15, exchange.New), other(16, exchange.New)}
	if err := b.Reconcile(b.now, asOf, stale); err != nil {
		t.Fatal(err)
	}
	r := b.orders["0-0-b0-1"]
	b.Update(b.now, &exchange.OrderUpdate{
		Order: exchange.Order{
			Symbol: r.Symbol, ID: 1, ClientID: r.ClientID, ListID: exchange.NoList, Side: r.Side, Type: r.Type, Status: exchange.Filled,
			Price: r.Price, OriginalQuantity: r.Quantity, ExecutedQuantity: r.Quantity, QuoteQuantity: r.Quantity.Mul(r.Price),
		},
		Fills: []exchange.Fill{{Symbol: r.Symbol, OrderID: 1, TradeID: 1, Side: r.Side, Price: r.Price, Quantity: r.Quantity, Time: b.now}},
	})
	b.want("commit")
	update(12, exchange.Canceled) // again
	b.want()
	update(13, exchange.Filled)
	b.want("commit", "send 0-0-s2t-1")
	b.SendFailed(b.now, b.orders["0-0-s2t-1"].ClientID, &exchange.FilterError{Symbol: "XRPUSDT", Filter: "MAX_NUM_ALGO_ORDERS"})
	if b.Blockers().String() != "" {
		t.Errorf("problem %q, want none if another book has taken the place", b.Blockers().String())
	}
}
