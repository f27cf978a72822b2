package optimize

import "slices"

// v06Version is the definition's version in releases 0.5 and 0.6. They had other rules for prices inside a candle, for
// marketable limit orders, and for a strategy's candles.
const v06Version = 5

// v07Version is the definition's version in release 0.7. It sold the rest of a partial fill inside a candle, and could retry
// refused orders for long under a latency.
const v07Version = 6

// v08Version is the definition's version in release 0.8. Its partial fills depended on the path inside a candle, and the rest of
// a perpetual's position could be stuck or liquidated.
const v08Version = 7

// v09Version is the definition's version in release 0.9. A strategy's market sale was lost if its signal ended before it was done.
// A series that combined two symbols' candles of a longer timeframe had the script's timeframe.
const v09Version = 8

// outdated reports whether later corrections can change the results of a study. Those in release 0.7 spare the strategies that
// read no candles, as long as these run on real trades and none of their limit orders can be marketable.
func (d *Definition) outdated() bool {
	onCandles := func(m MarketDefinition) bool { return m.CandleMinutes > 0 }
	switch candles := onCandles(d.MarketDefinition) || slices.ContainsFunc(d.Others, onCandles); {
	case d.Version > v09Version:
		return false
	case (d.PartialFills || d.Latency > 0) && !slices.Contains([]string{"naive", "grid", "dca"}, d.Strategy): // these sell with limit orders
		return true
	case d.Source != "" && d.Candles != "":
		return true
	case d.Version > v08Version:
		return false
	case d.Version >= v07Version:
		return d.PartialFills && (candles || d.hasPerpetual()) || d.Version == v07Version && d.Latency > 0
	case candles, d.Latency > 0, d.PartialFills, d.Source != "":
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
