package sim

import (
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/binance/wire"
	"hedgehog/exchange/decimal"
)

// LimitExits is how resting reduce-only limit orders get along with a position's other exits, with Config.Netting. No exchange
// documents that completely, so tests can choose other kinds than the default.
type LimitExits int

// The kinds of LimitExits. With each, a liquidation ends such orders.
const (
	// LimitExitsYield ends those that exceed the position after another fill has reduced it, as Binance and OKX do.
	LimitExitsYield LimitExits = iota
	// LimitExitsStay ignores them until a trade reaches their price. So they outlive their position, and can reduce the next one.
	LimitExitsStay
	// LimitExitsBlock lets them claim their quantity. A triggered stop or a new reduce-only order fails if it needs any of that.
	LimitExitsBlock
)

// ErrClaimed is returned for an order that LimitExitsBlock refuses.
var ErrClaimed = fmt.Errorf("%w: limit orders claim it", exchange.ErrNoPosition)

// errClaimed is ErrClaimed in the journal.
var errClaimed = refusal(wire.CodeReduceOnlyMargin, "ReduceOnly Order Failed. Please check your existing position and open orders.")

// SetLimitExits sets the rule for all perpetuals, also for orders that are open. A restart loses the setting.
func (e *Engine) SetLimitExits(rule LimitExits) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.state.limitExits = rule
}

// limitExitsOf returns an account's resting reduce-only limit orders, in order of priority on each side.
func (m *market) limitExitsOf(a *account) []*order {
	return slices.DeleteFunc(slices.Concat(m.book.bids, m.book.asks), func(o *order) bool { return o.account != a || !o.ReduceOnly })
}

// isBlocked reports whether LimitExitsBlock refuses a reduce-only order that finds a quantity to close.
func (s *state) isBlocked(a *account, m *market, o *Order, held decimal.Decimal) bool {
	if s.limitExits != LimitExitsBlock {
		return false
	}
	unclaimed := held
	for _, limit := range m.limitExitsOf(a) {
		if limit.Side == o.Side {
			unclaimed = unclaimed.Sub(limit.remaining())
		}
	}
	return unclaimed.LessThan(decimal.Min(o.remaining(), held))
}

// displaceLimitExits applies LimitExitsYield after fills.
func (e *Engine) displaceLimitExits(m *market) error {
	if e.state.limitExits != LimitExitsYield || !e.state.nets(m) {
		return nil
	}
	for _, a := range m.holders {
		if err := e.endLimitExits(a, m, Displaced); err != nil {
			return err
		}
	}
	return nil
}

// endLimitExits ends an account's resting reduce-only limit orders that exceed its position.
func (e *Engine) endLimitExits(a *account, m *market, reason ExpiryReason) error {
	now := e.micros()
	p := &a.ledger(m.rules.Name).position
	var changes []change // the caller may still need those of state.newChanges
	for _, o := range m.limitExitsOf(a) {
		if o.remaining().GreaterThan(p.reducible(o.Side)) {
			changes = append(changes, expired(o.Order, reason, now))
		}
	}
	if len(changes) == 0 {
		return nil
	}
	if err := e.commit(&record{Kind: kindCancel, Changes: changes}); err != nil {
		return fmt.Errorf("end the limit orders of %s: %w", m.rules.Name, err)
	}
	e.publish(changes, "", now)
	return nil
}
