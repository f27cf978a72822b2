package checkertest

import (
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy/risk"
)

// checkSums compares the sums that the risk limits are applied to with the books and positions in the same
// database. It checks nothing if positions were deleted from the database.
func (c *Checker) checkSums(db Database) {
	c.checks(SumsExact)
	symbols, assets := make(map[string]*risk.Symbol), make(map[string]*risk.Asset)
	for name, s := range c.symbols {
		symbols[name] = &risk.Symbol{Asset: s.rules.QuoteAsset}
		if stored := db.Symbols[name]; stored != nil {
			symbols[name].Price = stored.Price
		}
		assets[s.rules.QuoteAsset] = &risk.Asset{Fees: make(map[string]decimal.Decimal)}
	}
	for _, b := range db.Books {
		s := symbols[b.Symbol]
		if s == nil || b.Deleted > 0 {
			return
		}
		s.Held, s.Invested = s.Held.Add(b.Remainder), s.Invested.Add(b.RemainderCost)
		assets[s.Asset].Cash = assets[s.Asset].Cash.Sub(b.RemainderCost)
	}
	for _, p := range db.Positions {
		s := symbols[p.Symbol]
		a := assets[s.Asset]
		a.Cash = a.Cash.Add(p.Profit())
		if !p.Held.IsZero() {
			s.Held, s.Invested = s.Held.Add(p.Held), s.Invested.Add(p.Invested())
		}
		for i := range p.Orders {
			s.Buying = s.Buying.Add(p.Orders[i].Unspent())
		}
		s.Positions += moneyOf(p, nil).positions
		for asset, fee := range p.Fees {
			a.Fees[asset] = a.Fees[asset].Add(fee)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(symbols)) {
		s := symbols[name]
		a := assets[s.Asset]
		a.Value, a.Invested, a.Buying, a.Positions = a.Value.Add(s.Value()), a.Invested.Add(s.Invested), a.Buying.Add(s.Buying), a.Positions+s.Positions
		if want, got := describeSymbol(s), describeSymbol(db.Symbols[name]); got != want {
			c.violate(SumsExact, name, "the sums are %s, the positions say %s", got, want)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(assets)) {
		if want, got := describeAsset(assets[name]), describeAsset(db.Assets[name]); got != want {
			c.violate(SumsExact, "", "the sums of %s are %s, the positions say %s", name, got, want)
		}
	}
}

func describeSymbol(s *risk.Symbol) string {
	if s == nil {
		s = new(risk.Symbol)
	}
	return fmt.Sprintf("%s held for %s, %s in buy orders, %d positions", s.Held, s.Invested, s.Buying, s.Positions)
}

func describeAsset(a *risk.Asset) string {
	if a == nil {
		a = new(risk.Asset)
	}
	text := fmt.Sprintf("%s in cash, %s held for %s, %s in buy orders, %d positions", a.Cash, a.Value, a.Invested, a.Buying, a.Positions)
	for _, asset := range slices.Sorted(maps.Keys(a.Fees)) {
		text += fmt.Sprintf(", %s %s paid", a.Fees[asset], asset)
	}
	return text
}
