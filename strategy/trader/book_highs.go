package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// High is a price that was reached at Time or later.
type High struct {
	Time  exchange.Micros
	Price decimal.Decimal
}

// Highs returns the high of each position with a trailing stop, and the time from which prices count for it.
func (b *Book) Highs() (highs []High) {
	for _, p := range b.ledger.positions.open {
		if b.trails(&b.settings, p) {
			highs = append(highs, High{max(p.Since, p.TrailedSince), p.High})
		}
	}
	return highs
}

// RaiseHighs shows the trailing stops prices that the book may have missed. It does nothing and reports false while the
// book's own price is from before asOf.
func (b *Book) RaiseHighs(now, asOf exchange.Micros, reached []High) bool {
	if b.tick == 0 || max(b.feed.streamed(), b.feed.confirmed) < asOf {
		return false
	}
	b.now = now
	for _, p := range b.ledger.positions.open {
		if !b.trails(&b.settings, p) {
			continue
		}
		for _, h := range reached {
			if h.Time >= max(p.Since, p.TrailedSince) && h.Price.GreaterThan(p.High) {
				p.High = h.Price
				b.ledger.save(p)
			}
		}
	}
	b.planner.checkExits()
	b.finish(now)
	return true
}

// trails reports whether settings give a position a trailing stop.
func (b *Book) trails(s *strategy.Settings, p *position) bool {
	return s.TrailingStop.Sign() > 0 && s.ExitsApply(b.conditions) && p.Held.Sign() > 0 && p.Exit == ""
}

// startTrailing records which positions get a trailing stop with the next settings, so that earlier highs never count for it.
func (b *Book) startTrailing(now exchange.Micros, next *strategy.Settings) {
	for _, p := range b.ledger.positions.open {
		if b.trails(next, p) && !b.trails(&b.settings, p) {
			p.TrailedSince = now
			b.ledger.save(p)
		}
	}
}
