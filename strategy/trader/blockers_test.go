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
