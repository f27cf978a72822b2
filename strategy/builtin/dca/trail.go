package dca

import "hedgehog/strategy"

// hasTrailed reports whether a position's own stop is at least as tight as the first one of its trail.
func (s *dca) hasTrailed(p *strategy.Position) bool {
	factor := one.Sub(p.Signed(s.dealOf(p).Trail))
	firstStop := p.RoundStop(&s.market.Symbol, s.targetPrice(p).Mul(factor))
	return p.Stop.IsPositive() && !p.Better(firstStop, p.Stop)
}
