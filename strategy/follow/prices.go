package follow

import (
	"cmp"

	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// NotOpened is the reason of an exit that has come before its entry.
const NotOpened = "the price had already reached own_stop or own_target, so no position was opened"

// HasPrices reports whether the signal has a stop or a target.
func (s *Signal) HasPrices() bool { return !s.Stop.IsZero() || !s.Target.IsZero() }

// givePrices adds a signal's stop and target to a member's task. The task keeps its number, so its orders are not interrupted.
func (s *State) givePrices(m *Member, r *Record, short bool, b strategy.BookState) {
	if !r.HasPrices() {
		return
	}
	prices := &m.Task.Prices
	if prices.Short != short {
		s.dropPrices(m)
	}
	s.Tasks = max(s.Tasks, b.Progress.Prices) + 1
	m.Pricing, prices.Short = r.Number, short
	if r.Stop.Sign() > 0 {
		prices.Stop = strategy.TaskPrice{Number: s.Tasks, Price: r.Stop}
	}
	if r.Target.Sign() > 0 {
		prices.Target = strategy.TaskPrice{Number: s.Tasks, Price: r.Target}
	}
}

// collectPrices ends a signal's wait for its prices. They stay in the task until the member rests with a position that has them,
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
	m.Task.Prices, m.Pricing = strategy.TaskPrices{}, 0
}
