package trader

import (
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

var buy600 = exchange.OrderRequest{Symbol: "XRPUSDT", Side: exchange.Buy, Type: exchange.Limit, Price: one, Quantity: parseDecimal("600")}

// sentOrder returns an executor that has committed and sent buy600.
func sentOrder(t *testing.T) (*executor, *position, *strategy.Order) {
	t.Helper()
	l := emptyLedger(t)
	x := &executor{env: l.env, ledger: l, prefix: Prefix("abcde", 1, "XRPUSDT", "test"), sendTimeout: sendTimeout, backoff: newBackoff()}
	if err := x.add(l.open(0), 0, new(buy600), nil); err != nil {
		t.Fatal(err)
	}
	wantActions(t, x, Commit)
	x.beginCommit()
	p, o := l.positions.find(x.endCommit()[0])
	x.send(p, o)
	wantActions(t, x, Send)
	return x, p, o
}

func wantActions(t *testing.T, x *executor, want ...ActionKind) {
	t.Helper()
	x.dispatch(x.now)
	if !slices.EqualFunc(x.actions, want, func(a Action, kind ActionKind) bool { return a.Kind == kind }) {
		t.Fatalf("actions %+v, want the kinds %v", x.actions, want)
	}
	x.actions = nil
}

func TestExecutorFollowsAnOrderWithAnUnknownOutcome(t *testing.T) {
	x, p, o := sentOrder(t)
	want := func(ended bool, state strategy.OrderState, next ActionKind) {
		t.Helper()
		if o.State != state || ended != (state == strategy.Closed) {
			t.Fatalf("state %s, ended: %t; want %s", o.State, ended, state)
		}
		wantActions(t, x, next)
	}
	want(x.sendFailed(p, o, exchange.ErrUnknownOutcome), strategy.Unknown, Query)
	if err := x.add(x.ledger.open(1), 0, new(buy600), nil); !errors.Is(err, exchange.ErrOrderRejected) {
		t.Errorf("a second order of 600 in a budget of 1,000: %v", err)
	}
	x.cancel(o)
	wantActions(t, x)
	u := exchange.OrderUpdate{Order: o.Order}
	u.ID, u.Status = 1, exchange.New
	want(x.update(p, o, &u), strategy.Open, Cancel)
	u.Status, u.ExecutedQuantity = exchange.Canceled, one
	want(x.update(p, o, &u), strategy.Open, Fills)
	u.Fills = []exchange.Fill{{TradeID: 1, Side: exchange.Buy, Price: one, Quantity: one}}
	want(x.update(p, o, &u), strategy.Closed, Commit)
	if !p.Held.Equal(one) || len(x.blockers) > 0 {
		t.Errorf("%s held and blockers %q, want 1 and none", p.Held, x.blockers)
	}
}

func TestUnexpectedTransitionIsMadeButFailsTests(t *testing.T) {
	x, p, o := sentOrder(t)
	x.sendFailed(p, o, exchange.ErrOrderRejected)
	defer func() {
		if err := recover(); err == nil || o.State != strategy.Open {
			t.Errorf("panic %v and state %s, want a panic and an open order", err, o.State)
		}
	}()
	x.transition(o, strategy.Open)
}

func TestBuyOrdersThatAreCancelledTogetherCountAsOneFailure(t *testing.T) {
	x, p, o := sentOrder(t)
	x.retryOrders = true
	for range 5 {
		o.State, o.Status = strategy.Open, exchange.Canceled
		x.close(p, o)
	}
	if delay := x.backoff.nextEnd() - x.now; delay != exchange.Second || len(x.blockers) != 1 {
		t.Errorf("delay of %d µs and blockers %q, want one second and one blocker", delay, x.blockers)
	}
}

func TestOCOThatThePreviousOwnerHasCancelledIsNoFailure(t *testing.T) {
	for _, returns := range []bool{true, false} {
		for first := range 2 { // either order can be reported first
			x, p, _ := sentOrder(t)
			sale := exchange.Order{Side: exchange.Sell, Status: exchange.Canceled}
			limit := strategy.Order{Order: sale, State: strategy.Open, Pair: "stop", Returns: returns}
			limit.ClientID, limit.Type = "limit", exchange.LimitMaker
			stop := strategy.Order{Order: sale, State: strategy.Open, Pair: "limit", Leg: strategy.PairLeg}
			stop.ClientID, stop.Type = "stop", exchange.StopLoss
			p.Orders = []strategy.Order{limit, stop}
			x.close(p, &p.Orders[first])
			x.close(p, &p.Orders[1-first])
			if failed := len(x.blockers) > 0; failed == returns {
				t.Errorf("marked to return: %t, order %d first: blockers %q", returns, first, x.blockers)
			}
		}
	}
}

func TestBuyOrdersThatCannotBeSentTogetherCountAsOneFailure(t *testing.T) {
	x, p, o := sentOrder(t)
	x.retryOrders = true
	for range 5 {
		x.rejected(p, o, errors.New("no lease"))
	}
	if delay := x.backoff.nextEnd() - x.now; delay != exchange.Second || len(x.blockers) != 1 {
		t.Errorf("delay of %d µs and blockers %q, want one second and one blocker", delay, x.blockers)
	}
}

func TestBuyOrderThatMeetsAnOutageDoesNotWaitForARefusedOne(t *testing.T) {
	for cause, resumes := range map[error]bool{exchange.ErrUnavailable: true, exchange.ErrUnauthorized: false} {
		x, p, o := sentOrder(t)
		x.retryOrders = true
		x.rejected(p, o, exchange.ErrOrderRejected)
		x.rejected(p, o, cause)
		if got := x.backoff.resume(x.now); got != resumes {
			t.Errorf("after %q, the delay ends when the exchange is reachable: %t, want %t", cause, got, resumes)
		}
	}
}

// Orders are replicated with their position, so fills that nothing needs would enlarge the state.
func TestClosedOrderDropsItsFills(t *testing.T) {
	for _, tt := range []struct {
		side   exchange.Side
		shared bool
		to     strategy.OrderState
		want   int
	}{
		{exchange.Buy, false, strategy.Open, 1},
		{exchange.Buy, false, strategy.Closed, 0},
		{exchange.Sell, false, strategy.Closed, 0},
		{exchange.Buy, true, strategy.Closed, 0},
		{exchange.Sell, true, strategy.Closed, 1}, // for position.closings
	} {
		x, _, o := sentOrder(t)
		x.shared = tt.shared
		o.Side = tt.side
		o.Fills = []exchange.Fill{{TradeID: 1, Side: tt.side, Price: one, Quantity: one}}
		x.transition(o, tt.to)
		if len(o.Fills) != tt.want {
			t.Errorf("%s order, %s, shared %t: %d fills, want %d", tt.side, tt.to, tt.shared, len(o.Fills), tt.want)
		}
	}
}
