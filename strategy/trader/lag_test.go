package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

const movedStopID = "0-0-s2t-2"

func TestLooserStopOrderIsAProblemAfterAMinute(t *testing.T) {
	d := driveEntered(t)
	d.setRules(func(s *exchange.Symbol) { s.Filters.MarketMaxQuantity = amount("100") })
	d.set(func(s *strategy.Settings) { s.StopLoss = amount("0.02") })
	d.drain()
	if _, _, until := d.SkipRange(); until > d.now+exchange.Minute || len(d.Blockers()) > 0 {
		t.Fatalf("next timer in %d µs and problem %q, want a minute and none", until-d.now, d.Blockers())
	}
	d.wait(exchange.Minute)
	if got := d.Blockers().String(); !strings.Contains(got, "looser than the position's stop") {
		t.Fatalf("problem %q, although the order is at 0.9 and the stop at 0.98", got)
	}
	d.setRules(func(s *exchange.Symbol) { s.Filters.MarketMaxQuantity = amount("1000") })
	d.drain()
	d.accepted(movedStopID)
	if got := d.Blockers().String(); got != "" {
		t.Errorf("problem %q after the order has moved", got)
	}
}

func TestDeniedCancellationBacksOffAndIsAProblem(t *testing.T) {
	d := driveEntered(t)
	d.set(func(s *strategy.Settings) { s.StopLoss = amount("0.02") })
	d.drain()
	d.accepted(movedStopID)
	cancellations := 0
	for range 300 {
		if strings.Contains(d.drain(), "cancel "+stopID) {
			cancellations++
			d.CancelFailed(d.now, d.id(stopID), exchange.ErrUnknownOrder)
			d.drain()
			d.accepted(stopID)
		}
		d.wait(second / 10)
	}
	if got := d.Blockers().String(); cancellations > 8 || !strings.Contains(got, "cannot be cancelled") {
		t.Errorf("%d cancellations in 30 s and the problem %q, want a few and a problem", cancellations, got)
	}
}

// trailingEntry enters, and keeps its stop 1 % below the price.
type trailingEntry struct{}

func (trailingEntry) Decide(in *strategy.Input) (strategy.Plan, error) {
	plan := strategy.Plan{Orders: []strategy.TargetOrder{{Side: exchange.Buy, Spend: amount("100")}}}
	if p := in.Position(0); p != nil && p.Held.IsPositive() {
		plan.Stops = []strategy.Stop{{Price: in.Price.Mul(amount("0.99"))}}
	}
	return plan, nil
}

func TestShutdownWaitsUntilTheStopOrderHasMoved(t *testing.T) {
	for _, leave := range []func(*Book, exchange.Micros) bool{(*Book).Leave, (*Book).HandOver} {
		create := func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return trailingEntry{}, nil }
		d := driveSymbol(t, "XRPUSDT.P", &strategy.Definition{Perpetuals: true, New: create}, strategy.BookState{}, stopFirst)
		d.BillsRead(d.now, d.now-exchange.Minute)
		d.trade(1, "1")
		d.drain()
		d.accepted(stopID)
		d.drain()
		d.executes(entryID, "1")
		d.want("commit")
		leave(d.Book, d.now)
		d.want("commit", "send "+movedStopID)
		d.SendFailed(d.now, d.id(movedStopID), exchange.ErrOrderRejected)
		d.drain()
		if leave(d.Book, d.now) {
			t.Fatal("the book leaves after a failed attempt")
		}
		d.wait(second)
		d.drain()
		d.wantExit("0-0-s2t-3", exchange.Sell, "100", "0.99")
		d.accepted("0-0-s2t-3")
		d.canceled(stopID, "0")
		d.drain()
		if !leave(d.Book, d.now) {
			t.Error("the book stays after the order has moved")
		}
	}
}

func TestEntryThatWaitsForTheRequestLimitSaysSo(t *testing.T) {
	admitted := false
	d := driveMember(t, stopFirst, func(c *trader.LiveConfig) { c.Admit = func() bool { return admitted } })
	for _, want := range []bool{false, true, false} {
		for range 30 {
			d.wait(second / 2)
		}
		if got := d.Blockers().String(); strings.Contains(got, "request limit") != want {
			t.Fatalf("problem %q, want the request limit: %t", got, want)
		}
		admitted = want
	}
}

func TestStopOfAnUnfilledEntryComesWithAWarning(t *testing.T) {
	d := driveFirstStop(t)
	if err := d.SetOwnExits(d.now, 0, new(amount("0.95")), nil); err != nil {
		t.Fatal(err)
	}
	_, _, warnings := d.DescribeOwnExits(d.now, d.Positions()[0])
	if !strings.Contains(strings.Join(warnings, " "), "the next attempt lacks these prices") {
		t.Errorf("warnings %q, want that another attempt lacks the stop", warnings)
	}
}
