package optimize

import "slices"

// v06Version is the definition's version in releases 0.5 and 0.6. They had other rules for prices inside a candle, for
// marketable limit orders, and for a strategy's candles.
const v06Version = 5

// outdated reports whether the corrections after release 0.6 can change the results of a study. They spare the strategies that
// read no candles, as long as these run on real trades and none of their limit orders can be marketable.
func (d *Definition) outdated() bool {
	onCandles := func(m MarketDefinition) bool { return m.CandleMinutes > 0 }
	switch {
	case d.Version > v06Version:
		return false
	case onCandles(d.MarketDefinition), slices.ContainsFunc(d.Others, onCandles):
		return true
	case d.Latency > 0, d.PartialFills, d.Source != "":
		return true
	case d.Strategy == "dca": // its limit prices count from a market order's fill
		return !d.Slippage.IsZero()
	default:
		return d.Strategy != "naive" && d.Strategy != "grid"
	}
}

// sameAs reports whether two definitions are equal apart from their versions.
func (d *Definition) sameAs(old Definition) bool {
	old.Version = d.Version
	a, errA := d.JSON()
	b, errB := old.JSON()
	return errA == nil && errB == nil && a == b
}
