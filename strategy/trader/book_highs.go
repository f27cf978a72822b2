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
	Short bool // it is a low, for a short position
}

// Highs returns the high of each position with a trailing stop or a strategy that reads it, and the time from which prices count for it.
func (b *Book) Highs() (highs []High) {
	for _, p := range b.ledger.positions.open {
		if b.needsHigh(p) {
			highs = append(highs, High{max(p.Since, p.TrailedSince), p.High, p.Short})
		}
	}
	return highs
}

// RaiseHighs raises the highs of positions to prices that the book may have missed. It does nothing and reports false while the
// book's own price is from before asOf.
func (b *Book) RaiseHighs(now, asOf exchange.Micros, reached []High) bool {
	if b.tick == 0 || max(b.feed.streamed(), b.feed.confirmed) < asOf {
		return false
	}
	b.now = now
	raised := false
	for _, p := range b.ledger.positions.open {
		if !b.needsHigh(p) {
			continue
		}
		for _, h := range reached {
			if h.Time >= max(p.Since, p.TrailedSince) && p.Better(h.Price, p.High) {
				p.High, raised = h.Price, true
				b.ledger.save(p)
			}
		}
	}
	b.planner.checkExits()
	if raised && b.planner.tracksHigh {
		b.decide(strategy.Timer)
	}
	b.finish(now)
	return true
}

// Undecided reports whether the strategy has yet to decide about its positions. Until then, Highs may lack some.
func (b *Book) Undecided() bool {
	return b.strategy != nil && b.planner.round == 0 && len(b.ledger.positions.open) > 0
}

func (b *Book) needsHigh(p *position) bool {
	return b.trails(p) || b.planner.tracksHigh && p.holding()
}

// trails reports whether a position has a trailing stop.
func (b *Book) trails(p *position) bool {
	return b.settings.TrailingStop.Sign() > 0 && b.exitsApply() && p.holding()
}

// trailFrom records from when highs count for a position's trailing stop, unless that is known, and forgets it without such a stop.
// It reports whether the position has changed.
func (b *Book) trailFrom(p *position, since exchange.Micros) bool {
	if !b.trails(p) {
		since = 0
	} else if p.TrailedSince != 0 {
		return false
	}
	changed := p.TrailedSince != since
	p.TrailedSince = since
	return changed
}

// trailFromNow keeps earlier highs from counting for a trailing stop that is new, or whose start a release before 0.6 has not stored.
func (b *Book) trailFromNow() {
	for _, p := range b.ledger.positions.open {
		if b.trailFrom(p, b.now) {
			b.ledger.save(p)
		}
	}
}
