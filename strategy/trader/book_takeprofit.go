package trader

import (
	"cmp"
	"fmt"
	"slices"

	"hedgehog/exchange"
)

// A plan can withdraw the book's take-profit. Positions store that, so that a new owner does not sell them while it loads its candles.
// Only a strategy that works may keep a take-profit away.

// undecidedGrace is how long a take-profit stays withdrawn while the strategy lacks its candles or a price, or cannot be created.
// The latter happens to a sound script whose owner is handing the symbol over.
const undecidedGrace = 5 * exchange.Minute

// withdrawTakeProfit withdraws the take-profit of all positions, or lets it return. It reports whether one with coins has changed.
func (b *Book) withdrawTakeProfit(waits bool) (changed bool) {
	b.plan.graceEnd = 0
	for _, p := range b.ledger.positions.open {
		if p.TakeProfitWaits != waits && p.Exit == "" {
			p.TakeProfitWaits, changed = waits, changed || p.holding()
			b.ledger.save(p)
		}
	}
	return changed
}

// restoreTakeProfit lets a withdrawn take-profit return, and sells if the price is beyond it.
func (b *Book) restoreTakeProfit() {
	if b.withdrawTakeProfit(false) {
		b.planner.checkExits()
	}
}

// awaitDecision is called when the strategy cannot decide. It restores the take-profit at once if no decision will follow, and
// otherwise after undecidedGrace.
func (b *Book) awaitDecision() {
	if b.plan.graceEnd == 0 && !slices.ContainsFunc(b.ledger.positions.open, func(p *position) bool { return p.TakeProfitWaits }) {
		return
	}
	b.plan.graceEnd = cmp.Or(b.plan.graceEnd, b.now+undecidedGrace)
	if !b.runs() || b.fault != nil || b.now >= b.plan.graceEnd {
		b.restoreTakeProfit()
	}
	b.plan.wake.At, b.skip.known = b.plan.graceEnd, false
}

// awaitedReturn describes the first take-profit that is withdrawn, if there is one.
func (e exitRules) awaitedReturn(positions []*position, now exchange.Micros) []string {
	for _, p := range positions {
		if price := p.WithdrawnTakeProfit(e.Exits, now); p.holding() && price.Sign() > 0 {
			return []string{fmt.Sprintf("take_profit_unless to become false, which restores the take-profit at %s", p.RoundTarget(e.symbol, price))}
		}
	}
	return nil
}
