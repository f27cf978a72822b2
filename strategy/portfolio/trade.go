package portfolio

import (
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

// A perpetual's trade lasts while its weight keeps its sign. Only positions of one trade share their exits and their Basis, so signals
// that arrive together have the same result as signals that wait for each other.

// hasTrades reports whether the rules for trades apply to a symbol.
func hasTrades(symbol string, version strategy.ClusterVersion) bool {
	return exchange.IsPerpetual(symbol) && version.Has(strategy.PerpetualTrades)
}

// separateTrades is called before a member gets a weight. Unless that weight continues the trade, the position must close, and passes
// nothing on. former is the weight that the position stands for.
func (s *State) separateTrades(m *Member, former, weight decimal.Decimal, sent exchange.Micros) {
	if m.Overtaken { // that part can still shrink the position
		m.Opened = decimal.Zero
	}
	if former.IsZero() {
		former = m.Weight
	}
	if weight.Sign()*former.Sign() > 0 || m.Recovering {
		return
	}
	m.Opened, m.Reopens = decimal.Zero, false
	m.Basis, m.Entry = &Basis{Budget: s.Funded}, nil
	m.Began = sent
}

// passesOnExits reports whether the position that a member is closing leaves its exits to the next one.
func (m *Member) passesOnExits(symbol string, version strategy.ClusterVersion) bool {
	if m.Replaces {
		return false
	}
	if !hasTrades(symbol, version) || m.Basis == nil {
		return version.Has(strategy.ReopeningKeepsExits)
	}
	return m.Entry != nil || m.Basis.Held.Sign() == m.Weight.Sign()
}

// adoptEntries lets a signal take over the entries that are under way for its weights, and returns the other symbols. Frequent
// repetitions would otherwise cancel each attempt.
func (s *State) adoptEntries(r *Record, symbols []string, version strategy.ClusterVersion) (others []string) {
	for _, symbol := range symbols {
		m := s.Members[symbol]
		enters := m.Stage == buying && !m.Weight.IsZero() && m.Opened.Equal(m.Weight)
		if enters && hasTrades(symbol, version) {
			s.supersede(m, r)
			m.Signal, m.Since = r.Number, r.Received
		} else {
			others = append(others, symbol)
		}
	}
	return others
}

// NeedsOvertakers reports whether Receive needs State.Overtakers for a signal that was sent at a time. Most exits need none.
func (s *State) NeedsOvertakers(signal *Signal, sent exchange.Micros, version strategy.ClusterVersion) bool {
	if s.NeedsAllOvertakers(signal, sent, version) {
		return true
	}
	for _, symbol := range signal.Symbols() {
		switch m, w := s.Members[symbol], signal.Weights[symbol]; {
		case m == nil:
		case signal.IsLink():
			return !w.IsZero() || sent <= m.Sender.Time+CopyWindow
		case signal.Time == 0, signal.Symbol != "":
		case hasTrades(symbol, version) && !w.IsZero() && !w.Equal(m.Weight), sent == m.Time && version.Has(strategy.TiedSignalsOrdered):
			return true
		}
	}
	return false
}

// NeedsAllOvertakers reports whether a signal is from before an exit, and other signals must show whether it is older than that trade.
// For a link, an earlier link shows that.
func (s *State) NeedsAllOvertakers(signal *Signal, sent exchange.Micros, version strategy.ClusterVersion) bool {
	for symbol, m := range s.Members {
		followsLink := signal.IsLink() && m.Sender.Time != 0
		if signal.sets(symbol) && !followsLink && s.isBeforeExit(symbol, sent, version) {
			return true
		}
	}
	return false
}

// sets reports whether the signal gives a symbol a weight.
func (s *Signal) sets(symbol string) bool {
	_, named := s.Weights[symbol]
	return named || s.Whole
}

// isBeforeExit reports whether a time is before an exit that has closed one of a perpetual's two directions.
func (s *State) isBeforeExit(symbol string, sent exchange.Micros, version strategy.ClusterVersion) bool {
	if !version.Has(strategy.ExitsHaveDirection) || !exchange.IsPerpetual(symbol) {
		return false
	}
	m := s.Members[symbol]
	return m.Closed != "" && sent < m.Time
}

// isOnlyBeforeExit reports whether nothing but such an exit is later than r. Links have their own rule, in turn.
func (s *State) isOnlyBeforeExit(r *Record, symbol string, version strategy.ClusterVersion) bool {
	if r.IsLink() || !s.isBeforeExit(symbol, r.Time, version) || s.Members[symbol].hasLaterPart(r, r.Weights[symbol]) {
		return false
	}
	return !s.isOvertaken(r, symbol)
}

// isOvertaken reports whether a signal after r has set a symbol, apart from one exit.
func (s *State) isOvertaken(r *Record, symbol string) bool {
	later := slices.DeleteFunc(slices.Clone(s.Overtakers), func(other Record) bool { return other.Time <= r.Time || !other.sets(symbol) })
	return len(later) > 1 || len(later) == 1 && !later[0].Own()
}

// outOfOrder is in the reason of a signal that leaves a perpetual with more contracts or another stop than its sender may expect.
const outOfOrder = "signals have overtaken each other"

// applyOvertakers gives the weight 0 to the entries that their own exits have overtaken. With equal times, the order is unknown, so it
// only marks a signal that asks for another direction, or for more of a perpetual.
func (s *State) applyOvertakers(r *Record, weights map[string]decimal.Decimal, version strategy.ClusterVersion) {
	for _, other := range s.Overtakers {
		for _, symbol := range r.Symbols() {
			w := weights[symbol]
			asked, named := other.Weights[symbol]
			less := asked.Sign() != w.Sign() || asked.Abs().LessThan(w.Abs())
			tied := named && other.Time == r.Time && !r.Whole && !other.Whole && version.Has(strategy.TiedSignalsOrdered)
			switch {
			case other.Time < r.Time:
			case tied && asked.Sign() != w.Sign():
				if (w.IsZero() || other.concerns(w)) && (asked.IsZero() || r.concerns(asked)) {
					r.note(UnknownOrder)
				}
			case !named && !other.Whole, !less, !other.concerns(w), !exchange.IsPerpetual(symbol):
			case other.Time == r.Time:
				r.note("a signal with the same time has asked for less of %s, which is lost if the %s", symbol, outOfOrder)
			case other.Closes != "" && other.Fate == Unchanged:
				weights[symbol] = decimal.Zero
				r.note("%s had an exit_%s later, at %s", symbol, other.Closes, other.Time.Time().UTC().Format(time.RFC3339Nano))
			}
		}
	}
}

// concerns reports whether the signal applies to a position with a weight.
func (s *Signal) concerns(weight decimal.Decimal) bool {
	return !weight.IsZero() && (s.Closes == "" || weight.IsNegative() == (s.Closes == Short))
}

// noteLateReduction marks an outdated signal that would have ended the present trade, or reduced it before a part.
func (m *Member) noteLateReduction(r *Record, symbol string, weight decimal.Decimal) {
	switch {
	case r.Time < m.Began || !r.concerns(m.Weight):
	case weight.Sign() != m.Weight.Sign() && r.Time > m.Began:
		r.note("%s, so the previous trade in %s stays open and keeps its stop", outOfOrder, symbol)
	case r.Time >= m.Time && weight.Abs().LessThan(m.Weight.Abs()):
		r.note("%s, so %s keeps its higher weight", outOfOrder, symbol)
	}
}

// noteEarlyPart marks a signal that begins a trade after a part of that trade has arrived.
func (m *Member) noteEarlyPart(r *Record, timed bool, symbol string, weight decimal.Decimal) {
	begins := !weight.IsZero() && weight.Sign() != m.Weight.Sign()
	if timed && begins && r.Time <= m.Amended {
		r.note("a close_part came before this entry, so %s has its full size even if the %s", symbol, outOfOrder)
	}
}

// afterParts returns how much of a new weight a member is to hold. A lower weight never buys back what parts have taken from a
// perpetual, or are about to take.
func (s *State) afterParts(symbol string, weight decimal.Decimal, b strategy.BookState, version strategy.ClusterVersion) decimal.Decimal {
	m := s.Members[symbol]
	lowers := weight.Sign() == m.Weight.Sign() && weight.Abs().LessThan(m.Weight.Abs())
	if !lowers || !hasTrades(symbol, version) {
		return weight
	}
	rest, held := m.unsold(m.Weight), b.Totals.Held.Abs()
	if sells := m.Task.Part && !m.Overtaken && !m.isFinished(b); sells && m.Task.Held.LessThan(held) {
		rest = rest.Mul(m.Task.Held).DivRound(held, exchange.MaxPlaces)
	}
	for _, w := range s.Open {
		if w.Queued && w.Record.Symbol == symbol {
			rest = rest.Mul(one.Sub(w.Record.Part)).Truncate(exchange.MaxPlaces)
		}
	}
	if rest.Abs().LessThan(weight.Abs()) {
		return rest
	}
	return weight
}

// keepSold is called after a member has got a weight. What the result of afterParts lacks of that weight counts as sold.
func (m *Member) keepSold(rest decimal.Decimal) {
	if rest.Equal(m.Weight) {
		return
	}
	m.Sold, m.Opened = one.Sub(rest.DivRound(m.Weight, exchange.UnitPlaces)), decimal.Zero
	if rest.IsZero() {
		return
	}
	m.changeBases(func(b *Basis) { b.Weight = b.Weight.Mul(m.Weight).DivRound(rest, exchange.MaxPlaces) })
}
