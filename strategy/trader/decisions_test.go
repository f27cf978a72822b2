package trader_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// succeed returns the book of the next owner, which has only what the log stores and runs another strategy.
func (h *holder) succeed(next strategy.Strategy) *driver {
	h.t.Helper()
	p := roundTrip(h.Positions()[0])
	d := &driver{t: h.t, now: h.now, orders: h.orders, Book: newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return next, nil }},
			Settings:   h.Settings(),
			Market:     h.Market(),
			Prefix:     trader.Prefix("abcde", 2, p.Symbol, p.Book),
		},
		State:     strategy.BookState{NextNumber: 1},
		Positions: []*strategy.Position{p},
	})}
	if err := d.Start(d.now); err != nil {
		h.t.Fatal(err)
	}
	return d
}

func TestRefusedMarketSaleStaysDueAfterItsSignal(t *testing.T) {
	for name, next := range map[string]strategy.Strategy{
		"on the same node":   nil,
		"after a failover":   script(func(*strategy.Input) []strategy.TargetOrder { return nil }),
		"without its script": failing(func() error { return errors.New("no decision") }),
	} {
		t.Run(name, func(t *testing.T) {
			h := driveHolder(t, strategy.Exits{})
			h.want("commit")
			h.sales = []strategy.TargetOrder{{Side: exchange.Sell}}
			h.move("1")
			h.want("commit", "send 0-0-s0-1")
			h.sales = nil
			h.SendFailed(h.now, h.id("0-0-s0-1"), exchange.ErrRateLimited)
			h.drain()
			owner := h.driver
			if next != nil {
				owner = h.succeed(next)
			}
			owner.now += exchange.Minute
			owner.trade(9, "1")
			owner.drain()
			if got := owner.orders["0-0-s0-2"]; got.Type != exchange.Market || got.Quantity.String() != "100" {
				t.Errorf("the second sale is %+v, want all 100 at the market price", got)
			}
		})
	}
}

// buysAgain returns a strategy that buys 10, and 80 more once a trade has had an id.
func buysAgain(trade int64) *strategy.Definition {
	return &strategy.Definition{Name: "again", New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) {
		return script(func(in *strategy.Input) []strategy.TargetOrder {
			plan := []strategy.TargetOrder{{Side: exchange.Buy, Quantity: d("10")}}
			if in.TradeID >= trade {
				plan = append(plan, strategy.TargetOrder{Leg: 1, Side: exchange.Buy, Quantity: d("80")})
			}
			return plan
		}), nil
	}}
}

func TestExitOrdersGrowWithAPurchaseAtTheSamePrice(t *testing.T) {
	got := ordersOf(t, buysAgain(4), func(s *strategy.Settings) { s.StopLoss, s.TakeProfit = d("0.05"), d("0.1") }, "1", "1", "1", "1", "1", "1", "0.9", "0.9")
	if !slices.Contains(got, "SELL STOP_LOSS FILLED stop 0.95") || slices.Contains(got, "SELL MARKET FILLED") {
		t.Errorf("orders %q, want a stop order that leaves nothing for the node to sell", got)
	}
}

// The high is 6 % above the first purchase, and less than 1 % above the average price.
func TestStartedTrailingStopOutlastsAPurchase(t *testing.T) {
	got := ordersOf(t, buysAgain(4), func(s *strategy.Settings) { s.TrailingStop, s.TrailingFrom = d("0.02"), d("0.05") },
		"1", "1", "1", "1.06", "1.06", "1.06", "1.03", "1.03")
	if want := []string{"BUY MARKET FILLED", "BUY MARKET FILLED", "SELL MARKET FILLED"}; !slices.Equal(got, want) {
		t.Errorf("orders %q, want %q", got, want)
	}
}

// The book has bought 100 at 1, and the price is 1.2 when it finds them gone.
func TestCoinsThatHaveLeftTheAccount(t *testing.T) {
	sale := func(quantity, price string, after exchange.Micros) exchange.Fill {
		return exchange.Fill{Side: exchange.Sell, Quantity: d(quantity), Price: d(price), Time: 1_600_000_000*second + after}
	}
	for _, tt := range []struct {
		name  string
		coins trader.Coins
		want  string // profit, exit, cash that the account never got, and whether the book stops
	}{
		{"sold", trader.Coins{Sales: []exchange.Fill{sale("60", "0.9", 2*second), sale("40", "0.8", 3*second)}}, "-14 elsewhere 0 true"},
		{"sold with other coins", trader.Coins{Sales: []exchange.Fill{sale("300", "0.9", 2*second)}}, "-10 elsewhere 0 true"},
		{"half sold, half withdrawn", trader.Coins{Sales: []exchange.Fill{sale("50", "0.9", 2*second)}}, "-5 elsewhere 50 true"},
		{"withdrawn after an earlier sale", trader.Coins{Sales: []exchange.Fill{sale("100", "0.5", -second)}}, "0 elsewhere 100 true"},
		{"used for fees", trader.Coins{Fees: d("100")}, "0  100 false"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			h := driveHolder(t, strategy.Exits{StopLoss: d("0.05")})
			h.want("commit", "send 0-0-s2t-1")
			p := h.Positions()[0]
			h.SendFailed(h.now, h.id("0-0-s2t-1"), exchange.ErrInsufficientBalance)
			h.move("1.2")
			for tt.coins.Missing = d("100"); p.End == 0 && h.now < p.Since+exchange.Minute; h.now += 10 * second {
				h.TimerFired(h.now)
				h.drain()
				h.Available(h.now, tt.coins)
			}
			h.Actions()
			step, err := h.Step()
			if h.Committed(h.now); err != nil {
				t.Fatal(err)
			}
			stops := errors.Is(h.Fault(), trader.ErrSoldElsewhere)
			if got := fmt.Sprintf("%s %s %s %t", p.Profit(), p.Exit, step.Totals.MissingValue, stops); got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestFillDoesNotHideTheTradeThatCausedIt(t *testing.T) {
	d := drive(t, buyLots(1))
	s := d.Settings()
	s.StopLoss = amount("0.05")
	d.Configure(d.now, s, d.Market())
	d.Trade(d.now, exchange.Trade{Time: d.now, Price: exchange.MustParseUnits("1"), Quantity: 1e8})
	d.want("commit", "send 0-0-b0-1")
	d.filled("0-0-b0-1") // at its limit of 0.9, with the id of the next trade
	p := d.Positions()[0]
	if d.trade(1, "0.8"); p.Exit != strategy.ExitStopLoss {
		t.Errorf("exit %q, want the stop-loss", p.Exit)
	}
}

// outsideSale reports that the user has sold a quantity at the exchange, and returns the fill.
func (h *holder) outsideSale(quantity, price string) []exchange.Fill {
	fills := []exchange.Fill{{Side: exchange.Sell, Quantity: d(quantity), Price: d(price), Time: h.now}}
	h.Update(h.now, &exchange.OrderUpdate{Fills: fills, Order: exchange.Order{Symbol: "XRPUSDT", ClientID: "web_1", Side: exchange.Sell, Type: exchange.Market, Status: exchange.Filled}})
	return fills
}

func TestSaleElsewhereIsBookedAlthoughNoOrderNeedsTheCoins(t *testing.T) {
	for _, tt := range []struct{ name, sold, free, missing, want string }{
		{"all", "100", "0", "100", "0 110 true"},
		{"a part", "40", "60", "40", "60 44 true"},
		{"a part, and the rest is withdrawn", "40", "0", "100", "60 44 true"},
		{"other coins", "100", "100", "0", "100 0 false"},
		{"the coins of another book's remainder", "100", "100", "100", "100 0 false"},
	} {
		h := driveHolder(t, strategy.Exits{})
		h.want("commit")
		p, sales := h.Positions()[0], h.outsideSale(tt.sold, "1.1")
		h.want("balance")
		h.Available(h.now, trader.Coins{Free: d(tt.free), Missing: d(tt.missing), Sales: sales})
		h.drain()
		if got := fmt.Sprint(p.Held, p.Income, h.Fault() != nil); got != tt.want {
			t.Errorf("%s: held, income and whether it stops: %s, want %s", tt.name, got, tt.want)
		}
	}
}

func TestNewestPositionOfAllBooksTakesASaleElsewhereFirst(t *testing.T) {
	for _, tt := range []struct {
		name  string
		other strategy.Position // with 100 coins, and Since relative to the own position
		held  string
	}{
		{"an older one", strategy.Position{Symbol: "XRPUSDT", Since: -1}, "0"},
		{"a newer one", strategy.Position{Symbol: "XRPUSDT", Since: 1}, "60"},
		{"an older one that is released", strategy.Position{Symbol: "XRPUSDT", Since: -1, Released: true}, "60"},
		{"one that was opened after the sale", strategy.Position{Symbol: "XRPUSDT", Since: exchange.Hour}, "0"},
		{"a newer one in another symbol", strategy.Position{Symbol: "XRPETH", Since: 1}, "0"},
	} {
		h := driveHolder(t, strategy.Exits{})
		h.want("commit")
		h.now += second
		p, sales := h.Positions()[0], h.outsideSale("140", "1.1")
		tt.other.Held, tt.other.Since = d("100"), p.Since+tt.other.Since
		h.Available(h.now, trader.Coins{Free: d("60"), Missing: d("140"), Sales: sales, Others: []*strategy.Position{&tt.other}})
		if p.Held.String() != tt.held {
			t.Errorf("beside %s, the position keeps %s, want %s", tt.name, p.Held, tt.held)
		}
	}
}

func TestReleasedPositionIsNeverSold(t *testing.T) {
	h := driveProtected(t)
	sales := h.outsideSale("100", "1.1")
	h.drain()
	h.Available(h.now, trader.Coins{}) // the account had other coins
	if err := h.ReleasePosition(h.now, 0); err != nil {
		t.Fatal(err)
	}
	h.want("commit", "cancel 0-0-s2t-1")
	h.canceled("0-0-s2t-1", "0")
	h.want("commit", "balance")
	next := h.succeed(script(func(*strategy.Input) []strategy.TargetOrder { return []strategy.TargetOrder{{Side: exchange.Sell}} }))
	next.trade(9, "0.5")
	next.want("balance")
	p := next.Positions()[0]
	next.Available(next.now, trader.Coins{Free: d("100"), Sales: sales})
	if next.want("commit"); p.End == 0 || p.Exit != strategy.ExitElsewhere || p.Profit().String() != "10" || next.Fault() == nil {
		t.Errorf("position %+v and fault %v, want it ended with a profit of 10, and the book stopped", p, next.Fault())
	}
}

func TestRunningTrailingStopOutlastsALaterStartAtAProfit(t *testing.T) {
	h := driveHolder(t, strategy.Exits{TrailingStop: d("0.05")})
	h.move("1.1")
	h.drain()
	h.setExits(strategy.Exits{TrailingStop: d("0.05"), TrailingFrom: d("0.5")})
	if h.move("1.04"); h.Positions()[0].Exit != strategy.ExitTrailingStop {
		t.Errorf("exit %q, want the trailing stop", h.Positions()[0].Exit)
	}
}

// The node's latest price can be older than a high that the exchange's candles show.
func TestPriceFromBeforeAMissedHighIsNoFall(t *testing.T) {
	h := driveHolder(t, strategy.Exits{TrailingStop: amount("0.05")})
	d := h.succeed(script(func(*strategy.Input) []strategy.TargetOrder { return nil }))
	p := d.Positions()[0]
	old, high := p.High, []trader.High{{Time: d.now, Price: p.High.Mul(amount("1.1"))}}
	d.SetPrice(d.now, d.now-second, exchange.MustParseUnits(old.String()))
	if d.RaiseHighs(d.now, d.now, high) || p.Exit != "" {
		t.Fatalf("the high %s counts beside the older price %s; exit %q", high[0].Price, old, p.Exit)
	}
	d.Quote(d.now+5*second, d.now+5*second, exchange.MustParseUnits(old.String()))
	if !d.RaiseHighs(d.now+5*second, d.now, high) || p.Exit != strategy.ExitTrailingStop {
		t.Errorf("exit %q after the price was confirmed, want the trailing stop", p.Exit)
	}
}

// The stream is silent, and the price has risen from 0.8 to 1. The book knows 0.8 from a fill of the same trade, or from a stream
// whose ids are not those of fills.
func TestPriceFromBeforeAPurchaseTriggersNoExit(t *testing.T) {
	for _, aggregate := range []bool{false, true} {
		buys := script(func(*strategy.Input) []strategy.TargetOrder {
			return []strategy.TargetOrder{{Side: exchange.Buy, Quantity: amount("100")}}
		})
		definition := &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return buys, nil }}
		d := driveSymbol(t, "XRPUSDT", definition, strategy.BookState{}, func(c *trader.LiveConfig) {
			c.AggregateTrades, c.Settings.StopLoss = aggregate, amount("0.05")
		})
		d.trade(1, "0.8")
		d.want("commit", "send 0-0-b0-1")
		d.Update(d.now, &exchange.OrderUpdate{Fills: []exchange.Fill{{TradeID: 2, Side: exchange.Buy, Price: amount("0.8"), Time: d.now}}})
		d.now += second
		u := d.execution(d.orders["0-0-b0-1"], "1")
		u.Fills[0].TradeID = 2
		d.Update(d.now, &u)
		d.want("commit", "send 0-0-s2t-1")
	}
}
