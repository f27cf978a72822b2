package trader_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// A new owner closes a position before it has seen a trade.
func TestPositionDoesNotEndWhileThePriceIsUnknown(t *testing.T) {
	owner := drive(t, buyLots(0))
	prefix := trader.Prefix("abcde", 2, "XRPUSDT", "test")
	buy := func(leg int, state strategy.OrderState, status exchange.Status) strategy.Order {
		id := trader.OrderID{Prefix: prefix, Side: exchange.Buy, Leg: leg, Attempt: 1}
		return strategy.Order{State: state, Leg: leg, Attempt: 1, Order: exchange.Order{
			Symbol: "XRPUSDT", ID: int64(leg + 1), ClientID: id.String(), Side: exchange.Buy, Type: exchange.Limit, Status: status,
		}}
	}
	settings := owner.Settings()
	owner.Book = newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyLots(0), nil }},
			Settings:   settings,
			Market:     owner.Market(),
			Prefix:     prefix,
		},
		State: strategy.BookState{NextNumber: 1, Revision: 1, Generation: 2},
		Positions: []*strategy.Position{{
			Symbol: "XRPUSDT", Book: "test", Held: d("100"), Bought: d("200"), Sold: d("100"), Cost: d("100"), Exit: strategy.ExitTakeProfit,
			Orders: []strategy.Order{buy(0, strategy.Closed, exchange.Filled), buy(1, strategy.Open, exchange.New)},
		}},
	})
	if err := owner.Start(owner.now); err != nil {
		t.Fatal(err)
	}
	canceled := buy(1, strategy.Open, exchange.Canceled).Order
	owner.Update(owner.now, &exchange.OrderUpdate{Order: canceled})
	if len(owner.Positions()) == 0 {
		t.Error("the position has ended, and nobody sells what it holds")
	}
}

// A late sell order can leave a position with little, which has cost a lot on average.
func TestPositionEndsIfNoPriceThatItWaitsForMakesItSellable(t *testing.T) {
	owner := drive(t, buyLots(0))
	prefix := trader.Prefix("abcde", 2, "XRPUSDT", "test")
	order := func(side exchange.Side, state strategy.OrderState) strategy.Order {
		id := trader.OrderID{Prefix: prefix, Side: side, Attempt: 1}
		return strategy.Order{State: state, Attempt: 1, Order: exchange.Order{Symbol: "XRPUSDT", ID: 1, ClientID: id.String(), Side: side, Type: exchange.Limit, Price: d("0.4")}}
	}
	sell := order(exchange.Sell, strategy.Open)
	owner.Book = newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyLots(0), nil }},
			Settings:   owner.Settings(),
			Market:     owner.Market(),
			Prefix:     prefix,
		},
		State:     strategy.BookState{NextNumber: 1, Revision: 1, Generation: 2},
		Positions: []*strategy.Position{{Symbol: "XRPUSDT", Book: "test", Held: d("10"), Bought: d("10"), Cost: d("6"), Orders: []strategy.Order{order(exchange.Buy, strategy.Closed), sell}}},
	})
	if err := owner.Start(owner.now); err != nil {
		t.Fatal(err)
	}
	owner.trade(1, "0.4")
	sell.Order.Status = exchange.Canceled
	owner.Update(owner.now, &exchange.OrderUpdate{Order: sell.Order})
	if len(owner.Positions()) > 0 {
		t.Errorf("open positions %+v, want none with less than the exchange sells", owner.Positions()[0])
	}
}
