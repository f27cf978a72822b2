package optimize

import "hedgehog/exchange"

// v06Version is the definition's version in releases 0.5 and 0.6. They had other rules for prices inside a candle, for
// marketable limit orders, and for a strategy's candles.
const v06Version = 5

// v07Version is the definition's version in release 0.7. It could retry refused orders for long under a latency.
const v07Version = 6

// v010Version is the definition's version in release 0.10. It had no brake, sold at the market price at a take-profit below a limit sell,
// averaged costs in another way after a partial sale, and moved a grid after a jump. It sampled the drawdown of several symbols, and took
// daily returns from weekly candles.
const v010Version = 9

// v011Version is the definition's version in release 0.11. Dust moved exits and the sale of dca, an outdated stop sold everything, and
// built-in strategies mishandled partial fills.
const v011Version = 10

// v012Version is the definition's version in release 0.12. A purchase below a stop could undo it, the nearest buy orders of a grid
// shrank when money was short, and a late fill in a grid that had moved occupied the wrong level. After a refusal, a strategy did not
// use the spare money of its wallet or basket.
const v012Version = 11

// v013Version is the definition's version in release 0.13. A strategy that was short of money guessed what it could afford, and left out
// purchases that are now made smaller. A search maximized even a cost.
const v013Version = 12

// mayLackMoney reports whether a trial shares its money, or can sell at a loss.
func (d *Definition) mayLackMoney() bool {
	shares := d.Wallet.IsPositive() || d.Hold > 0
	sellsAtSignals := d.Source != "" || d.Strategy == "trend" || d.Strategy == "reversion"
	return shares || sellsAtSignals || d.Exits
}

// outdated reports whether later corrections can change the results of a study. Only built-in strategies with limit orders can be
// unaffected, without exits, a wallet or slots.
// Before release 0.13, that excludes a grid with a latency.
// Before release 0.12, it excludes dca, and partial fills.
// Before release 0.11, it leaves only naive, with one symbol and no weekly candles.
// Before release 0.7, it also needs real trades and no marketable limit orders.
func (d *Definition) outdated() bool {
	switch {
	case d.Version > v013Version:
		return false
	case d.mayLackMoney(), d.RanksCost:
		return true
	case d.Version > v012Version:
		return false
	case d.Strategy == "grid" && d.Latency > 0:
		return true
	case d.Version > v011Version:
		return false
	case d.Strategy == "dca", d.PartialFills:
		return true
	case d.Version > v010Version:
		return false
	case d.Strategy != "naive":
		return true
	case len(d.Others) > 0, d.CandleMinutes == exchange.WeekMinutes:
		return true
	case d.Version >= v07Version:
		return d.Version == v07Version && d.Latency > 0
	default:
		return d.Latency > 0 || d.CandleMinutes > 0
	}
}

// sameAs reports whether two definitions are equal apart from their versions.
func (d *Definition) sameAs(old Definition) bool {
	old.Version = d.Version
	a, errA := d.JSON()
	b, errB := old.JSON()
	return errA == nil && errB == nil && a == b
}
