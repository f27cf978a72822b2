package sim_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
)

// Two nodes that paper trade give the same id to orders of the same microsecond.
func TestOrdersOfTwoSymbolsCanHaveTheSameID(t *testing.T) {
	symbols := []string{"LTCUSDT", "SOLUSDT"}
	cfg := sim.DefaultConfig(sim.InfoFor([]exchange.Symbol{mustSymbol(t, symbols[0]), mustSymbol(t, symbols[1])}))
	cfg.AnyBalance, cfg.OrderIDsFromTime, cfg.Now = true, true, newClock().Now
	successor := mustOpen(t, cfg)
	var id int64
	for _, symbol := range symbols {
		o := mustPlace(t, mustOpen(t, cfg), sim.PlaceRequest{Account: alice, Order: exchange.OrderRequest{
			Symbol: symbol, ClientID: symbol, Side: exchange.Buy, Type: exchange.Limit, Price: dec("100"), Quantity: dec("1"),
		}})
		if id = o.ID; successor.Restore(alice, exchange.OrderUpdate{Order: o}) != nil {
			t.Fatalf("order %d of %s is not restored", o.ID, symbol)
		}
	}
	if err := successor.Trade(exchange.TradeEvent{Symbol: symbols[0], ID: 1, Price: 99e8, Quantity: 1e8}); err != nil {
		t.Fatal(err)
	}
	wantStatus := func(symbol string, want exchange.Status) {
		if o, err := successor.Order(alice, exchange.OrderRef{Symbol: symbol, ID: id}); err != nil || o.Status != want {
			t.Errorf("the order of %s is %s with error %v, want %s", symbol, o.Status, err, want)
		}
	}
	wantStatus(symbols[0], exchange.Filled)
	if err := successor.Forget(symbols[0]); err != nil {
		t.Fatal(err)
	}
	wantStatus(symbols[1], exchange.New)
}
