package trader_test

import (
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// If the first order were replaced at once, the book would always have a position, and so its place.
func TestRevokedGridGivesUpItsPlace(t *testing.T) {
	d := driveInBasket(t, buyLots(2))
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1", "send 1-1-b0-1")
	d.accepted("0-0-b0-1")
	d.accepted("1-1-b0-1")
	d.SetConditions(d.now, strategy.Conditions{BasketFull: true})
	reason := &strategy.Refusal{Kind: risk.BasketFull}
	reasons := map[string]*strategy.Refusal{d.id("0-0-b0-1"): reason, d.id("1-1-b0-1"): reason, "ended": reason}
	if first, second := d.Revoke(d.now, reasons), d.Revoke(d.now, reasons); len(first) != 2 || len(second) != 0 {
		t.Errorf("cancelled %v and then %v, want both orders once", first, second)
	}
	d.want("cancel 0-0-b0-1", "cancel 1-1-b0-1")
	d.canceled("0-0-b0-1", "0")
	d.want("commit")
	d.canceled("1-1-b0-1", "0")
	d.want("commit")
	d.now += strategy.Minute.Micros()
	d.TimerFired(d.now)
	d.want()
	if d.Blockers().String() != "" || len(d.Positions()) > 0 {
		t.Errorf("problem %q and positions %+v, want none", d.Blockers().String(), d.Positions())
	}
}

func TestRevokedOrderIsTriedAgainAfterAPause(t *testing.T) {
	d := drive(t, buyLots(2))
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1", "send 1-1-b0-1")
	d.accepted("0-0-b0-1")
	d.accepted("1-1-b0-1")
	reason := &strategy.Refusal{Kind: risk.Budget}
	d.Revoke(d.now, map[string]*strategy.Refusal{d.id("1-1-b0-1"): reason})
	d.want("cancel 1-1-b0-1")
	d.canceled("1-1-b0-1", "0")
	d.want("commit")
	if d.Blockers().String() != reason.Error() {
		t.Errorf("problem %q, want %q", d.Blockers().String(), reason)
	}
	d.now += strategy.Minute.Micros()
	d.TimerFired(d.now)
	d.want("commit", "send 2-1-b0-1")
}
