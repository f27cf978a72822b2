package checkertest_test

import (
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/checkertest"
	"hedgehog/strategy"
)

// before inserts a call of the checker before the event with the index.
func (r *runRecord) before(i int, do func(*checkertest.Checker)) {
	r.events = slices.Insert(r.events, i, event{do: do})
}

func TestOrdersBeyondALimitAreFound(t *testing.T) {
	asset := func(a strategy.AssetLimits) strategy.Limits {
		return strategy.Limits{Assets: map[string]strategy.AssetLimits{"USDT": a}}
	}
	for name, limits := range map[string]struct{ low, high strategy.Limits }{
		"budget":        {asset(strategy.AssetLimits{Budget: dec("200")}), asset(strategy.AssetLimits{Budget: dec("3000")})},
		"symbol budget": {asset(strategy.AssetLimits{SymbolBudget: dec("200")}), asset(strategy.AssetLimits{SymbolBudget: dec("3000")})},
		"positions":     {strategy.Limits{Positions: 5}, strategy.Limits{Positions: 30}},
		"orders":        {strategy.Limits{OrdersPerMinute: 10}, strategy.Limits{OrdersPerMinute: 300}},
	} {
		for source, logged := range map[string]bool{"log": true, "journal": false} {
			t.Run(name+" by the "+source, func(t *testing.T) {
				r := validRun(t)
				r.cfg.LogRecorded = logged
				r.before(0, func(c *checkertest.Checker) { c.RecordLimits(limits.high) })
				if v := r.check(t).Violations(); len(v) > 0 {
					t.Errorf("violations of high limits:\n%s", formatViolations(v))
				}
				r.before(1, func(c *checkertest.Checker) { c.RecordLimits(limits.low) })
				if broken := brokenRules(r.check(t).Violations()); !slices.Equal(broken, []checkertest.Rule{checkertest.WithinLimits}) {
					t.Errorf("violated rules %v, want only %s", broken, checkertest.WithinLimits)
				}
			})
		}
	}
}

func TestPurchasesDuringAHaltAreFound(t *testing.T) {
	r := validRun(t)
	r.before(0, func(c *checkertest.Checker) { c.RecordHalt(strategy.HaltBuying) })
	wantBroken(t, r.check(t), checkertest.NotDuringHalt)
	r.before(1, func(c *checkertest.Checker) { c.RecordHalt(strategy.NotHalted) })
	if v := r.check(t).Violations(); len(v) > 0 {
		t.Errorf("violations after the halt:\n%s", formatViolations(v))
	}
}

func TestRefusedOrderThatIsAcceptedIsFound(t *testing.T) {
	r := validRun(t)
	id := r.first(t, sim.JournalOrder, exchange.Buy, exchange.New).ClientOrderID
	for i, e := range r.events {
		if e.step != nil && slices.Contains(e.step.Orders, id) {
			r.events[i] = event{do: func(c *checkertest.Checker) {
				c.RecordStep(e.step, map[string]*strategy.Refusal{id: {Kind: strategy.RefusedBudget}})
			}}
		}
	}
	wantBroken(t, r.check(t), checkertest.WithinLimits)
}
