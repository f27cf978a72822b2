package trader_test

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/follow"
	"hedgehog/strategy/trader"
)

func TestOrderOfATaskThatMayNotHaveBeenSentIsGivenUpSooner(t *testing.T) {
	for _, tt := range []struct {
		name                 string
		unknown, unreachable bool
		want                 exchange.Micros
	}{
		{"its node has failed", false, false, 30 * second},
		{"the exchange has reported an unknown outcome", true, false, 60 * second},
		{"a query has failed", false, true, 60 * second},
	} {
		t.Run(tt.name, func(t *testing.T) {
			d := driveFollower(t, "0")
			d.task(exchange.Buy, "-100")
			step := d.step()
			d.Actions()
			d.Committed(d.now)
			o := step.Positions[0].Orders[0]
			if d.Actions(); tt.unknown {
				d.SendFailed(d.now, o.ClientID, exchange.ErrUnknownOutcome)
				if !hasAction(d.Actions(), trader.Commit) {
					t.Fatal("the unknown outcome is not committed")
				}
				step = d.step()
			}

			next := trader.New(trader.Config{Definition: &follow.Definition, State: step.BookState, Positions: step.Positions,
				Settings: d.Settings(), Market: d.Market(), Prefix: trader.Prefix("abcde", 2, "XRPUSDT", "test")})
			now := d.now + 2*second
			if err := next.Start(now); err != nil {
				t.Fatal(err)
			}
			for answered := !tt.unreachable; ; answered = true {
				if hasAction(next.Actions(), trader.Cancel) || now > o.SendBy+100*second { // the last steps before it is missing
					break
				}
				if answered {
					next.QueryFailed(now, o.ClientID, exchange.ErrUnknownOrder)
				} else {
					next.QueryFailed(now, o.ClientID, exchange.ErrUnavailable)
				}
				if _, _, until := next.SkipRange(); until != trader.Never && until > now {
					now = until
					next.TimerFired(now)
				}
			}
			if waited := now - o.SendBy; waited != tt.want || o.State != strategy.Pending {
				t.Errorf("the %s order is given up %d µs after its deadline, want %d", o.State, waited, tt.want)
			}
		})
	}
}

func hasAction(actions []trader.Action, kind trader.ActionKind) bool {
	return slices.ContainsFunc(actions, func(a trader.Action) bool { return a.Kind == kind })
}
