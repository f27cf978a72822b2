package grid_test

import (
	"testing"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/grid"
	"hedgehog/strategy/strategytest"
)

// Each order's fills decide about the next, so a plan that changed it could trade a lot twice.
func TestPerpetualGridKeepsAMarketOrderThatIsOnItsWay(t *testing.T) {
	for side, want := range map[exchange.Side]string{exchange.Buy: "0.1 buy keep, 0.0 sell keep", exchange.Sell: "0.0 sell keep"} {
		m := strategytest.Market("0.5")
		m.Symbol.Name += exchange.PerpetualSuffix
		s := strategytest.New(t, &grid.Long, m, "lower=0.45", "upper=0.55")

		leg := map[exchange.Side]int{exchange.Buy: 1}[side]
		sent := strategytest.Order(side, leg, strategy.Pending, "0", "200", "0")
		sent.Type = exchange.Market
		p := strategytest.Position(0, strategytest.Order(exchange.Buy, 0, strategy.Closed, "0.495", "990", "990"), sent)
		p.Leverage = 1

		plan := strategytest.Decide(t, s, strategy.Input{Price: strategytest.D("0.525"), Positions: []*strategy.Position{p}})
		if got := strategytest.Format(strategy.Plan{Orders: plan.Orders}); got != want {
			t.Errorf("during a %s, the plan is %q, want %q", side, got, want)
		}
	}
}
