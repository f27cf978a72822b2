package trader_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy/portfolio"
	"hedgehog/strategy/trader"
)

// The log does not tell whether the failed owner has sent the order, and whether the exchange is still working on it.
func TestPendingOrderOfATaskIsNotReplacedWithinAMinute(t *testing.T) {
	d := driveFollower(t, "0")
	d.task(exchange.Buy, "-100")
	step := d.step()
	o := step.Positions[0].Orders[0]

	next := newBook(trader.LiveConfig{
		Config: trader.Config{
			Definition: &portfolio.Definition,
			Settings:   d.Settings(),
			Market:     d.Market(),
			Prefix:     trader.Prefix("abcde", 2, "XRPUSDT", "test"),
		},
		State:     step.BookState,
		Positions: step.Positions,
	})
	now := d.now + 2*second
	if err := next.Start(now); err != nil {
		t.Fatal(err)
	}
	next.SetPrice(now, now, exchange.MustParseUnits("1"))
	for ; now < o.SendBy+100*second; now += second {
		next.TimerFired(now)
		for actions := next.Actions(); len(actions) > 0; actions = next.Actions() {
			switch actions[0].Kind {
			case trader.Query:
				next.QueryFailed(now, o.ClientID, exchange.ErrUnknownOrder)
			case trader.Cancel:
				next.CancelFailed(now, o.ClientID, exchange.ErrUnknownOrder)
			case trader.Commit:
				next.Changed()
				next.Committed(now)
			default:
				if waited := now - o.SendBy; actions[0].Kind != trader.Send || waited != exchange.Minute {
					t.Errorf("%+v follows %d µs after the deadline, want the next order after a minute", actions[0], waited)
				}
				return
			}
		}
	}
	t.Error("the order is not placed again")
}
