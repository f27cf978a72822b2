package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/trader"
)

// takeOverDCA starts an owner without candles for a dca with one safety order. If it holds, it has bought 500 at a price of 1.
func takeOverDCA(t *testing.T, holds bool, params strategy.Params) *driver {
	t.Helper()
	params["safety_orders"] = d("1")
	return driveSymbol(t, "XRPUSDT", &dca.Definition, strategy.BookState{Generation: 2, NextNumber: 1}, func(c *trader.LiveConfig) {
		c.Settings.Params = params
		if holds {
			c.Positions = []*strategy.Position{{Symbol: "XRPUSDT", Bought: d("500"), Cost: d("500"), Held: d("500"), Since: movingStart}}
		}
	})
}

func TestDCAManagesItsPositionWithoutCandles(t *testing.T) {
	b := takeOverDCA(t, true, strategy.Params{"rsi_below": d("30")})
	b.trade(1, "1")
	b.want("commit", "send 0-0-s0-1", "send 0-0-b1-1")
	b.accepted("0-0-b1-1")
	b.filled("0-0-s0-1")
	b.want("commit", "cancel 0-0-b1-1")
	b.canceled("0-0-b1-1", "0")
	b.trade(2, "1.02")
	if actions := b.drain(); strings.Contains(actions, "send") || len(b.Positions()) > 0 {
		t.Errorf("actions %q, want no new position without an RSI", actions)
	}
}

func TestProfitTrailFollowsTradesAndQuotesWithoutCandles(t *testing.T) {
	b := takeOverDCA(t, true, strategy.Params{"rsi_below": d("30"), "trail": d("0.005")})
	wantStop := func(want string) {
		t.Helper()
		if got := b.Positions()[0].Stop.String(); got != want {
			t.Fatalf("the stop is %s, want %s", got, want)
		}
	}
	b.trade(1, "1.01")
	b.want("commit", "send 0-0-b1-1")
	b.accepted("0-0-b1-1")
	wantStop("0")
	b.trade(2, "1.02")
	wantStop("1.0149")
	actions := b.drain()
	b.canceled("0-0-b1-1", "0")
	if actions += b.drain(); !strings.Contains(actions, "cancel 0-0-b1-1") || !b.orders[stopID].StopPrice.Equal(d("1.0149")) {
		t.Fatalf("actions %q, want a stop order in place of the safety order", actions)
	}
	b.trade(3, "1.016")
	wantStop("1.0149")
	b.now += 10 * second
	b.Quote(b.now, b.now, exchange.MustParseUnits("1.04"))
	wantStop("1.0348")
	b.set(func(s *strategy.Settings) { s.Status = strategy.Off })
	b.trade(4, "1.1")
	wantStop("1.0348")
}

func TestNewStopLossRemovedTheRestoredStopOfATrail(t *testing.T) {
	for price, want := range map[string]string{"1.05": "1.05", "0.95": "0"} { // the lower one is that of a former setting
		b := takeOverDCA(t, true, strategy.Params{"trail": d("0.005")})
		id := trader.OrderID{Prefix: trader.Prefix("abcde", 1, "XRPUSDT", "test"), Side: exchange.Sell, Leg: strategy.StopLeg, Attempt: 1}
		b.Recover(b.now, []exchange.OrderUpdate{{Order: exchange.Order{Symbol: "XRPUSDT", ClientID: id.String(),
			Side: exchange.Sell, Type: exchange.StopLoss, Status: exchange.New, OriginalQuantity: d("500"), StopPrice: d(price)}}})
		b.set(func(s *strategy.Settings) { s.StopLoss = d("0.2") })
		if got := b.Positions()[0].Stop.String(); got != want {
			t.Errorf("stop order at %s: the position's own stop is %s, want %s", price, got, want)
		}
	}
}

func TestDCAReportsASignalWithoutMoney(t *testing.T) {
	for name, tt := range map[string]struct {
		rsiBelow, order string
		holds, reported bool
	}{
		"a first purchase by RSI":  {"30", "1-0-b0-1", false, true},
		"a first purchase at once": {"0", "1-0-b0-1", false, false},
		"a safety order":           {"30", "0-0-b1-1", true, false},
	} {
		params := strategy.Params{"trail": d("0.005"), "rsi_below": d(tt.rsiBelow), "rsi_period": d("2"), "rsi_minutes": d("1")}
		b := takeOverDCA(t, tt.holds, params)
		if tt.rsiBelow != "0" {
			b.loadCloses(strings.Fields("1 1 1 1 1 1 1 1 1.03 1.02 1.01 1")...)
		}
		b.trade(1, "1")
		if actions := b.drain(); !strings.Contains(actions, "send "+tt.order) {
			t.Fatalf("%s: actions %q", name, actions)
		}
		b.SendFailed(b.now, b.id(tt.order), &strategy.Refusal{Kind: strategy.RefusedBalance, Text: "no money"})
		b.drain()
		// Before any retry, a rise ends the signal with this candle, or starts the trail.
		b.Trade(b.now, exchange.Trade{ID: 2, Time: b.now, Price: exchange.MustParseUnits("1.2"), Quantity: 1e8})
		b.now += exchange.Minute
		b.trade(3, "1.2")
		told := b.Shortfalls()
		if notice := told.Missed(b.now + exchange.Minute); (notice != "") != tt.reported {
			t.Errorf("%s: the notice is %q", name, notice)
		}
	}
}

func TestUsersStopHidWhatTheTrailDoesToIt(t *testing.T) {
	for stop, want := range map[string]string{"0.95": "Buy orders stay open", "1.001": "no more safety orders"} {
		b := takeOverDCA(t, true, strategy.Params{"trail": d("0.005"), "deviation": d("0.1")})
		b.trade(1, "1.005")
		b.drain()
		b.accepted("0-0-b1-1")
		if err := b.SetOwnExits(b.now, 0, new(d(stop)), nil); err != nil {
			t.Fatal(err)
		}
		_, _, warnings := b.DescribeOwnExits(b.now, b.Positions()[0])
		got := strings.Join(warnings, " ")
		if !strings.Contains(got, want) || !strings.Contains(got, "raises the stop at any price from 1.0101 on") {
			t.Errorf("a stop at %s has the warnings %q, want %q and the trail's start", stop, got, want)
		}
		if waiting := strings.Join(b.Why(b.now).Waiting, " "); !strings.Contains(waiting, "the price to reach 1.01") {
			t.Errorf("with a stop at %s, it waits for %q", stop, waiting)
		}
	}
}
