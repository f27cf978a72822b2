package trader_test

import (
	"testing"

	"hedgehog/strategy"
	"hedgehog/strategy/risk"
)

// driveInBasket is drive for a book of a basket.
func driveInBasket(t *testing.T, s script) *driver {
	d := drive(t, s)
	settings := d.Settings()
	settings.Basket = true
	d.Configure(d.now, settings, d.Market())
	return d
}

func TestBookWaitsQuietlyForAPlace(t *testing.T) {
	d := driveInBasket(t, buyLots(1))
	d.SetConditions(d.now, strategy.Conditions{BasketFull: true})
	d.trade(1, "1")
	d.trade(2, "1")
	d.want()
	if d.Blockers().String() != "" || len(d.Positions()) > 0 {
		t.Errorf("problem %q and positions %+v, want none", d.Blockers().String(), d.Positions())
	}
	d.SetConditions(d.now, strategy.Conditions{})
	d.want("commit", "send 0-0-b0-1")
}

func TestBookWithAPlaceGoesOnInAFullBasket(t *testing.T) {
	lots := buyLots(1)
	d := driveInBasket(t, func(in *strategy.Input) []strategy.TargetOrder { return lots(in) })
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.SetConditions(d.now, strategy.Conditions{BasketFull: true})
	lots = buyLots(2)
	d.trade(2, "1")
	d.want("commit", "send 1-1-b0-1")
	if step, err := d.Step(); err != nil || step.Totals.Used.IsZero() || !step.Totals.Used.Equal(step.Totals.Buying) {
		t.Errorf("totals %+v, %v, want both orders to use the budget", step.Totals, err)
	}
}

func TestBuyTimeoutFreesThePlace(t *testing.T) {
	d := driveInBasket(t, buyLots(1))
	settings := d.Settings()
	settings.BuyTimeout = strategy.Minute
	d.Configure(d.now, settings, d.Market())
	d.trade(1, "1")
	d.want("commit", "send 0-0-b0-1")
	d.accepted("0-0-b0-1")
	d.SetConditions(d.now, strategy.Conditions{BasketFull: true})
	d.now += strategy.Minute.Micros()
	d.TimerFired(d.now)
	d.want("cancel 0-0-b0-1")
	d.canceled("0-0-b0-1", "0")
	if step, err := d.Step(); err != nil || step.Totals.Positions != 0 || len(step.Orders) > 0 {
		t.Errorf("step %+v, %v, want the place free for the first symbol that asks", step, err)
	}
}

func TestLostPlaceIsNoProblem(t *testing.T) {
	d := driveInBasket(t, buyLots(10))
	for id := range int64(8) { // more orders than may end without a fill
		d.trade(id+1, "1")
		d.Actions()
		step, err := d.Step()
		if err != nil || len(step.Orders) != 10 {
			t.Fatalf("attempt %d has the orders %v: %v", id, step.Orders, err)
		}
		refused := make(map[string]*strategy.Refusal)
		for _, id := range step.Orders {
			refused[id] = &strategy.Refusal{Kind: risk.BasketFull}
		}
		d.Refused(refused)
		d.Committed(d.now)
		d.want("commit")
		if d.Blockers().String() != "" || len(d.Positions()) > 0 {
			t.Fatalf("problem %q and positions %+v, want none", d.Blockers().String(), d.Positions())
		}
	}
}
