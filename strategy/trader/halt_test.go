package trader_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/risk"
	"hedgehog/strategy/trader"
)

// amount is d for tests that have a driver of that name.
var amount = d

// halt sets the level of the emergency stop.
func (d *driver) halt(level strategy.HaltLevel) {
	d.SetConditions(d.now, strategy.Conditions{Halt: level})
}

func TestHalt(t *testing.T) {
	const buy, sell = "0-0-b0-1", "0-0-s2s-1"
	for level, want := range map[strategy.HaltLevel][]string{
		strategy.HaltBuying: nil,
		strategy.HaltCancel: {"cancel 1-1-b0-1"},
		strategy.HaltSell:   {"commit", "send " + sell, "cancel 1-1-b0-1"},
	} {
		t.Run(string(level), func(t *testing.T) {
			d := drive(t, buyLots(2))
			d.trade(1, "1")
			d.want("commit", "send "+buy, "send 1-1-b0-1")
			d.accepted("1-1-b0-1")
			d.filled(buy)
			d.want("commit")
			d.halt(level)
			got := d.drain()
			for _, action := range want {
				if !strings.Contains(got, action) {
					t.Errorf("actions after the halt: %q, want %q among them", got, action)
				}
			}
			if strings.Contains(got, "-b0-2") || strings.Contains(got, "2-") {
				t.Errorf("something was bought after the halt: %q", got)
			}
			if level != strategy.HaltSell && strings.Contains(got, sell) {
				t.Errorf("a position was closed: %q", got)
			}
		})
	}
}

func TestOrderCommittedBeforeAHaltIsNotSentAfterIt(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "1")
	if _, err := d.Step(); err != nil {
		t.Fatal(err)
	}
	d.Actions()
	d.halt(strategy.HaltBuying)
	d.Committed(d.now)
	if got := d.drain(); strings.Contains(got, "send") {
		t.Errorf("actions after the halt: %q", got)
	}
}

// drain performs the commits and returns all actions as text.
func (d *driver) drain() string {
	var all []string
	for actions := d.take(); len(actions) > 0; actions = d.take() {
		all = append(all, actions...)
	}
	return strings.Join(all, ", ")
}

func TestRefusedOrderIsTriedAgainLater(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "1")
	step, err := d.Step()
	if err != nil || len(step.Orders) != 1 || step.Totals.Buying.String() != "99.99" && step.Totals.Buying.IsZero() {
		t.Fatalf("step with orders %v and %s in buy orders: %v", step.Orders, step.Totals.Buying, err)
	}
	d.Actions()
	d.Refused(map[string]*strategy.Refusal{step.Orders[0]: {Kind: risk.Budget, Text: "budget: too much"}})
	d.Committed(d.now)
	d.SetRooms(d.now, d.now, append(accountWith("1000"), strategy.Room{Kind: risk.Budget, Amount: amount("50"), Overbooked: true}))
	if got := d.drain(); strings.Contains(got, "send") || d.Blockers().String() != "budget: too much" {
		t.Errorf("actions after the refusal: %q; problem %q", got, d.Blockers().String())
	}
	if len(d.Positions()) != 0 {
		t.Errorf("positions %+v, want none without an order", d.Positions())
	}
	d.trade(2, "1")
	d.trade(3, "1")
	if got := d.drain(); !strings.Contains(got, "send 1-0-b0-1") {
		t.Errorf("actions after a pause: %q, want another order", got)
	}
}

// A new owner finds the position of a refused order in the log, where nobody has ended it.
func TestPositionWithARefusedOrderEnds(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "1")
	step, err := d.Step()
	if err != nil {
		t.Fatal(err)
	}
	p := step.Positions[0]
	p.Orders[0].State, p.Orders[0].Refused = strategy.Void, &strategy.Refusal{Kind: risk.Halted}
	next := newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buyLots(0), nil }},
			Settings:   d.Settings(),
			Market:     d.Market(),
			Prefix:     trader.Prefix("abcde", 2, "XRPUSDT", "test"),
		},
		State:     step.BookState,
		Positions: step.Positions,
	})
	if err := next.Start(d.now); err != nil {
		t.Fatal(err)
	}
	if len(next.Positions()) != 0 {
		t.Errorf("positions %+v of the next owner, want none", next.Positions())
	}
}

func TestManualOrders(t *testing.T) {
	d := driveDefinition(t, &manual.Definition, strategy.BookState{})
	if _, err := d.Request(d.now, strategy.Request{Side: exchange.Buy, Spend: amount("100")}); err == nil {
		t.Error("an order before the first trade was accepted")
	}
	d.trade(1, "1")
	mustRequest := func(r strategy.Request) {
		t.Helper()
		if _, err := d.Request(d.now, r); err != nil {
			t.Fatal(err)
		}
	}
	mustRequest(strategy.Request{Side: exchange.Buy, Spend: amount("100"), Price: amount("0.9")})
	mustRequest(strategy.Request{Side: exchange.Buy, Quantity: amount("50"), Price: amount("0.8")})
	d.want("commit", "send 0-0-b0-1", "send 1-1-b0-1")
	d.accepted("1-1-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit")
	if _, err := d.Request(d.now, strategy.Request{Side: exchange.Sell, Quantity: amount("1000")}); err == nil {
		t.Error("more was sold than the book holds")
	}
	mustRequest(strategy.Request{Side: exchange.Sell, Quantity: amount("40"), Price: amount("1.1")})
	d.want("commit", "send 0-0-s0-1")
	if err := d.CancelOrder(d.now, d.id("1-1-b0-1")); err != nil {
		t.Fatal(err)
	}
	d.want("cancel 1-1-b0-1")
	if err := d.ClosePosition(d.now, 7); err == nil {
		t.Error("a position that does not exist was closed")
	}
	d.accepted("0-0-s0-1")
	if err := d.ClosePosition(d.now, 0); err != nil {
		t.Fatal(err)
	}
	if got := d.drain(); !strings.Contains(got, "cancel 0-0-s0-1") {
		t.Errorf("actions to close a position: %q, want its order cancelled first", got)
	}
}

func TestRepeatedRequestPlacesNothing(t *testing.T) {
	d := driveDefinition(t, &manual.Definition, strategy.BookState{})
	d.trade(1, "1")
	r := strategy.Request{ID: "a", Side: exchange.Buy, Spend: amount("100"), Price: amount("0.9")}
	for range 2 {
		if orders, err := d.Request(d.now, r); err != nil || len(orders) != 1 || !strings.HasSuffix(orders[0].ClientID, "-0-0-b0-1") {
			t.Fatalf("orders %+v, %v", orders, err)
		}
	}
	d.want("commit", "send 0-0-b0-1")
	step, err := d.Step()
	if err != nil {
		t.Fatal(err)
	}

	d = driveDefinition(t, &manual.Definition, strategy.BookState{NextNumber: 1, Receipts: step.Receipts}) // the next owner
	d.trade(1, "1")
	if _, err := d.Request(d.now, r); !errors.Is(err, trader.ErrEnded) {
		t.Errorf("repetition after the position has ended: %v", err)
	}
	r.Spend = amount("101")
	if _, err := d.Request(d.now, r); err == nil || !strings.Contains(err.Error(), "another order") {
		t.Errorf("other terms: %v", err)
	}
	for i := range strategy.MaxReceipts {
		r.ID = fmt.Sprint(i)
		if _, err := d.Request(d.now, r); err != nil {
			t.Fatal(err)
		}
	}
	if step, _ = d.Step(); len(step.Receipts) != strategy.MaxReceipts || step.Receipts[0].ID != "0" {
		t.Errorf("receipts %+v, want the latest %d", step.Receipts, strategy.MaxReceipts)
	}
}

// Some of these were placed in part or later, and a price below the tick size made a market order.
func TestRefusedManualOrderLeavesNothing(t *testing.T) {
	for _, tt := range []struct {
		name string
		r    strategy.Request
	}{
		{"part of a sell is too small", strategy.Request{Side: exchange.Sell, Quantity: amount("101")}},
		{"sell is too small", strategy.Request{Side: exchange.Sell, Quantity: amount("1")}},
		{"buy is too small", strategy.Request{Side: exchange.Buy, Quantity: amount("0.001")}},
		{"buy for too little", strategy.Request{Side: exchange.Buy, Spend: amount("0.01"), Price: amount("0.9")}},
		{"price below the tick size", strategy.Request{Side: exchange.Buy, Quantity: amount("100"), Price: amount("0.000000001")}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := driveDefinition(t, &manual.Definition, strategy.BookState{})
			d.trade(1, "1")
			for _, id := range []string{"0-0-b0-1", "1-1-b0-1"} {
				if _, err := d.Request(d.now, strategy.Request{Side: exchange.Buy, Quantity: amount("100"), Price: amount("1")}); err != nil {
					t.Fatal(err)
				}
				d.want("commit", "send "+id)
				d.filled(id)
				d.want("commit")
			}
			if _, err := d.Request(d.now, tt.r); err == nil {
				t.Error("the order was accepted")
			}
			for i := range 3 {
				d.trade(int64(2+i), "5") // worth enough
			}
			if got := d.drain(); strings.Contains(got, "send") {
				t.Errorf("actions after the refusal: %q", got)
			}
		})
	}
}

// Other strategies open no position for some time after an exit.
func TestManualOrderRightAfterAnExit(t *testing.T) {
	d := driveDefinition(t, &manual.Definition, strategy.BookState{})
	s := d.Settings()
	s.Pause = 10 * strategy.Minute
	d.Configure(d.now, s, d.Market())
	d.trade(1, "1")
	buy := func() error {
		_, err := d.Request(d.now, strategy.Request{Side: exchange.Buy, Quantity: amount("100"), Price: amount("1")})
		return err
	}
	if err := buy(); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send 0-0-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit")
	if err := d.ClosePosition(d.now, 0); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send 0-0-s2s-1")
	d.filled("0-0-s2s-1")
	d.want("commit")
	if err := buy(); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send 1-0-b0-1")

	s.Status = strategy.Shutdown
	d.Configure(d.now, s, d.Market())
	if err := buy(); err == nil {
		t.Error("a buy order was accepted by a book that does not buy")
	}
}

func TestMarketOrderForAQuantityCountsForTheBudget(t *testing.T) {
	d := driveDefinition(t, &manual.Definition, strategy.BookState{})
	d.trade(1, "2")
	if _, err := d.Request(d.now, strategy.Request{Side: exchange.Buy, Quantity: amount("30")}); err != nil {
		t.Fatal(err)
	}
	step, err := d.Step()
	if err != nil || !step.Totals.Buying.Equal(amount("60")) {
		t.Errorf("%s in buy orders, %v, want the order's value at the last price", step.Totals.Buying, err)
	}
	d.Actions()
	d.Committed(d.now)
	if a := d.Actions(); len(a) != 1 || !a[0].Order.QuoteAmount.IsZero() || !a[0].Order.Quantity.Equal(amount("30")) {
		t.Errorf("actions %+v, want an order for the quantity", a)
	}
}

// A new owner can receive a fill before the first trade.
func TestPriceOfAFillHasATime(t *testing.T) {
	d := drive(t, buyLots(1))
	d.Update(d.now, &exchange.OrderUpdate{Fills: []exchange.Fill{{TradeID: 7, Price: amount("0.4"), Quantity: amount("1"), Time: d.now - second}}})
	step, err := d.Step()
	if err != nil || len(step.Orders) != 1 || step.PriceTime != d.now {
		t.Errorf("step with the orders %v and a price of %d, %v; want one order and the time at which the fill arrived, %d", step.Orders, step.PriceTime, err, d.now)
	}
}

// An old price could trigger a stop-loss, or prevent its placement.
func TestAnOldFillIsNotThePriceOfANewOwner(t *testing.T) {
	old := func(d *driver) {
		d.Update(d.now, &exchange.OrderUpdate{Fills: []exchange.Fill{{TradeID: 7, Price: amount("0.4"), Quantity: amount("1"), Time: d.now - 3*second}}})
	}
	d := drive(t, buyLots(1))
	old(d)
	d.want()
	d.SetPrice(d.now, d.now, exchange.MustParseUnits("0.5"))
	old(d)
	if step, err := d.Step(); err != nil || !step.Price.Equal(amount("0.5")) {
		t.Errorf("step with the price %s, %v; want 0.5", step.Price, err)
	}
}

func TestRestOfACanceledManualOrderIsNotBoughtLater(t *testing.T) {
	d := driveDefinition(t, &manual.Definition, strategy.BookState{})
	d.trade(1, "1")
	buy := strategy.Request{Side: exchange.Buy, Quantity: amount("100"), Price: amount("0.9")}
	if _, err := d.Request(d.now, buy); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send 0-0-b0-1")
	d.accepted("0-0-b0-1")
	s := d.Settings()
	s.Status = strategy.Stopping
	d.Configure(d.now, s, d.Market())
	d.want("cancel 0-0-b0-1")
	d.canceled("0-0-b0-1", "40")
	d.drain()
	s.Status = strategy.On
	d.Configure(d.now, s, d.Market())
	d.trade(2, "1")
	if _, err := d.Request(d.now, buy); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send 1-1-b0-1")
}

// Users sent it again.
func TestManualOrderIsNotReportedAsRefusedBecauseOfAnother(t *testing.T) {
	d := driveDefinition(t, &manual.Definition, strategy.BookState{})
	d.trade(1, "1")
	if _, err := d.Request(d.now, strategy.Request{Side: exchange.Buy, Quantity: amount("100"), Price: amount("1")}); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send 0-0-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit")
	if _, err := d.Request(d.now, strategy.Request{Side: exchange.Sell, Price: amount("2")}); err != nil {
		t.Fatal(err)
	}
	d.want("commit", "send 0-0-s0-1")
	d.SendFailed(d.now, d.id("0-0-s0-1"), exchange.ErrOrderRejected)
	d.want("commit")
	if _, err := d.Request(d.now, strategy.Request{Side: exchange.Buy, Quantity: amount("50"), Price: amount("1")}); err != nil {
		t.Errorf("an order that is sent was refused: %v", err)
	}
	d.want("commit", "send 1-1-b0-1")
}

// The user was told that the first order was not placed, and repeats it.
func TestSellOrderThatFailedIsNotTriedAgain(t *testing.T) {
	d := driveDefinition(t, &manual.Definition, strategy.BookState{})
	d.trade(1, "1")
	request := func(r strategy.Request, id string) {
		t.Helper()
		if _, err := d.Request(d.now, r); err != nil {
			t.Fatal(err)
		}
		d.want("commit", "send "+id)
	}
	request(strategy.Request{Side: exchange.Buy, Quantity: amount("100"), Price: amount("1")}, "0-0-b0-1")
	d.filled("0-0-b0-1")
	d.want("commit")
	sell := strategy.Request{Side: exchange.Sell, Quantity: amount("40"), Price: amount("1.1")}
	request(sell, "0-0-s0-1")
	d.SendFailed(d.now, d.id("0-0-s0-1"), exchange.ErrRateLimited)
	for i := range 3 {
		d.now += 60 * second
		d.TimerFired(d.now)
		d.trade(int64(i+2), "1")
	}
	d.want("commit")
	request(sell, "0-0-s0-2")

	// After a part was sold, the next order is for the whole quantity again.
	d.accepted("0-0-s0-2")
	if err := d.CancelOrder(d.now, d.id("0-0-s0-2")); err != nil {
		t.Fatal(err)
	}
	d.canceled("0-0-s0-2", "30")
	d.drain()
	request(sell, "0-0-s1-1")
	if got := d.orders["0-0-s1-1"].Quantity; !got.Equal(sell.Quantity) {
		t.Errorf("an order for %s, want %s", got, sell.Quantity)
	}
}
