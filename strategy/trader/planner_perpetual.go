package trader

import (
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

var errPerpetualPlan = errors.New("a perpetual has one position and only market orders: use lot 0 and no price")

// mayEnter reports whether a perpetual's position may get an entry order. It has only one, and none while an earlier position can trade.
func (pl *planner) mayEnter(p *position) bool {
	return p.Since == 0 && !p.live() &&
		!slices.ContainsFunc(pl.ledger.positions.ended, func(earlier *position) bool { return earlier.live() || !earlier.Held.IsZero() })
}

// superseded reports whether a recovery has found a later position, which any order of p would reduce. p waits for its fills and bills.
func (pl *planner) superseded(p *position) bool {
	return p.Perpetual() && pl.ledger.positions.ofLot(p.Lot) != p
}

// endIfFlat is endIfDone for a perpetual, which leaves no remainder.
func (pl *planner) endIfFlat(p *position) {
	if p.End != 0 || p.Held.Sign() > 0 || p.buying() {
		return
	}
	for i := range p.Orders {
		pl.executor.cancel(&p.Orders[i])
	}
	if p.live() {
		return
	}
	pl.ledger.end(p)
	pl.ledger.countLoss(p)
	if p.Exit != "" {
		pl.ledger.pause()
	}
	pl.executor.backoff.reset(Operation{p.Lot, Selling}) // the next position must not wait for its exits
	pl.executor.backoff.resetStops()
}

// settleLateContracts handles ended positions whose orders have filled after they were given up. Such a position reopens once
// the book has no other. The exchange merges it with any other one; then both are closed, and the result is a strategy.ErrFault.
func (pl *planner) settleLateContracts() (fault error) {
	positions := &pl.ledger.positions
	for i := 0; i < len(positions.ended); i++ {
		late, open := positions.ended[i], positions.ofLot(0)
		switch {
		case late.Held.IsZero(), late.live(), open == nil && late.Held.IsNegative():
			continue
		case open == nil:
			pl.ledger.reopen(late)
		default:
			fault = fmt.Errorf("%w: an order of position %d was filled after it was given up, and has changed position %d. Both are being closed: "+
				"check the position at the exchange before you start the strategy again", strategy.ErrFault, late.Number, open.Number)
			if !pl.unwind(late, open) {
				continue
			}
		}
		pl.checkExits()
		i = -1 // the list may have changed
	}
	return fault
}

// unwind marks two merged positions for closing, and books the contracts that cancel out. It reports whether anything has changed.
func (pl *planner) unwind(late, open *position) (changed bool) {
	for _, p := range [...]*position{late, open} {
		if p.Exit == "" {
			p.Exit, changed = strategy.ExitExchange, true
			pl.explainExit(p)
			pl.ledger.save(p)
		}
	}
	if open.Held.IsZero() && open.Since != 0 { // the late position cannot wait for its unknown orders, which only reduce
		for i := range open.Orders {
			if o := &open.Orders[i]; isUnknown(o) && !o.Opens() {
				pl.executor.end(open, o, strategy.Missing)
			}
		}
		pl.endIfFlat(open)
		return changed || open.End != 0
	}
	if open.Held.Sign() <= 0 || late.Signed(late.Held).IsNegative() == open.Short {
		return changed
	}
	last := late.lastExecuted()
	f := exchange.Fill{Side: open.Mirror(exchange.Sell), Quantity: decimal.Min(open.Held, late.Held.Abs()),
		Price: exchange.AveragePrice(last.QuoteQuantity, last.ExecutedQuantity), Time: pl.now}
	pl.executor.force(open, &f)
	f.Side = f.Side.Opposite()
	pl.executor.force(late, &f)
	pl.endIfFlat(open)
	return true
}
