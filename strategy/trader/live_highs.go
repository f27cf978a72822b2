package trader

import (
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// High is a price that was reached at Time or later.
type High struct {
	Time    exchange.Micros
	Price   decimal.Decimal
	Short   bool // it is a low, for a short position
	Minutes int  // the length of the candle whose high it is; 0 for a trade
}

// latest returns the latest time at which the price can have been reached.
func (h High) latest() exchange.Micros { return max(h.Time, h.Time+exchange.Minutes(h.Minutes)-1) }

// Highs returns the high of each position with a trailing stop or a strategy that reads it, and the time from which prices count for it.
func (b Live) Highs() (highs []High) {
	for _, p := range b.ledger.positions.open {
		if b.exits().needsHigh(p) {
			highs = append(highs, High{Time: b.highsFrom(p), Price: p.High, Short: p.Short})
		}
	}
	return highs
}

// TracksHigh reports whether the strategy's latest decision has used the Highs.
func (b Live) TracksHigh() bool { return b.tracksHigh }

// RaiseHighs raises the highs of positions to prices that the book may have missed. It does nothing and reports false while the
// book's own price is from before asOf.
func (b Live) RaiseHighs(now, asOf exchange.Micros, reached []High) bool {
	if b.tick == 0 || !b.feed.isFrom(asOf) {
		return false
	}
	b.now = now
	raised := false
	for _, p := range b.ledger.positions.open {
		b.followHighs(p, reached)
		if !b.exits().needsHigh(p) {
			continue
		}
		for _, h := range reached {
			if h.Time >= b.highsFrom(p) && p.Better(h.Price, p.High) {
				p.High, raised = h.Price, true
				b.ledger.save(p)
			}
		}
	}
	b.planner.checkExits()
	if raised && b.tracksHigh {
		b.decide(strategy.Timer)
	}
	b.finish(now)
	return true
}

// Undecided reports whether the strategy has yet to decide about its positions. Until then, Highs may lack some.
func (b Live) Undecided() bool {
	return b.strategy != nil && b.planner.round == 0 && len(b.ledger.positions.open) > 0
}

// AwaitHighs records whether a call of RaiseHighs is outstanding. If a portfolio resizes a perpetual meanwhile, the highs of the closed
// position count for the reopened one.
func (b Live) AwaitHighs(outstanding bool) {
	if !outstanding || !b.perpetual || !b.followTasks {
		b.ledger.setUnread(strategy.UnreadHighs{})
	} else if p := b.ledger.positions.ofLot(0); p != nil && b.exits().needsHigh(p) {
		b.ledger.setUnread(strategy.UnreadHighs{Entered: p.AgeFrom(), From: b.highsFrom(p)})
	}
}

// NeedsHighsLater reports whether outstanding highs belong to a position that is closed, and may be reopened.
func (b Live) NeedsHighsLater() bool {
	return b.ledger.state.Unread.Entered != 0 && len(b.Highs()) == 0
}

// highsFrom returns the time from which prices count for a position's high.
func (b Live) highsFrom(p *position) exchange.Micros {
	unread := b.ledger.state.Unread
	continuesUnread := p.Origin != nil && unread.Entered != 0 && p.Origin.Since == unread.Entered
	if continuesUnread && p.TrailedSince <= p.Since {
		return unread.From
	}
	return max(p.Since, p.TrailedSince)
}

// TrailHighs is Highs for the positions with a PriceTrail. Any price beyond the stop may raise that. A forecast can do without them,
// since the stop itself is stored, and earlier highs do not count for other settings.
func (b Live) TrailHighs() (highs []High) {
	for _, p := range b.ledger.positions.open {
		if p.followsPrice() {
			highs = append(highs, High{Time: p.trailStart(), Price: b.exits().stopPrice(p), Short: p.Short})
		}
	}
	return highs
}
