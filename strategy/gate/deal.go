package gate

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// Deal is what an entry has begun. Its amounts come from the totals of its book.
type Deal struct {
	// Entry has the most that the deal has held as its Traded.
	Entry *portfolio.Record `json:"entry"`
	// Held and Realized are the book's remainder and realized profit before the deal.
	Held     decimal.Decimal `json:"held,omitzero"`
	Realized decimal.Decimal `json:"realized,omitzero"`
	// Cost is the highest entryValue so far.
	Cost decimal.Decimal `json:"cost,omitzero"`
}

// Step takes a step of a book before the limits do, and reports whether its orders may open a position. before is the state that it
// replaces. One step can end a deal and try to begin the next.
func (s *State) Step(step *strategy.Step, before *strategy.BookState) (mayOpen bool) {
	m := s.member(step.Symbol)
	hasBegun := func(p *strategy.Position) bool { return p.Number >= m.From && p.Since != 0 && p.FirstEntry() != nil }
	if m.Entry != nil && m.Exit == nil && slices.ContainsFunc(step.Positions, hasBegun) {
		m.Deal = &Deal{Entry: m.Entry, Held: before.Totals.Held, Realized: realized(&before.Totals)}
		s.end(&m.Entry, portfolio.Done, "")
	}
	if !step.Totals.Held.Equal(before.Totals.Held) {
		s.noteTraded(m, step, &before.Totals)
	}
	wasOpen := before.Totals.Positions > 0
	goesOn := wasOpen && step.Totals.Positions > countUnfilled(step, before.NextNumber)
	if wasOpen && !goesOn {
		s.endDeal(m, step)
	}
	hasEntry := m.Entry != nil && !s.isOld(m.Entry, step.Time)
	return goesOn || m.Exit == nil && (hasEntry || m.Lasts)
}

// countUnfilled returns the number of a step's open positions that have no fill, from the number next on.
func countUnfilled(step *strategy.Step, next int64) (n int) {
	for _, p := range step.Positions {
		if p.Number >= next && p.End == 0 && p.Since == 0 {
			n++
		}
	}
	return n
}

// noteTraded adds a step's fills to the signal that has caused them.
func (s *State) noteTraded(m *Member, step *strategy.Step, before *strategy.Totals) {
	set := func(r *portfolio.Record, quantity decimal.Decimal) {
		r.Traded = map[string]decimal.Decimal{step.Symbol: quantity}
		s.changed = append(s.changed, r)
	}
	if m.Exit != nil {
		set(m.Exit, m.Exit.Traded[step.Symbol].Add(step.Totals.Held).Sub(before.Held))
		return
	}
	if d := m.Deal; d != nil {
		d.Cost = decimal.Max(d.Cost, entryValue(&step.Totals))
		if held := step.Totals.Held.Sub(d.Held); held.Abs().GreaterThan(d.Entry.Traded[step.Symbol].Abs()) {
			set(d.Entry, held)
		}
	}
}

// endDeal follows a step that has ended the last of its book's positions.
func (s *State) endDeal(m *Member, step *strategy.Step) {
	hasExit := func(p *strategy.Position) bool { return p.Exit != "" }
	if m.Lasts && !slices.ContainsFunc(step.Positions, hasExit) {
		return
	}
	m.Deal, m.Lasts = nil, false
	if m.Entry == nil && m.Exit == nil {
		s.freed = lastSale(step)
		m.Time = max(m.Time, s.freed)
	}
}

// lastSale returns when the exchange has made the latest sale of a step's positions, or else the time of the step.
func lastSale(step *strategy.Step) (at exchange.Micros) {
	for _, p := range step.Positions {
		for i := range p.Orders {
			if o := &p.Orders[i]; !o.Opens() && o.ExecutedQuantity.Sign() > 0 {
				at = max(at, o.UpdateTime)
			}
		}
	}
	if at == 0 {
		return step.Time
	}
	return at
}

// profit returns what a deal would earn if it were closed now, as a fraction of its cost. ok is false if it has bought nothing.
// d is nil for positions that no entry has begun.
func (d *Deal) profit(t *strategy.Totals, price, fee decimal.Decimal) (_ decimal.Decimal, ok bool) {
	cost, earlier := entryValue(t), realized(t)
	if d != nil {
		cost, earlier = decimal.Max(cost, d.Cost), d.Realized
	}
	if cost.IsZero() {
		return decimal.Zero, false
	}
	commission := t.Held.Abs().Mul(price).Mul(fee)
	return t.Cash.Add(t.Value(price)).Sub(commission).Sub(earlier).DivRound(cost, exchange.UnitPlaces), true
}

func realized(t *strategy.Totals) decimal.Decimal { return t.Cash.Add(t.Invested) }

// entryValue returns what a book's coins have cost, or the value of its contracts at their entry price.
func entryValue(t *strategy.Totals) decimal.Decimal { return t.Invested.Sub(t.Offset).Abs() }
