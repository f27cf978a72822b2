package trader_test

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
	"hedgehog/strategy/trader"
)

func TestRecoveredSinceTheLatestStep(t *testing.T) {
	for _, tt := range []struct {
		name  string
		state strategy.BookState
		want  bool
	}{
		{"new book", strategy.BookState{}, false},
		{"opened by a trader that has taken no step", strategy.BookState{Revision: 1}, false},
		{"step of this generation", strategy.BookState{Revision: 2, Generation: 2}, false},
		{"step of an earlier generation", strategy.BookState{Revision: 2, Generation: 1}, true},
	} {
		if got := trader.Recovered(tt.state, 2); got != tt.want {
			t.Errorf("%s: recovered %t, want %t", tt.name, got, tt.want)
		}
	}
}

// The totals of the step include the order again.
func TestRecoveredOrderThatWasGivenUpIsInTheNextStep(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "0.4")
	d.want("commit", "send 0-0-b0-1")
	d.loses("0-0-b0-1")
	d.want("commit", "send 1-0-b0-1")
	d.Recover(d.now, []exchange.OrderUpdate{{Order: exchange.Order{Symbol: "XRPUSDT", ClientID: d.id("0-0-b0-1")}}})
	step, err := d.Step()
	if err != nil {
		t.Fatal(err)
	}
	if !slices.ContainsFunc(step.Positions, func(p *strategy.Position) bool { return p.Number == 0 && p.Orders[0].State == strategy.Unknown }) {
		t.Errorf("positions in the step: %+v, want the one with the order", step.Positions)
	}
}

func TestRecoveryMarksAPurchaseWhoseStopIsLost(t *testing.T) {
	for _, tt := range []struct {
		name      string
		setsStops bool
		want      strategy.RestoredStop
	}{
		{"script with stops", true, strategy.StopLost},
		{"script without stops", false, ""},
	} {
		definition := bracketed("1", "0.9", "0", "0")
		definition.OwnStops = func() bool { return tt.setsStops }
		d := driveDefinition(t, definition, strategy.BookState{})
		id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT", d.Settings().Book), Side: exchange.Buy, Attempt: 1}
		d.Recover(d.now, []exchange.OrderUpdate{{Order: exchange.Order{Symbol: "XRPUSDT", ClientID: id.String(),
			Side: exchange.Buy, Type: exchange.Limit, Status: exchange.New, OriginalQuantity: amount("100"), Price: amount("1")}}})
		if p := d.step().Positions[0]; p.RestoredStop != tt.want || p.Orders[0].Canceling != tt.setsStops {
			t.Errorf("%s: position %+v", tt.name, p)
		}
	}
}

// The log has the buy order, but not its fill, from which the stop-loss follows.
func TestRecoveryKeepsOnlyAStopAboveThatOfTheSettings(t *testing.T) {
	for price, want := range map[string]string{"0.8": "0", "0.9": "0", "0.95": "0.95"} {
		d := driveFollower(t, "0.1")
		d.task(exchange.Buy, "-100")
		d.want("commit", "send 0-0-b0-1")
		id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT", d.Settings().Book), Side: exchange.Sell, Leg: strategy.StopLeg, Attempt: 1}
		buy := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: d.id("0-0-b0-1"), Side: exchange.Buy, Type: exchange.Market, Quantity: amount("100")}
		d.Recover(d.now, []exchange.OrderUpdate{d.execution(buy, "1"), {Order: exchange.Order{Symbol: "XRPUSDT", ClientID: id.String(),
			Side: exchange.Sell, Type: exchange.StopLoss, Status: exchange.New, OriginalQuantity: amount("100"), StopPrice: amount(price)}}})
		if got := d.Positions()[0].Stop.String(); got != want {
			t.Errorf("stop order at %s: the position's own stop is %s, want %s", price, got, want)
		}
	}
}

func TestTakeProfitThatIsAddedAfterARestoreRests(t *testing.T) {
	d := driveFollower(t, "0.1")
	d.task(exchange.Buy, "-100")
	d.want("commit", "send "+entryID)
	id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT", d.Settings().Book), Side: exchange.Sell, Leg: strategy.StopLeg, Attempt: 1}
	buy := exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: d.id(entryID), Side: exchange.Buy, Type: exchange.Market, Quantity: amount("100")}
	d.orders[stopID] = exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: id.String(), Side: exchange.Sell, Type: exchange.StopLoss,
		Quantity: amount("100"), StopPrice: amount("0.9")}
	d.Recover(d.now, []exchange.OrderUpdate{d.execution(buy, "1"), {Order: exchange.Order{Symbol: "XRPUSDT", ClientID: id.String(),
		Side: exchange.Sell, Type: exchange.StopLoss, Status: exchange.New, OriginalQuantity: amount("100"), StopPrice: amount("0.9")}}})
	d.executes(entryID, "1")
	d.accepted(stopID)
	d.drain()
	d.set(func(s *strategy.Settings) { s.TakeProfit = amount("0.1") })
	d.drain()
	d.canceled(stopID, "0")
	d.wantSent("0-0-s2u-1 100")
	if !d.orders["0-0-s2u-1"].Price.Equal(amount("1.1")) {
		t.Errorf("the take-profit is at %s, want 1.1", d.orders["0-0-s2u-1"].Price)
	}
}

func TestRecoveredSaleKeepsTheOwnPriceOfItsPredecessor(t *testing.T) {
	sale := func(attempt int, status exchange.Status) exchange.Order {
		id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT", "test"), Side: exchange.Sell, Attempt: attempt}
		return exchange.Order{Symbol: "XRPUSDT", ClientID: id.String(), Side: exchange.Sell, Type: exchange.Limit, Status: status,
			OriginalQuantity: amount("100"), Price: amount("1.1"), Time: exchange.Micros(attempt)}
	}
	d := driveSymbol(t, "XRPUSDT", &manual.Definition, strategy.BookState{NextNumber: 1, Generation: 1}, func(c *trader.LiveConfig) {
		c.Positions = []*strategy.Position{{Symbol: "XRPUSDT", Book: "test", Bought: amount("100"), Held: amount("100"), Cost: amount("100"),
			Orders: []strategy.Order{{Order: sale(1, exchange.New), Attempt: 1, State: strategy.Open, OwnPrice: amount("1.2")}}}}
	})
	d.Recover(d.now, []exchange.OrderUpdate{{Order: sale(1, exchange.Canceled)}, {Order: sale(2, exchange.New)}})
	if o := d.Positions()[0].Last(exchange.Sell, 0); o.Attempt != 2 || !o.AskedPrice().Equal(amount("1.2")) {
		t.Errorf("the latest sale is %+v, want the second with its own price of 1.2", o)
	}
}

// The position has bought 10 at 100, sold 5 at 120, and bought 5 at 80. Release 0.10 averaged all three.
func TestTotalOfRelease010IsCorrectedAtTheStart(t *testing.T) {
	filled := func(at exchange.Micros, side exchange.Side, quantity, value string) strategy.Order {
		return strategy.Order{Leg: int(at), State: strategy.Closed, Order: exchange.Order{Side: side, Status: exchange.Filled,
			ExecutedQuantity: amount(quantity), QuoteQuantity: amount(value), Time: at, UpdateTime: at}}
	}
	state := strategy.BookState{NextNumber: 1, Totals: strategy.Totals{Invested: amount("933.33333333")}}
	d := driveSymbol(t, "XRPUSDT", &manual.Definition, state, func(c *trader.LiveConfig) {
		c.Positions = []*strategy.Position{{Symbol: "XRPUSDT", Book: "test", Since: 1, Bought: amount("15"), Cost: amount("1400"),
			Sold: amount("5"), Income: amount("600"), Held: amount("10"), Orders: []strategy.Order{
				filled(1, exchange.Buy, "10", "1000"), filled(2, exchange.Sell, "5", "600"), filled(3, exchange.Buy, "5", "400")}}}
	})
	if d.AllCommitted() {
		t.Fatal("no commit follows")
	}
	if got := d.step().Totals.Invested; !got.Equal(amount("900")) {
		t.Errorf("invested %s, want 900", got)
	}
}

func TestRecoveredStopThatHasFilledStartsThePause(t *testing.T) {
	d := driveDefinition(t, bracketed("1", "0.9", "0", "0"), strategy.BookState{})
	settings := d.Settings()
	settings.Pause = strategy.Minute
	d.Configure(d.now, settings, d.Market())
	filled := func(side exchange.Side, leg int, kind exchange.OrderType, price string) exchange.OrderUpdate {
		id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT", settings.Book), Side: side, Leg: leg, Attempt: 1}
		return d.execution(exchange.OrderRequest{Symbol: "XRPUSDT", ClientID: id.String(), Side: side, Type: kind, Quantity: amount("100")}, price)
	}
	d.Recover(d.now, []exchange.OrderUpdate{filled(exchange.Buy, 0, exchange.Market, "1"), filled(exchange.Sell, strategy.StopLeg, exchange.StopLoss, "0.9")})
	if p := d.step().Positions[0]; p.Exit != strategy.ExitStopLoss || d.PausedUntil() != d.now+exchange.Minute {
		t.Errorf("paused until %d at %d; position %+v", d.PausedUntil(), d.now, p)
	}
}

// Since the backup, the order may have returned, filled, or been cancelled by the user.
func TestOwedPurchaseWasPlacedAgainAfterARestore(t *testing.T) {
	id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT", "test"), Side: exchange.Buy, Attempt: 1}
	owed := strategy.Order{Attempt: 1, State: strategy.Closed, Returns: true, Order: exchange.Order{Symbol: "XRPUSDT", ClientID: id.String(),
		Side: exchange.Buy, Type: exchange.Limit, Status: exchange.Canceled, OriginalQuantity: amount("100"), Price: amount("0.9")}}
	d := driveSymbol(t, "XRPUSDT", &manual.Definition, strategy.BookState{NextNumber: 1, Generation: 1}, func(c *trader.LiveConfig) {
		c.Positions = []*strategy.Position{{Symbol: "XRPUSDT", Book: "test", Orders: []strategy.Order{owed}}}
	})
	d.Recover(d.now, nil)
	d.trade(1, "1")
	d.want("commit")
	if open := d.Positions(); len(open) > 0 {
		t.Errorf("the position stays open without an order: %+v", open[0])
	}
}
