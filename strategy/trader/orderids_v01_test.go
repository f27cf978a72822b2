package trader_test

import (
	"encoding/json"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/naive"
	"hedgehog/strategy/trader"
)

// That release stored a position after it had placed its order. If it was killed between the two, only the exchange knows
// the order.
func TestOrdersThatReleaseB596399HadNotStoredAreTakenOver(t *testing.T) {
	symbol, err := sim.SymbolFor("XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	order := func(id int64, clientID string, side exchange.Side, status exchange.Status) exchange.OrderUpdate {
		u := exchange.OrderUpdate{Order: exchange.Order{
			Symbol: symbol.Name, ID: id, ClientID: clientID, ListID: exchange.NoList, Side: side, Type: exchange.Limit, Status: status,
			Price: d("0.5"), OriginalQuantity: d("200"), Time: exchange.Micros(id) * second, UpdateTime: exchange.Micros(id) * second,
		}}
		if status == exchange.Filled {
			u.ExecutedQuantity, u.QuoteQuantity = d("200"), d("100")
			u.Fills = []exchange.Fill{{Symbol: symbol.Name, OrderID: id, TradeID: id, Side: side, Price: d("0.5"), Quantity: d("200")}}
		}
		return u
	}
	bought := order(1, "hh-ebnvri08tdnw-0-B1", exchange.Buy, exchange.Filled)
	known := &strategy.Position{Symbol: symbol.Name, Book: "naive", Lot: 3, Bought: d("200"), Held: d("200"), Cost: d("100"),
		Orders: []strategy.Order{{Order: bought.Order, Attempt: 1, State: strategy.Closed}}}
	settings := strategy.DefaultSettings("naive")
	settings.Status = strategy.On
	memory, err := json.Marshal([]map[string]int{{"lot": 3}})
	if err != nil {
		t.Fatal(err)
	}
	b := newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: &naive.Definition,
			Settings:   settings,
			Market:     strategy.Market{Symbol: symbol},
			Prefix:     trader.Prefix("abcde", 2, symbol.Name, "naive"),
		},
		State:     strategy.BookState{Generation: 1, NextNumber: 1, Memory: memory},
		Positions: []*strategy.Position{known},
	})
	b.Recover(100*second, []exchange.OrderUpdate{
		bought,
		order(2, "hh-ebnvri08tdnw-0-S1", exchange.Sell, exchange.New),
		order(3, "hh-ebnvzzzzzzzz-ebnvri08tdnw-B1", exchange.Buy, exchange.Filled),
		order(4, "hh-ebnvzzzzzzzz-ebnvri08tdnw-S1", exchange.Sell, exchange.New),
		order(5, "by-hand", exchange.Sell, exchange.New),
	})
	var got [][]string
	for _, p := range b.Positions() {
		var ids []string
		for _, o := range p.Orders {
			ids = append(ids, o.ClientID)
		}
		got = append(got, ids)
	}
	want := [][]string{{"hh-ebnvri08tdnw-0-B1", "hh-ebnvri08tdnw-0-S1"}, {"hh-ebnvzzzzzzzz-ebnvri08tdnw-B1", "hh-ebnvzzzzzzzz-ebnvri08tdnw-S1"}}
	if !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("orders of the positions %v, want %v", got, want)
	}
	if !b.SentBeforeRecovery("hh-ebnvri08tdnw-0-B1") || b.SentBeforeRecovery("by-hand") {
		t.Error("orders of that release are not told from others")
	}
}
