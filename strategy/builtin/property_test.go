package builtin_test

import (
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin"
	"hedgehog/strategy/strategytest"
)

// Whatever positions a strategy finds, also those that it does not remember: it returns the same
// plan for the same input, does not buy more than the budget, and does not buy above the price.
func TestAnyPositions(t *testing.T) {
	for _, d := range builtin.Definitions() {
		t.Run(d.Name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				m := strategytest.Market("0.5")
				if d.NeedsPerpetual() {
					m.Symbol.Name += exchange.PerpetualSuffix
				}
				s, err := strategytest.TryNew(d, m)
				if err != nil {
					t.Fatal(err)
				}
				in := strategy.Input{TradeID: 1}
				params, _ := d.Complete(nil)
				if d.Series != nil {
					for _, series := range d.Series(params) {
						closes := rapid.SliceOfN(rapid.Float64Range(0.4, 0.6), series.Count, series.Count).Draw(t, "closes")
						in.Candles = append(in.Candles, strategy.Candles{Close: closes, Time: 1})
					}
				}
				for range 5 { // calls, each with the memory of the one before
					in.Event.Kind = rapid.SampledFrom([]strategy.EventKind{strategy.Start, strategy.Trade, strategy.CandleClosed, strategy.Timer}).Draw(t, "event")
					in.Price = decimal.New(rapid.Int64Range(3000, 7000).Draw(t, "price"), -4)
					in.Positions = positions(t)
					plan := strategytest.Decide(t, s, in)
					if again := strategytest.Decide(t, s, in); !reflect.DeepEqual(plan, again) {
						t.Fatalf("two plans for the same input:\n%s\n%s", strategytest.Format(plan), strategytest.Format(again))
					}
					spent := decimal.Zero
					for _, o := range plan.Orders {
						spent = spent.Add(o.Spend)
						if o.Side == exchange.Buy && in.Position(o.Lot) == nil && o.Price.GreaterThan(in.Price) {
							t.Errorf("a new position would buy at %s, above the price %s", o.Price, in.Price)
						}
					}
					if spent.GreaterThan(m.Budget) {
						t.Errorf("the plan spends %s of %s: %s", spent, m.Budget, strategytest.Format(plan))
					}
					in.Memory = plan.Memory
				}
			})
		})
	}
}

// positions draws open positions.
func positions(t *rapid.T) (open []*strategy.Position) {
	for lot := range 12 {
		if !rapid.Bool().Draw(t, "open") {
			continue
		}
		var orders []strategy.Order
		for range rapid.IntRange(0, 3).Draw(t, "orders") {
			orders = append(orders, strategytest.Order(
				rapid.SampledFrom([]exchange.Side{exchange.Buy, exchange.Sell}).Draw(t, "side"),
				rapid.IntRange(0, 2).Draw(t, "leg"),
				rapid.SampledFrom([]strategy.OrderState{strategy.Pending, strategy.Unknown, strategy.Open, strategy.Closed, strategy.Void, strategy.Missing}).Draw(t, "state"),
				rapid.SampledFrom([]string{"0", "0.45", "0.55"}).Draw(t, "price"), "100",
				rapid.SampledFrom([]string{"0", "50", "100"}).Draw(t, "executed")))
		}
		p := strategytest.Position(lot, orders...)
		if p.Held.Sign() > 0 || slices.ContainsFunc(orders, func(o strategy.Order) bool { return o.Live() }) { // others have ended
			open = append(open, p)
		}
	}
	return open
}
