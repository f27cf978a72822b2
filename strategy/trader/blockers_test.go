package trader_test

import (
	"errors"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

func (d *driver) wantBlockers(want ...error) {
	d.t.Helper()
	if got := d.Blockers(); !slices.EqualFunc(got, want, func(b trader.Blocker, err error) bool { return errors.Is(b.Err, err) }) {
		d.t.Fatalf("blockers %q, want %q", got, want)
	}
}

func TestEachBlockerLastsUntilItsCauseEnds(t *testing.T) {
	var failure error
	s := planner(func(in *strategy.Input) (strategy.Plan, error) {
		return strategy.Plan{Orders: buyLots(3)(in), Wake: strategy.Wake{EveryTrade: true}}, failure
	})
	d := driveDefinition(t, &strategy.Definition{New: func(strategy.Market, strategy.Params) (strategy.Strategy, error) { return s, nil }}, strategy.BookState{})
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1", "send 1-1-b0-1", "send 2-2-b0-1")
	d.SendFailed(d.now, d.id("0-0-b0-1"), exchange.ErrUnavailable)
	d.accepted("1-1-b0-1")
	d.wantBlockers(exchange.ErrUnavailable)

	failure = errors.New("division by zero")
	d.filled("1-1-b0-1")
	d.accepted("2-2-b0-1")
	d.wantBlockers(exchange.ErrUnavailable, failure)

	failure = nil
	d.trade(2, "1")
	d.want("commit", "send 3-0-b0-1")
	d.wantBlockers(exchange.ErrUnavailable)
	d.accepted("3-0-b0-1")
	d.wantBlockers()
}

func TestRejectedLimitOrderDoesNotDelayAnExit(t *testing.T) {
	for name, trigger := range map[string]func(*driver) error{
		"trailing stop":  func(d *driver) error { d.trade(100, "0.8"); return nil },
		"position close": func(d *driver) error { return d.ClosePosition(d.now, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			d := drive(t, func(in *strategy.Input) []strategy.TargetOrder {
				if p := in.Position(0); p != nil && p.Held.Sign() > 0 {
					return []strategy.TargetOrder{{Side: exchange.Sell, Price: amount("1.5"), Quantity: amount("1")}} // below the minimum
				}
				return buyLots(1)(in)
			})
			d.takeSlots(4)
			s := d.Settings()
			s.TrailingStop = amount("0.05")
			d.Configure(d.now, s, d.Market())
			d.trade(1, "1")
			d.want("commit", "send 0-0-b0-1")
			d.filled("0-0-b0-1")
			for id := range int64(20) { // the next retry is after 31 seconds
				d.trade(2+id, "1")
			}
			d.drain()
			d.wantBlockers(exchange.ErrOrderRejected)
			if err := trigger(d); err != nil {
				t.Fatal(err)
			}
			d.want("commit", "send 0-0-s2s-1")
		})
	}
}

func TestKeysOfRefusalsHaveTheExactAmountsOfTheirMessages(t *testing.T) {
	low, high := amount("100.001"), amount("100.002")
	for _, tt := range []struct {
		a, b strategy.Refusal
		same bool
	}{
		{a: strategy.Refusal{Kind: strategy.RefusedBudget, Used: low}, b: strategy.Refusal{Used: high}},
		{a: strategy.Refusal{Kind: strategy.RefusedBalance, Needed: low}, b: strategy.Refusal{Needed: high}},
		{a: strategy.Refusal{Kind: strategy.RefusedBalance, Free: low}, b: strategy.Refusal{Free: high}},
		{a: strategy.Refusal{Kind: strategy.RefusedReserve, Free: low}, b: strategy.Refusal{Free: high}},
		{strategy.Refusal{Kind: strategy.RefusedReserve, Free: low, Needed: low}, strategy.Refusal{Free: high, Needed: high}, true},
		{strategy.Refusal{Kind: strategy.RefusedDailyLoss, Used: low, Recovered: true}, strategy.Refusal{Used: high, Recovered: true}, true},
	} {
		tt.b.Kind = tt.a.Kind
		if a, b := (trader.Blocker{Err: &tt.a}).Key(), (trader.Blocker{Err: &tt.b}).Key(); (a == b) != tt.same {
			t.Errorf("keys %q and %q, want the same: %t", a, b, tt.same)
		}
	}
}

// latestProblem returns the text of the latest blocker of a purpose, or "".
func latestProblem(blockers trader.Blockers, purpose trader.Purpose) (text string) {
	for _, b := range blockers {
		if b.Purpose == purpose {
			text = b.Text()
		}
	}
	return text
}
