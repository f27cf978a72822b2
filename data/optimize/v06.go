package optimize

import "slices"

// v06Version is the definition's version in releases 0.5 and 0.6. They had other rules for prices inside a candle, for
// marketable limit orders, and for a strategy's candles.
const v06Version = 5

// v07Version is the definition's version in release 0.7. It could retry refused orders for long under a latency.
const v07Version = 6

// v010Version is the definition's version in release 0.10. It had no brake, sold at the market price at a take-profit below a limit sell,
// averaged costs in another way after a partial sale, and moved a grid after a jump.
const v010Version = 9

// outdated reports whether later corrections can change the results of a study. Studies of naive and dca are unaffected if they have
// no exits and no partial fills. Before release 0.7, they also need real trades and no marketable limit orders.
func (d *Definition) outdated() bool {
	onCandles := func(m MarketDefinition) bool { return m.CandleMinutes > 0 }
	switch {
	case d.Version > v010Version:
		return false
	case d.Source != "", d.Exits, d.PartialFills, d.Strategy != "naive" && d.Strategy != "dca":
		return true
	case d.Version >= v07Version:
		return d.Version == v07Version && d.Latency > 0
	case d.Latency > 0, onCandles(d.MarketDefinition), slices.ContainsFunc(d.Others, onCandles):
		return true
	default:
		return d.Strategy == "dca" && !d.Slippage.IsZero() // its limit prices count from a market order's fill
	}
}

// sameAs reports whether two definitions are equal apart from their versions.
func (d *Definition) sameAs(old Definition) bool {
	old.Version = d.Version
	a, errA := d.JSON()
	b, errB := old.JSON()
	return errA == nil && errB == nil && a == b
}
