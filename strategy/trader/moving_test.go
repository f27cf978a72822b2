package trader_test

import (
	"context"
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	scripts "hedgehog/strategy/script"
	"hedgehog/strategy/trader"
)

// movingStart is a whole minute just before a driver's start.
const movingStart = 1_599_999_960 * second

// takeOver starts an owner without candles for a position. Its script withdraws the take-profit of 5 %, and trails by 10 % of the
// last close.
func takeOver(t *testing.T, version string, p *strategy.Position) *driver {
	t.Helper()
	return takeOverUntil(t.Context(), t, version, p)
}

// takeOverUntil is takeOver with a script that ends with ctx.
func takeOverUntil(ctx context.Context, t *testing.T, version string, p *strategy.Position) *driver {
	t.Helper()
	definition, err := scripts.Local(ctx, strategy.Script{Name: "test", Source: "timeframe, warmup, entry, exit = 1, 9, False, False\n" +
		"trail = position.price - close / 10\nexits(take_profit_unless = True)"}, nil)
	if err != nil {
		t.Fatal(err)
	}
	return driveSymbol(t, "XRPUSDT", definition, strategy.BookState{Generation: 2, NextNumber: 1}, func(c *trader.LiveConfig) {
		c.Positions, c.Settings.Strategy, c.Settings.TakeProfit = []*strategy.Position{p.Clone()}, version, d("0.05")
	})
}

// loadCloses loads candles that close at 1, except for the latest closed ones.
func (d *driver) loadCloses(latest ...string) {
	closes := slices.Concat(slices.Repeat([]string{"1"}, 10), latest, []string{"1"})
	var candles []exchange.Candle
	for i, text := range closes {
		p, start := amount(text), exchange.CandleStart(d.now, 1)-exchange.Minutes(len(closes)-1-i)
		candles = append(candles, exchange.Candle{Minutes: 1, StartTime: start, Open: p, High: p, Low: p, Close: p, Volume: p, Trades: 1})
	}
	d.LoadCandles(d.now, d.Candles().Missing()[0], candles)
}

// trailedPosition returns a position from a price of 1 without orders, on which the script of takeOver has decided.
func trailedPosition(t *testing.T) *strategy.Position {
	first := takeOver(t, "test@1", &strategy.Position{Symbol: "XRPUSDT", Bought: d("100"), Cost: d("100"), Held: d("100"), Since: movingStart})
	first.loadCloses()
	first.trade(1, "1")
	p := first.Positions()[0]
	p.Orders = nil
	return p
}

func TestMissedHighsCountWithTheCandleOfTheirTime(t *testing.T) {
	for name, tt := range map[string]struct {
		version         string
		minute, minutes int // of the high
		want            string
	}{
		"after a close of 1":     {"test@1", 2, 1, "1.2"},
		"after a close of 1.1":   {"test@1", 3, 1, "1.19"},
		"before the trail began": {"test@1", 0, 1, "1.15"},
		"at an uncertain time":   {"test@1", 2, 15, "1.15"},
		"under a former version": {"test@2", 2, 1, "1.15"},
	} {
		for _, candlesFirst := range []bool{true, false} {
			next := takeOver(t, tt.version, trailedPosition(t))
			next.now = movingStart + 4*exchange.Minute
			next.trade(1, "1.25")
			if candlesFirst {
				next.loadCloses("1.1", "1")
			}
			high := trader.High{Time: movingStart + exchange.Minutes(tt.minute), Price: d("1.3"), Minutes: tt.minutes}
			next.RaiseHighs(next.now, 0, []trader.High{high})
			if !candlesFirst {
				next.loadCloses("1.1", "1")
			}
			next.trade(2, "1.25")
			if p := next.Positions()[0]; p.Stop.String() != tt.want || p.Exit != "" {
				t.Errorf("a high %s, candles first: %t: stop %s and exit %q, want %s and none", name, candlesFirst, p.Stop, p.Exit, tt.want)
			}
		}
	}
}

func TestTrailIsCommittedAfterATenthOfItsDistance(t *testing.T) {
	next := takeOver(t, "test@1", trailedPosition(t))
	next.loadCloses()
	next.trade(1, "1")
	next.want("commit", "send 0-0-s2t-1")
	next.trade(2, "1.009")
	next.want()
	next.trade(3, "1.011")
	next.want("commit")
	next.trade(4, "1.02")
	next.want()
}

// An owner still commits steps while it hands a symbol over, but its script has ended with the lease.
func TestLeavingOwnerDoesNotRestoreTheTakeProfit(t *testing.T) {
	lease, end := context.WithCancel(t.Context())
	stored := trailedPosition(t)
	next := takeOverUntil(lease, t, "test@1", stored)
	next.trade(1, "1.1")
	end()
	next.Configure(next.now, next.Settings(), next.Market())
	p := next.Positions()[0]
	if p.Exit != "" || !p.TakeProfitWaits || p.TrailStart != stored.TrailStart {
		t.Fatalf("exit %q, take-profit waits: %t, trail from %v; want no change", p.Exit, p.TakeProfitWaits, p.TrailStart)
	}
	next.TimerFired(next.now + 5*exchange.Minute)
	if p.Exit != strategy.ExitTakeProfit {
		t.Errorf("exit %q after five minutes without a script, want the take-profit", p.Exit)
	}
}

func TestTakeProfitReturnsAfterFiveMinutesWithoutCandles(t *testing.T) {
	next := takeOver(t, "test@1", trailedPosition(t))
	began, p := next.now, next.Positions()[0]
	next.trade(1, "1.1")
	for id := int64(2); p.Exit == "" && id < 400; id++ {
		next.trade(id, "1.1")
	}
	if waited := next.now - began; p.Exit != strategy.ExitTakeProfit || waited != 5*exchange.Minute {
		t.Errorf("exit %q after %d s, want the take-profit after 300", p.Exit, waited/second)
	}
}

func TestTakeProfitReturnsAtOnceIfItsScriptIsStopped(t *testing.T) {
	next := takeOver(t, "test@1", trailedPosition(t))
	stopped := next.Settings()
	stopped.Status = strategy.Off
	next.Configure(next.now, stopped, next.Market())
	next.trade(1, "1.1")
	next.want("commit", "send 0-0-s2s-1")
}

// driveWithdrawn starts a book that has bought 100 at 1, and whose take-profit of 5 % is withdrawn.
func driveWithdrawn(t *testing.T, s planner) *driver {
	t.Helper()
	definition := &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return s, nil }}
	p := &strategy.Position{
		Symbol: "XRPUSDT", Bought: d("100"), Cost: d("100"), Held: d("100"), Since: movingStart,
		ExitState: strategy.ExitState{TakeProfitWaits: true},
	}
	return driveSymbol(t, "XRPUSDT", definition, strategy.BookState{Generation: 2, NextNumber: 1}, func(c *trader.LiveConfig) {
		c.Positions, c.Settings.TakeProfit = []*strategy.Position{p}, d("0.05")
	})
}

func TestTakeProfitReturnsAfterAFailedDecision(t *testing.T) {
	var failure error
	book := driveWithdrawn(t, func(*strategy.Input) (strategy.Plan, error) {
		return strategy.Plan{TakeProfitWaits: true, Wake: strategy.Wake{EveryTrade: true}}, failure
	})
	book.trade(1, "1")
	book.wantSent()
	failure = errors.New("division by zero")
	book.trade(2, "1")
	book.wantSent("0-0-s2u-1 100")
	if got := book.orders["0-0-s2u-1"].Price.String(); got != "1.05" {
		t.Errorf("the sale is at %s, want the take-profit at 1.05", got)
	}
}

func TestTakeProfitStaysWithdrawnInARenewedPosition(t *testing.T) {
	book := driveWithdrawn(t, func(*strategy.Input) (strategy.Plan, error) {
		return strategy.Plan{TakeProfitWaits: true, Orders: []strategy.TargetOrder{
			{Side: exchange.Buy, FirstLeg: 100, Price: d("0.9"), Quantity: d("50")}, {Side: exchange.Sell, Price: d("1.5")},
		}}, nil
	})
	book.trade(1, "1.1")
	book.drain()
	if got := book.orders["1-0-s0-1"].Price.String(); got != "1.5" {
		t.Errorf("the new position sells at %s, want the strategy's price of 1.5; orders: %v", got, book.orders)
	}
}
