package trader_test

import (
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

func TestAcceptedNeighborsHidAPurchaseOverTheBudget(t *testing.T) {
	legs := 3
	b := drive(t, func(*strategy.Input) (orders []strategy.TargetOrder) {
		for leg := range legs {
			orders = append(orders, strategy.TargetOrder{Side: exchange.Buy, Leg: leg, Price: d("0.8"), Spend: d("400")})
		}
		return orders
	})
	b.trade(1, "1")
	since := b.now
	b.want("commit", "send 0-0-b0-1", "send 0-0-b1-1")
	b.accepted("0-0-b0-1")
	b.accepted("0-0-b1-1")
	b.now += second
	b.filled("0-0-b0-1")
	if got := b.Blockers(); !strings.HasPrefix(got.String(), "budget") || got[0].Since != since {
		t.Errorf("problems %#v, want one about the budget, without a break", got)
	}
	legs = 2
	b.now += exchange.Minute
	b.TimerFired(b.now)
	if got := b.Blockers().String(); got != "" {
		t.Errorf("problem %q for an order that is no longer wanted", got)
	}
}

func TestAcceptedNeighborHidASaleBelowTheMinimum(t *testing.T) {
	for wanted := range 2 {
		sales := []strategy.TargetOrder{
			{Side: exchange.Sell, Price: d("1.1"), Quantity: d("50")}, {Side: exchange.Sell, Leg: 1, Price: d("1.2"), Quantity: d("1")},
		}
		b := held(t, func(in *strategy.Input) []strategy.TargetOrder {
			if in.Position(0).Last(exchange.Buy, 0).Done() {
				return sales
			}
			return buyLots(1)(in)
		}, func(*strategy.Settings) {})
		b.want("commit", "send 0-0-s0-1")
		b.accepted("0-0-s0-1")
		if got := b.Blockers().String(); !strings.Contains(got, "minimum") {
			t.Errorf("problem %q, want one about the minimum", got)
		}
		sales = sales[:wanted]
		b.trade(100, "1")
		if got := b.Blockers().String(); got != "" {
			t.Errorf("problem %q for an order that is no longer wanted", got)
		}
	}
}
