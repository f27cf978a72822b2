package trader

import (
	"cmp"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A strategy.PriceTrail raises a position's own stop between decisions. It gets each price that is the best of its candle so far,
// whether that comes from a trade, a quote, or the highs that the book has missed. A price waits until the strategy has decided on
// the candle before it, so the stop does not depend on which of the two arrives first.

// trailed is what a position has shown to the PriceTrail.
type trailed struct {
	best       High            // of the latest candle
	waiting    []High          // for a decision
	storedStop decimal.Decimal // Stop of the latest step
}

// maxWaitingHighs bounds trailed.waiting. It has room for all that a node reads after a failover.
const maxWaitingHighs = 5000

// followsPrice reports whether a PriceTrail raises the position's stop, or will after the strategy's next decision.
func (p *position) followsPrice() bool { return p.TrailStart.Time != 0 && p.holding() }

// trailStart returns the time from which prices count for the PriceTrail.
func (p *position) trailStart() exchange.Micros { return max(p.Since, p.TrailStart.Time) }

// setTrail takes the PriceTrail of a plan, or nil, and shows it the prices that have waited. It reports whether there were any.
func (b *Book) setTrail(trail strategy.PriceTrail) (followed bool) {
	b.plan.trail, b.plan.noTrail = trail, trail == nil
	for _, p := range b.ledger.positions.open {
		switch {
		case trail == nil && p.TrailStart.Time != 0:
			p.TrailStart, p.trailed = strategy.TrailStart{}, trailed{}
			b.ledger.save(p)
		case trail != nil && (p.TrailStart.Time == 0 || p.TrailStart.Settings != b.plan.settings):
			p.TrailStart, p.trailed = strategy.TrailStart{Time: b.now, Settings: b.plan.settings}, trailed{}
			b.ledger.save(p)
		case len(p.trailed.waiting) > 0:
			b.followHighs(p, nil)
			followed = true
		}
	}
	return followed
}

// followPrice shows the PriceTrail a price, and reports whether it is the best of its candle for any position.
func (b *Book) followPrice(at exchange.Micros, price exchange.Units) (isBest bool) {
	for _, p := range b.ledger.positions.open {
		if p.followsPrice() && b.followHigh(p, High{Time: at, Price: price.Decimal()}) {
			isBest = true
		}
	}
	return isBest
}

// followHighs shows the PriceTrail missed prices and those that have waited, in the order of their times.
func (b *Book) followHighs(p *position, missed []High) {
	if !p.followsPrice() {
		return
	}
	highs := slices.Concat(missed, p.trailed.waiting, []High{p.trailed.best})
	slices.SortStableFunc(highs, func(a, b High) int { return cmp.Compare(a.latest(), b.latest()) })
	p.trailed.best, p.trailed.waiting = High{}, nil
	for _, h := range highs {
		b.followHigh(p, h)
	}
}

// followHigh is followPrice for one position.
func (b *Book) followHigh(p *position, h High) (isBest bool) {
	trail := b.plan.trail
	switch {
	case h.Time < p.trailStart():
		return false
	case trail == nil || h.Time >= b.planner.signalEnd:
		p.keepForTrail(h)
		return false
	case h.Minutes > trail.Minutes(): // it could belong to any of several candles
		return false
	case !p.isNewHigh(h, p.trailed.best, trail.Minutes()):
		return false
	}
	p.trailed.best = h
	b.planner.trailStop(p, trail.Stop(b.ledger.positions.views, h.Time, h.Price), h.Price)
	return true
}

// isNewHigh reports whether a price is better than an earlier one, or is in a later candle.
func (p *position) isNewHigh(h, earlier High, minutes int) bool {
	return exchange.CandleStart(h.Time, minutes) > earlier.Time || p.Better(h.Price, earlier.Price)
}

// keepForTrail keeps a price for the next decision, unless its minute has had a better one.
func (p *position) keepForTrail(h High) {
	kept := p.trailed.waiting
	if n := len(kept); n == 0 || h.Minutes > 0 || p.isNewHigh(h, kept[n-1], 1) {
		p.trailed.waiting = append(kept[max(n+1-maxWaitingHighs, 0):], h)
	}
}

// narrowToTrail narrows q to the trades that the PriceTrail need not see.
func (b *Book) narrowToTrail(q *skipRange) {
	start := b.planner.signalEnd - exchange.Minutes(b.plan.trail.Minutes())
	for _, p := range b.ledger.positions.open {
		switch best := &p.trailed.best; {
		case !p.followsPrice():
		case best.Time < start:
			q.lowest, q.highest = 1, 0
		default:
			q.beyond(best.Price, p.Short)
		}
	}
}

// trailStop raises a position's stop to the one for a price. It commits a rise of more than a tenth of the stop's distance. Smaller
// ones are committed with the order that follows them, and a new owner finds them again in the highs.
func (pl *planner) trailStop(p *position, stop, price decimal.Decimal) {
	stop = p.RoundStop(&pl.market.Symbol, stop)
	if p.Tighter(p.Stop, stop).Equal(p.Stop) || pl.estimate.deferTrail(p, stop) {
		return
	}
	pl.ledger.setStop(p, stop)
	if rise := stop.Sub(p.trailed.storedStop).Abs(); rise.GreaterThan(price.Sub(stop).Abs().Shift(-1)) {
		pl.ledger.save(p)
	}
}
