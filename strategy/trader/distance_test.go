package trader_test

import (
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestOrderThatMissedItsDeadlineIsCommittedWithANewOne(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "0.4")
	d.want("commit", "send 0-0-b0-1")
	for range 2 {
		d.now += second
		d.SendFailed(d.now, d.id("0-0-b0-1"), exchange.ErrMissedDeadline)
		d.Actions()
		if step, err := d.Step(); err != nil || len(step.Orders) != 1 || step.Extended != 1 {
			t.Fatalf("step with the orders %q, of which %d are extended; %v", step.Orders, step.Extended, err)
		}
		d.Committed(d.now)
		d.want("send 0-0-b0-1")
		if deadline := d.orders["0-0-b0-1"].Deadline; deadline != d.now+second || len(d.Blockers()) > 0 {
			t.Fatalf("deadline in %d µs, blockers %q; want a second, and none", deadline-d.now, d.Blockers())
		}
	}
	d.now += second
	d.SendFailed(d.now, d.id("0-0-b0-1"), exchange.ErrMissedDeadline)
	d.want("commit") // the decision is too old
}

func TestOnlyASaleGetsANewDeadlineAfterALongWait(t *testing.T) {
	d := drivePortfolio(t, false)
	d.now += 10 * second
	d.SendFailed(d.now, d.id(stopID), exchange.ErrMissedDeadline)
	d.want("commit", "send "+stopID)

	d = drive(t, buyLots(1))
	d.trade(1, "0.4")
	d.drain()
	d.now += 10 * second
	d.SendFailed(d.now, d.id("0-0-b0-1"), exchange.ErrMissedDeadline)
	d.want("commit")
}

func TestLateRefusalEndsTheWaitForAnUnknownSale(t *testing.T) {
	d := drivePortfolio(t, false)
	d.otherCoins = true
	d.now += 2 * second
	d.unanswered(stopID)
	d.want("query " + stopID)
	d.now += 2 * second
	d.SendFailed(d.now, d.id(stopID), exchange.ErrStaleTimestamp)
	d.wantSent()
	d.Reachable(d.now)
	d.wantSent(stopID[:len(stopID)-1] + "2 100")
}

func TestDelaysAfterTransientFailuresEndWhenTheExchangeIsReachable(t *testing.T) {
	for cause, resumes := range map[error]bool{
		exchange.ErrStaleTimestamp: true, exchange.ErrUnavailable: true, exchange.ErrRateLimited: true,
		exchange.ErrOrderRejected: false, exchange.ErrUnauthorized: false,
	} {
		d := drivePortfolio(t, false)
		stop := func(attempt int) string { return fmt.Sprint(stopID[:len(stopID)-1], attempt) }
		for attempt := 1; attempt < 6; attempt++ {
			d.SendFailed(d.now, d.id(stop(attempt)), cause)
			d.wantSent()
			_, _, d.now = d.SkipRange()
			d.TimerFired(d.now)
			d.wantSent(stop(attempt+1) + " 100")
		}
		d.SendFailed(d.now, d.id(stop(6)), cause)
		d.now += second
		d.Reachable(d.now)
		d.drain()
		if _, sent := d.orders[stop(7)]; sent != resumes {
			t.Errorf("after %q, the stop is sent again: %t, want %t", cause, sent, resumes)
		}
	}
}

func TestCancellationIsRepeatedWhenTheExchangeIsReachable(t *testing.T) {
	d := drive(t, buyLots(1))
	d.trade(1, "0.4")
	d.drain()
	d.accepted("0-0-b0-1")
	d.trade(2, "0.5")
	d.want("cancel 0-0-b0-1")
	d.CancelFailed(d.now, d.id("0-0-b0-1"), exchange.ErrTooSlow)
	d.want()
	d.Reachable(d.now)
	d.want("cancel 0-0-b0-1")

	d.Reachable(d.now) // while the request is in flight
	d.CancelFailed(d.now, d.id("0-0-b0-1"), exchange.ErrUnknownOutcome)
	d.want("cancel 0-0-b0-1")
	d.CancelFailed(d.now, d.id("0-0-b0-1"), exchange.ErrUnknownOutcome)
	d.want()
}

func TestLatePurchasesDoNotPauseTheStrategy(t *testing.T) {
	d := drive(t, buyLots(9))
	d.trade(1, "0.4")
	for range 10 {
		d.drain()
		if len(d.orders) != 9 {
			t.Fatalf("%d orders were sent, want 9; blockers: %q", len(d.orders), d.Blockers())
		}
		for _, o := range d.orders {
			d.SendFailed(d.now, o.ClientID, exchange.ErrStaleTimestamp)
		}
		clear(d.orders)
		d.drain()
		d.now += second / 2
		d.Reachable(d.now)
	}
}

func TestShutdownLeftAPerpetualWhoseStopWasLate(t *testing.T) {
	d := drivePerpetual(t, new(strategy.TargetOrder), strategy.Exits{})
	d.trade(1, "1")
	d.drain()
	d.executes(entryID, "1")
	d.want("commit", "send "+stopID)
	d.SendFailed(d.now, d.id(stopID), exchange.ErrStaleTimestamp)
	d.drain()
	if d.Leave(d.now) {
		t.Error("the node may leave although the stop is about to be sent again")
	}
}
