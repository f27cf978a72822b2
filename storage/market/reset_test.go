package market_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

func TestDeletedTradesLeaveTheirIDsFree(t *testing.T) {
	db := storagetest.New(t)
	one := decimal.New(1, 0)
	trade := func(id int64) *exchange.TradeEvent {
		return &exchange.TradeEvent{Symbol: "A", ID: id, Price: 1e8, Quantity: 1e8, TradeTime: exchange.Micros(id + 1)}
	}
	order := func(id int64, client string, status exchange.Status, at exchange.Micros) *exchange.OrderUpdate {
		o := exchange.Order{Symbol: "A", ID: id, ClientID: client, Side: exchange.Buy, Type: exchange.Limit, Status: status, Price: one, OriginalQuantity: one, Time: at, UpdateTime: at}
		if status != exchange.Filled {
			return &exchange.OrderUpdate{Order: o}
		}
		o.ExecutedQuantity = one
		return &exchange.OrderUpdate{Order: o, Fills: []exchange.Fill{{Symbol: "A", OrderID: id, TradeID: id, Side: exchange.Buy, Price: one, Quantity: one, Time: at}}}
	}
	write := func(b market.Batch) {
		t.Helper()
		if _, err := db.Market.Write(t.Context(), b); err != nil {
			t.Fatal(err)
		}
	}
	write(market.Batch{Trades: []*exchange.TradeEvent{trade(7), trade(8)},
		Orders: []*exchange.OrderUpdate{order(1, "old", exchange.Filled, 10), order(2, "finished", exchange.Filled, 11), order(3, "open", exchange.New, 12)}})
	if n, err := db.Market.DeleteTrades(t.Context(), "A"); n != 2 || err != nil {
		t.Errorf("deleted %d trades, %v; want 2", n, err)
	}
	write(market.Batch{Trades: []*exchange.TradeEvent{trade(0)}, Orders: []*exchange.OrderUpdate{order(1, "new", exchange.New, 20)}})

	if stats, err := db.Market.TradeStats(t.Context(), "A"); err != nil || stats != (market.TradeStats{Count: 1}) {
		t.Errorf("trades %+v, %v; want only trade 0", stats, err)
	}
	orders, err := db.Market.Orders(t.Context(), market.OrderFilter{Symbol: "A"})
	if err != nil || len(orders) != 2 || orders[0].ClientID != "new" || orders[0].Status != exchange.New || orders[1].ClientID != "finished" {
		t.Errorf("orders %+v, %v; want the new one and the finished one", orders, err)
	}
	if fills, err := db.Market.Fills(t.Context(), "A", 1); err != nil || len(fills) != 0 {
		t.Errorf("fills %+v, %v; want none of the order that had the id before", fills, err)
	}
}
