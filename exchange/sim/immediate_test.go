package sim_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/sim"
)

func TestOrdersThatMustFillAtOnceNeverRest(t *testing.T) {
	for _, c := range []struct {
		name        string
		side        exchange.Side
		price       string
		timeInForce sim.TimeInForce
		status      exchange.Status
		reason      sim.ExpiryReason
		executed    string
		usdt        string
	}{
		{"a buy at the last price", exchange.Buy, "0.5", sim.ImmediateOrCancel, exchange.Expired, sim.UnfilledIOC, "30", "985"},
		{"a buy above it gets the last price", exchange.Buy, "0.6", sim.ImmediateOrCancel, exchange.Expired, sim.UnfilledIOC, "30", "985"},
		{"a buy below it", exchange.Buy, "0.4999", sim.ImmediateOrCancel, exchange.Expired, sim.UnfilledIOC, "0", "1000"},
		{"a sell at the last price", exchange.Sell, "0.5", sim.ImmediateOrCancel, exchange.Expired, sim.UnfilledIOC, "30", "1014.985"},
		{"a sell above it", exchange.Sell, "0.5001", sim.ImmediateOrCancel, exchange.Expired, sim.UnfilledIOC, "0", "1000"},
		{"less than all", exchange.Buy, "0.6", sim.FillOrKill, exchange.Expired, sim.UnfilledFOK, "0", "1000"},
		{"good till cancelled", exchange.Buy, "0.5", sim.GoodTillCancelled, exchange.New, "", "0", "950"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := testConfig(t)
			cfg.PartialFills = true
			e := mustOpen(t, cfg)
			mustTradeOf(t, e, "0.5", "30")
			r := request(alice, "a", c.side, c.price, "100")
			r.Terms.TimeInForce = c.timeInForce
			update, err := e.Place(r)
			if err != nil {
				t.Fatal(err)
			}
			if update.Status != c.status || update.ExpiryReason != c.reason || !update.ExecutedQuantity.Equal(dec(c.executed)) {
				t.Errorf("update %+v", update)
			}
			locked := "0"
			if c.status == exchange.New {
				locked = "50"
			}
			wantBalance(t, e, alice, "USDT", c.usdt, locked)
			if open := e.OpenOrders(alice, ""); len(open) == 1 != (c.status == exchange.New) {
				t.Errorf("open orders %+v", open)
			}
		})
	}
}

func TestFillOrKillFillsCompletely(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	mustTrade(t, e, "0.5")
	r := request(alice, "a", exchange.Buy, "0.6", "100")
	r.Terms.TimeInForce = sim.FillOrKill
	update, err := e.Place(r)
	if err != nil || update.Status != exchange.Filled || len(update.Fills) != 1 || update.Fills[0].Maker || !update.Fills[0].Price.Equal(dec("0.5")) {
		t.Errorf("update %+v, %v", update, err)
	}
}

func TestTriggeredImmediateOrderDoesNotRest(t *testing.T) {
	cfg := persistentConfig(t)
	e := mustOpen(t, cfg)
	mustTrade(t, e, "0.5")
	for name, price := range map[string]string{"fills": "0.41", "expires": "0.45"} {
		r := stop(name, exchange.Sell, exchange.StopLossLimit, "0.43", price, "100")
		r.Terms.TimeInForce = sim.ImmediateOrCancel
		mustPlace(t, e, r)
	}
	cfg.DataDir = copyDir(t, cfg.DataDir) // the terms survive a restart
	e = mustOpen(t, cfg)
	mustTradeOf(t, e, "0.42", "1000")
	wantOrder(t, e, alice, clientOrder(t, e, "fills").ID, exchange.Filled, "100")
	if o := clientOrder(t, e, "expires"); o.Status != exchange.Expired || o.ExpiryReason != sim.UnfilledIOC {
		t.Errorf("order %+v", o)
	}
	wantBalance(t, e, alice, "XRP", "900", "0")
}

func clientOrder(tb testing.TB, e *sim.Engine, clientID string) sim.Order {
	tb.Helper()
	o, err := e.Order(alice, exchange.OrderRef{Symbol: symbol, ClientID: clientID})
	if err != nil {
		tb.Fatal(err)
	}
	return o
}

// replace returns a request of alice to cancel the order "old" and to buy 20 at a price.
func replace(price string) sim.ReplaceRequest {
	return sim.ReplaceRequest{
		Cancel: sim.CancelRequest{Account: alice, Ref: exchange.OrderRef{Symbol: symbol, ClientID: "old"}},
		Place:  request(alice, "new", exchange.Buy, price, "20"),
	}
}

func TestReplacementUsesTheBalanceOfTheCancelledOrder(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	mustPlace(t, e, request(alice, "old", exchange.Buy, "0.5", "2000"))
	done, err := e.Replace(replace("0.4"))
	if err != nil || done.CancelErr != nil || done.PlaceErr != nil || done.Cancelled[0].Status != exchange.Canceled || done.Placed.Status != exchange.New {
		t.Errorf("replacement %+v, %v", done, err)
	}
	wantBalance(t, e, alice, "USDT", "992", "8")
}

func TestReplacementThatBreaksAFilterKeepsTheOldOrder(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	old := mustPlace(t, e, request(alice, "old", exchange.Buy, "0.5", "20"))
	_, err := e.Replace(replace("0.1")) // worth 2 USDT
	wantRefused(t, err, wire.CodeFilterFailure, "Filter failure: NOTIONAL")
	wantOrder(t, e, alice, old.ID, exchange.New, "0")
}

func TestReplacementWithoutAnOldOrder(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	done, err := e.Replace(replace("0.4"))
	if err != nil || done.Attempted || len(e.OpenOrders(alice, "")) != 0 {
		t.Errorf("replacement %+v, %v; want no attempt", done, err)
	}
	wantRefused(t, done.CancelErr, wire.CodeCancelRejected, wire.MessageUnknownOrder)
	r := replace("0.4")
	r.PlaceAnyway = true
	if done, err = e.Replace(r); err != nil || done.CancelErr == nil || done.Placed.Status != exchange.New {
		t.Errorf("replacement %+v, %v; want a new order", done, err)
	}
}

func TestReplacementBeyondTheOrderLimit(t *testing.T) {
	cfg := testConfig(t)
	cfg.Info.RateLimits[1].Limit = 1 // in ten seconds
	e := mustOpen(t, cfg)
	old := mustPlace(t, e, request(alice, "old", exchange.Buy, "0.5", "20"))
	_, err := e.Replace(replace("0.4"))
	wantRefused(t, err, wire.CodeTooManyOrders, "")
	wantOrder(t, e, alice, old.ID, exchange.New, "0")
	r := replace("0.4")
	r.CancelAnyway = true
	done, err := e.Replace(r)
	if err != nil || done.CancelErr != nil {
		t.Errorf("replacement %+v, %v", done, err)
	}
	wantRefused(t, done.PlaceErr, wire.CodeTooManyOrders, "")
	wantOrder(t, e, alice, old.ID, exchange.Canceled, "0")
}

func TestCancelOnlyAnOrderWithTheStatus(t *testing.T) {
	e := mustOpen(t, testConfig(t))
	old := mustPlace(t, e, request(alice, "old", exchange.Buy, "0.5", "20"))
	r := sim.CancelRequest{Account: alice, Ref: exchange.OrderRef{Symbol: symbol, ID: old.ID}, Only: exchange.PartiallyFilled}
	_, err := e.Cancel(r)
	wantRefused(t, err, wire.CodeCancelRejected, "Order was not canceled due to cancel restrictions.")
	r.Only = exchange.New
	if _, err := e.Cancel(r); err != nil {
		t.Error(err)
	}
}
