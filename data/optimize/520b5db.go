package optimize

import (
	"slices"

	"hedgehog/data/backtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
)

// coldVersion is the definition's version in release 520b5db. Each part of a window began without candles, and guessed rules
// had the tick and the step of the first trades. Windows could divide a candle.
const coldVersion = 4

// Continues reports whether a study with the definition d repeats one of an earlier release whose results still stand. For
// release 520b5db, it then changes the markets of d so that new trials are computed as the stored ones were.
func (d *Definition) Continues(old Definition, markets []Market) bool {
	old.Exits = d.Exits
	switch {
	case old.outdated():
		return false
	case old.Version >= v06Version && old.Version <= v010Version:
		return d.sameAs(old)
	case old.Version != coldVersion, len(old.Others) != len(d.Others):
		return false
	}
	then := append([]MarketDefinition{old.MarketDefinition}, old.Others...)
	now := append([]MarketDefinition{d.MarketDefinition}, d.Others...)
	for i := range now {
		if markets[i].Guessed && then[i].Rules.Name == now[i].Rules.Name && wasGuessed(&then[i].Rules.Filters) {
			now[i].Rules = then[i].Rules
		}
		now[i].History = ""
	}
	same := *d
	same.MarketDefinition, same.Others = now[0], slices.Clip(now[1:])
	if !same.sameAs(old) {
		return false
	}
	for i := range markets {
		markets[i].Symbol, markets[i].Candles, markets[i].Guessed = then[i].Rules, nil, false
	}
	return true
}

// wasGuessed reports whether filters have the maximums that release 520b5db gave to all guessed rules.
func wasGuessed(f *exchange.Filters) bool {
	return f.MaxPrice.Equal(decimal.New(1, 6)) && f.MaxQuantity.Equal(decimal.New(9, 7))
}

// Warnings returns what the reader of a study must know if an earlier release has begun it, or if it has perpetuals.
func (d *Definition) Warnings() []string {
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
