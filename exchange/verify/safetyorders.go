package verify

import (
	"context"
	"slices"

	"hedgehog/exchange"
)

// safetyOrderChecks ask what only dca and grids rely on: a limit sale beside the stop, and additions to a position. They follow the
// essential checks, so that those have the whole limit of positions, and pass or fail without them.
var safetyOrderChecks = []check{
	{"question 12, stop after a limit sale", thenFlatten(stopAfterSale)},
	{"question 13, stop before a limit sale", thenFlatten(stopBeforeSale)},
	{"question 14, leftover limit sale", thenFlatten(leftoverSale)},
	{"question 15, stop of an addition", keepPosition(stopOfAddition)},
	{"question 16, price and margin after an addition", keepPosition(figuresAfterAddition)},
	{"question 17, three stops at once", keepPosition(threeStops)},
	{"question 18, two stops for a half each", thenFlatten(twoHalfStops)},
}

// askSafetyOrders runs safetyOrderChecks. It reports at least one result.
func (s *session) askSafetyOrders(ctx context.Context, done func(Result)) error {
	report := func(r Result) {
		r.SafetyOrders = true
		done(r)
	}
	s.asksSafetyOrders = true
	err := s.runOrders(ctx, safetyOrderChecks, report)
	if err != nil {
		report(endedEarly)
	}
	return err
}

// SafetyOrderResult sums up those of a run's results that are about safety orders.
func SafetyOrderResult(results []Result) exchange.SafetyOrderCheck {
	asked := slices.DeleteFunc(slices.Clone(results), func(r Result) bool { return !r.SafetyOrders })
	switch {
	case slices.ContainsFunc(results, func(r Result) bool { return r.blocked }): // Binance's question 8 can show that too
		return exchange.SafetyOrdersBlocked
	case slices.ContainsFunc(asked, func(r Result) bool { return len(r.Differences) > 0 }):
		return exchange.SafetyOrdersDifferent
	case len(asked) == 0, slices.ContainsFunc(asked, func(r Result) bool { return !r.passed() }):
		return exchange.SafetyOrdersIncomplete
	default:
		return exchange.SafetyOrdersPassed
	}
}
