package optimize

import (
	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// coldVersion is the definition's version in release 520b5db. Each part of a window began without candles, and guessed rules
// had the tick and the step of the first trades. Windows could divide a candle.
const coldVersion = 4

// Continues reports whether a study with the definition d repeats one of an earlier release whose results still stand. For
// release 520b5db, it then changes the market of d so that new trials are computed as the stored ones were.
func (d *Definition) Continues(old Definition, markets []Market) bool {
	old.Exits = d.Exits
	old.RanksCost = old.RanksCost || d.RanksCost
	switch {
	case old.outdated():
		return false
	case old.Version >= v06Version && old.Version <= v013Version:
		return d.sameAs(old)
	case old.Version != coldVersion:
		return false
	}
	same := *d
	same.History = ""
	if markets[0].Guessed && old.Rules.Name == d.Rules.Name && wasGuessed(&old.Rules.Filters) {
		same.Rules = old.Rules
	}
	if !same.sameAs(old) {
		return false
	}
	markets[0].Symbol, markets[0].Candles, markets[0].Guessed = old.Rules, nil, false
	return true
}

// wasGuessed reports whether filters have the maximums that release 520b5db gave to all guessed rules.
func wasGuessed(f *exchange.Filters) bool {
	return f.MaxPrice.Equal(decimal.New(1, 6)) && f.MaxQuantity.Equal(decimal.New(9, 7))
}

// Warnings returns what the reader of a study must know if an earlier release has begun it, or if it has perpetuals.
func (d *Definition) Warnings() []string {
	if d.RanksCost && d.outdated() {
		return []string{"an earlier release searched for the highest cost instead of the lowest: run the optimization again, with a new --name or none"}
	}
	if d.outdated() {
		return []string{"an earlier release computed this optimization, and backtests have been corrected since: run the optimization again, with a new --name or none"}
	}
	if perpetuals := d.perpetuals(); len(perpetuals) > 0 {
		return []string{backtest.PerpetualNote(perpetuals...)}
	}
	if d.Version > coldVersion {
		return nil
	}
	return []string{"an earlier release began this optimization, so its trials start without the candles before each part, keep the rules of that time, " +
		"are not checked for invalid results, and can lack later corrections: run it with a new --name to compute all trials again"}
}
