package portfolio

import (
	"fmt"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// Basis is what a member held when its present work began. Signals that supersede each other share it, and it outlasts an
// interruption.
type Basis struct {
	// Weight and Budget are those for which it held the quantity Held. Weight and Held are negative for a short position.
	Weight decimal.Decimal `json:"weight"`
	Budget decimal.Decimal `json:"budget"`
	Held   decimal.Decimal `json:"held"`
	// Unknown reports whether its book was recovering. State.recheck completes the basis.
	Unknown bool `json:"unknown,omitempty"`
}

// compare returns the sign of the change from the basis to a weight and a budget. A reversal is a raise.
func (b *Basis) compare(weight, budget decimal.Decimal) int {
	if weight.Sign()*b.Weight.Sign() <= 0 {
		return 1
	}
	return weight.Abs().Mul(budget).Cmp(b.Weight.Abs().Mul(b.Budget))
}

// limits reports whether the basis limits the purchase for a weight and a budget. Only coins are rebalanced at the same ones.
func (b *Basis) limits(symbol string, weight, budget decimal.Decimal) bool {
	change := b.compare(weight, budget)
	return change < 0 || change == 0 && exchange.IsPerpetual(symbol)
}

// most returns the largest quantity that a member may hold after a purchase, if there is a limit. A weight is a share of the
// basket's value, which moves with prices, so a lower weight or budget could otherwise enlarge a position.
func (s *State) most(symbol string) (quantity decimal.Decimal, limited bool) {
	m := s.Members[symbol]
	if m.Basis == nil || !m.Basis.limits(symbol, m.Weight, s.Funded) && !s.onlyReduces(m) {
		return decimal.Zero, false
	}
	weight, held := m.Weight.Abs(), m.Basis.Held
	if m.Weight.IsNegative() {
		held = held.Neg()
	}
	quantity, _ = decimal.Max(decimal.Zero, held).Mul(weight).QuoRem(decimal.Max(weight, m.Basis.Weight.Abs()), exchange.MaxPlaces)
	return quantity, true
}

// onlyReduces reports whether a member works for a signal whose order cannot open a position of its weight.
func (s *State) onlyReduces(m *Member) bool {
	w := s.work(m.Signal)
	return w != nil && (w.Record.Side == exchange.Sell && m.Weight.IsPositive() || w.Record.Side == exchange.Buy && m.Weight.IsNegative())
}

// remainingBasis returns the basis that a member keeps when its work ends: that of a position that was closed but not reopened,
// or of a reduction that was given up. Otherwise it returns nil.
func (s *State) remainingBasis(symbol string, t strategy.Totals) *Basis {
	m := s.Members[symbol]
	switch most, _ := s.most(symbol); {
	case m.Basis == nil || m.Weight.Sign()*m.Basis.Weight.Sign() < 0:
		return nil
	case m.Reopens && t.Positions == 0:
		return m.Basis
	case !m.Behind || most.IsZero() || m.Basis.Unknown || t.Held.Sign() != m.Weight.Sign():
		return nil
	case t.Held.Abs().LessThan(m.Basis.Held.Abs()):
		return &Basis{Weight: m.Basis.Weight, Budget: m.Basis.Budget, Held: t.Held}
	default:
		return m.Basis
	}
}

// setBasis is called before a member gets a weight and a budget, and begins to work. former is the weight that its position stands
// for. rotates reports whether the same change raises any weight: a spot portfolio is then rebalanced without limits.
func (s *State) setBasis(symbol string, former, weight, budget decimal.Decimal, rotates bool, books Books) {
	m := s.Members[symbol]
	basis := Basis{Weight: former, Budget: s.Funded, Held: books[symbol].Totals.Held, Unknown: m.Recovering}
	if m.Basis != nil {
		basis = *m.Basis
	}
	// Less than the user sees is no raise, however little is held. Only a purchase that is under way continues.
	seen := Basis{Weight: m.Weight, Budget: s.Funded, Held: basis.Held, Unknown: basis.Unknown}
	change := seen.compare(weight, budget)
	lowers := change < 0 || change == 0 && s.LessLeverage
	if lowers && (m.Behind || m.Stage == idle) && !basis.limits(symbol, weight, budget) {
		basis = seen
	}
	if rotates && !exchange.IsPerpetual(symbol) {
		basis.Budget = decimal.Zero
	}
	m.Basis = &basis
}

// matchEntry is called when a perpetual's book has done its task. If it holds the position of the latest entry, that position stands
// for the entry's weight, even though a stop, another signal or a restore has come in between.
func (s *State) matchEntry(m *Member, held decimal.Decimal) {
	if m.Entry == nil {
		return
	}
	entry := *m.Entry
	filled := entry.Held.IsZero() && !m.Recovering
	if filled {
		entry.Held = held
	}
	if held.IsZero() || !held.Equal(entry.Held) {
		m.Entry = nil
		return
	}
	if !filled && !m.Recovering {
		return
	}
	m.Entry = new(entry)
	if entry.Budget.Equal(s.Funded) {
		m.Opened, m.Behind = entry.Weight, m.Behind && !entry.Weight.Equal(m.Weight)
	}
	if m.Basis != nil {
		entry.Unknown = m.Basis.Unknown
		m.Basis = &entry
	}
}

// raisesAny reports whether one of the weights is above that of its member.
func (s *State) raisesAny(weights map[string]decimal.Decimal) bool {
	for symbol, w := range weights {
		if w.GreaterThan(s.Members[symbol].Weight) {
			return true
		}
	}
	return false
}

// heldWeight returns the weight by which a member's signals are judged: its own if it has reached that or is on the way, and
// otherwise that of its basis or the share that it holds. It returns 0 while that share is unknown.
func (s *State) heldWeight(symbol string, books Books) decimal.Decimal {
	m, t := s.Members[symbol], books[symbol].Totals
	switch {
	case !m.Behind && (m.Stage != idle || t.Held.Sign() == m.Weight.Sign()):
		return m.Weight
	case m.Recovering:
		return decimal.Zero
	case m.Basis != nil && m.Stage == idle && t.Positions > 0:
		return m.Basis.Weight
	default:
		return s.share(symbol, books)
	}
}

// replacedWeight returns the weight that a signal for the weight w replaces.
func (s *State) replacedWeight(symbol string, w decimal.Decimal, books Books) decimal.Decimal {
	m := s.Members[symbol]
	seen, held := m.Weight, s.heldWeight(symbol, books)
	if !m.keepsParts(w, books[symbol].Totals) {
		seen = m.unsold(seen)
	}
	if held.Equal(m.Weight) && m.Sold.Sign() > 0 {
		return seen
	}
	return lowered(seen, held, w)
}

// lowered returns the weight by which a signal for the weight w is judged. That is the one which the user has seen if w lowers it
// for a position that is held, and otherwise held.
func lowered(seen, held, w decimal.Decimal) decimal.Decimal {
	if w.Sign() == seen.Sign() && w.Sign() == held.Sign() && w.Abs().LessThan(seen.Abs()) && held.Abs().LessThan(seen.Abs()) {
		return seen
	}
	return held
}

// share returns a member's share of the value, which is negative for a short position. It is 0 only without a position.
func (s *State) share(symbol string, books Books) decimal.Decimal {
	t, share := books[symbol].Totals, one
	if _, value := s.Value(books); value.Sign() > 0 {
		share = decimal.Min(one, s.Members[symbol].Worth(t).DivRound(value, exchange.UnitPlaces))
	}
	sign := decimal.NewFromInt(int64(min(t.Positions, 1) * t.Held.Sign()))
	return decimal.Max(share, decimal.New(1, -exchange.UnitPlaces)).Mul(sign)
}

// conflict returns the fate of a signal that does not apply to a position of the weight held, and the reason. Otherwise it returns "".
func (s *Signal) conflict(symbol string, held decimal.Decimal) (Fate, string) {
	w := s.Weights[symbol]
	switch {
	case s.Closes == Long && held.IsNegative(), s.Closes == Short && held.IsPositive():
		return Unchanged, fmt.Sprintf("%s is not %s", symbol, s.Closes)
	case s.Adds && w.Sign()*held.Sign() < 0:
		return Refused, fmt.Sprintf("it adds to a position, but %s would be reversed from %s %% to %s %%", symbol, percent(held), percent(w))
	case s.Side == exchange.Sell && w.GreaterThan(held):
		return Refused, fmt.Sprintf("it is a sale, but %s would have to be bought to go from %s %% to %s %%", symbol, percent(held), percent(w))
	case s.Side == exchange.Buy && w.LessThan(held):
		return Refused, fmt.Sprintf("it is a purchase, but %s would have to be sold to go from %s %% to %s %%", symbol, percent(held), percent(w))
	default:
		return "", ""
	}
}

func percent(weight decimal.Decimal) decimal.Decimal { return weight.Shift(2).Round(2) }

// recheck judges a signal that was accepted during a recovery by the position that was found.
func (s *State) recheck(symbol string, books Books) {
	m := s.Members[symbol]
	if m.Basis == nil || !m.Basis.Unknown {
		return
	}
	share, basis := s.share(symbol, books), *m.Basis
	if !m.Reopens || !share.IsZero() { // otherwise the position still waits to be reopened
		basis.Held = books[symbol].Totals.Held
		if basis.Weight.IsZero() || m.Reopens && !basis.limits(symbol, m.Weight, s.Funded) {
			basis.Weight = share
		}
	}
	basis.Unknown = false
	m.Basis = &basis
	if w := s.work(m.Signal); w != nil {
		if fate, reason := w.Record.conflict(symbol, lowered(basis.Weight, share, m.Weight)); fate != "" {
			m.Weight, m.Sold = share, decimal.Zero
			s.giveUp(symbol, fate, reason, books)
			s.dropPrices(m)
		}
	}
}
