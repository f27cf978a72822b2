package portfolio

import (
	"cmp"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// NotOpened is the reason of an exit that has come before its entry.
const NotOpened = "the price had already reached own_stop or own_target, so no position was opened"

// HasPrices reports whether the signal has a stop or a target.
func (s *Signal) HasPrices() bool { return !s.Stop.IsZero() || !s.Target.IsZero() }

// SentPrice is the latest stop or target that signals have sent for a member. Alerts can overtake each other, so each of the two
// prices has its own time.
type SentPrice struct {
	Time exchange.Micros `json:"time"`
	// Early is the price if it has come without a weight. An entry that it has overtaken gets it, and so does
	// such a reversal unless that has its own.
	Early decimal.Decimal `json:"early,omitzero"`
	// Sign is that of the position that has got Early, or 0 if there was none.
	Sign int `json:"sign,omitempty"`
}

// keep takes a price, or 0, that has come without a weight. held is the weight of the position that it has found.
func (p *SentPrice) keep(price, held decimal.Decimal, sent exchange.Micros) {
	if !price.IsZero() && sent >= p.Time {
		*p = SentPrice{sent, price, held.Sign()}
	}
}

// take returns the price that a position gets from a signal, or 0. price is the signal's, and yields to a later one if ordered is set.
func (p *SentPrice) take(price, weight decimal.Decimal, sent exchange.Micros, ordered bool) decimal.Decimal {
	var early decimal.Decimal
	if reverses := weight.Sign() != p.Sign; p.Sign == 0 || reverses && price.IsZero() {
		early, p.Early = p.Early, decimal.Zero
	}
	switch {
	case sent < p.Time && (ordered || !early.IsZero()), sent == p.Time && price.IsZero():
		return early
	case !price.IsZero():
		*p = SentPrice{Time: sent}
	}
	return price
}

// givePrices adds a signal's stop and target to the task of a member with a weight, and reports whether any of them applies. The task
// keeps its number, so its orders are not interrupted.
func (s *State) givePrices(m *Member, r *Record, ordered bool, weight decimal.Decimal, b strategy.BookState,
	version strategy.ClusterVersion) bool {
	if weight.Sign() != m.Weight.Sign() {
		m.LastStop = decimal.Zero
	}
	if weight.IsZero() {
		return false
	}
	tied := ordered && r.Time == m.SentStop.Time
	stop, target := m.SentStop.take(r.Stop, weight, r.Time, ordered), m.SentTarget.take(r.Target, weight, r.Time, ordered)
	if !stop.Equal(r.Stop) || !target.Equal(r.Target) {
		r.note("the stop or target of a later signal applies")
	}
	if stop.IsZero() && target.IsZero() {
		return false
	}
	if stop.Sign() > 0 && version.Has(strategy.LastStopKept) {
		if weight.Sign() == m.Weight.Sign() && s.keepsStop(m, r, stop, tied, b) {
			stop = decimal.Zero
		} else {
			m.LastStop = stop
		}
	}
	if stop.IsZero() && target.IsZero() {
		return true
	}
	prices, short := &m.Task.Prices, weight.IsNegative()
	if prices.Short != short {
		s.dropPrices(m)
	}
	s.Tasks = max(s.Tasks, b.Progress.Prices) + 1
	m.Pricing, prices.Short = r.Number, short
	if stop.Sign() > 0 {
		prices.Stop = strategy.TaskPrice{Number: s.Tasks, Price: stop}
	}
	if target.Sign() > 0 {
		prices.Target = strategy.TaskPrice{Number: s.Tasks, Price: target}
	}
	return true
}

// keepsStop reports whether a signal's stop is ignored: it repeats the last one, which the user may have changed since, or it is the
// looser of two with the same time. If any other stop is looser, keepsStop adds that to the signal's reason.
func (s *State) keepsStop(m *Member, r *Record, stop decimal.Decimal, tied bool, b strategy.BookState) bool {
	var held decimal.Decimal
	if !m.Replaces && b.Totals.Held.Sign() == m.Weight.Sign() { // otherwise the position is that of the former trade
		held = s.HeldStop
	}
	present := *cmp.Or(m.Task.Prices.Stop.After(b.Progress.Prices), &held)
	switch {
	case stop.Equal(m.LastStop) && present.Sign() > 0:
		r.note("its stop was sent before, and is not set again")
		return true
	case tied && isLooser(stop, m.LastStop, m.Weight):
		r.note("the tighter stop of a signal with the same time applies")
		return true
	case isLooser(stop, present, m.Weight):
		r.note("%s from %s to %s", Loosened, present, stop)
	}
	return false
}

// isLooser reports whether a stop is further from the price than another one, which may be 0, for a position with a weight.
func isLooser(stop, other, weight decimal.Decimal) bool {
	return other.Sign() > 0 && stop.Cmp(other)*weight.Sign() < 0
}

// keepEarly remembers the prices of a signal without a weight for an entry that it may have overtaken. Those of a link are only for
// its own direction; see State.entry.
func (m *Member) keepEarly(r *Record, held decimal.Decimal) {
	if !r.IsLink() {
		m.SentStop.keep(r.Stop, held, r.Time)
		m.SentTarget.keep(r.Target, held, r.Time)
	}
}

// giveTradePrices is givePrices for a perpetual. A price can overtake several signals, so it stays for each trade that these begin.
func (s *State) giveTradePrices(m *Member, r *Record, ordered bool, former, weight decimal.Decimal, b strategy.BookState,
	version strategy.ClusterVersion) {
	if former.IsZero() && !m.Reopens {
		m.SentStop.Sign, m.SentTarget.Sign = 0, 0
	}
	stop, target := m.SentStop, m.SentTarget
	s.givePrices(m, r, ordered, weight, b, version)
	if r.Time < stop.Time {
		m.SentStop.keep(stop.Early, weight, stop.Time)
	}
	if r.Time < target.Time {
		m.SentTarget.keep(target.Early, weight, target.Time)
	}
}

// collectPrices ends a signal's wait for its prices. They stay in the task until the member is idle and its position stores them,
// since the position that has taken them may have been about to end.
func (m *Member) collectPrices(b strategy.BookState) {
	taken := b.Progress.Prices >= m.Task.Prices.Number()
	holds := b.Totals.Positions > 0 && b.Totals.Held.IsNegative() == m.Task.Prices.Short
	if taken || m.Stage == idle && (!holds || m.isOff()) {
		m.Pricing = 0
	}
	if taken && holds && m.Stage == idle {
		m.Task.Prices = strategy.TaskPrices{}
	}
}

// dropStalePrices is called before a member gets a weight. It drops the prices of another direction, or of an entry that was given up.
func (s *State) dropStalePrices(m *Member, weight decimal.Decimal, t strategy.Totals) {
	givenUp := (m.Stage == idle || m.Stage == ending) && t.Positions == 0 && !m.Reopens
	if givenUp || weight.IsZero() || weight.IsNegative() != m.Task.Prices.Short {
		s.dropPrices(m)
	}
}

func (s *State) dropPrices(m *Member) {
	if w := s.work(m.Pricing); w != nil {
		w.Outcome = cmp.Or(w.Outcome, Superseded)
	}
	m.Task.Prices, m.Withheld, m.Pricing = strategy.TaskPrices{}, strategy.TaskPrices{}, 0
}

// resumePrices is called once a member's book has recovered. Without a position, the restored prices wait for the entry again.
func (m *Member) resumePrices(t strategy.Totals) {
	if t.Positions == 0 && m.Task.Prices.Number() == 0 {
		m.Task.Prices = m.Withheld
	}
	m.Withheld = strategy.TaskPrices{}
}
