package portfolio

import (
	"cmp"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
)

const (
	// PartLeg is the leg of the orders that sell parts. After a restore, it tells them from the sales of a rebalancing.
	PartLeg = strategy.TaskPartLeg
	// maxParts is the number of parts of a member that can be open at once.
	maxParts = 10
)

// Counted is the quantity that the parts of a position have sold, as far as its member knows.
type Counted struct {
	Position int64           `json:"position"`
	Quantity decimal.Decimal `json:"quantity"`
}

// unsold returns what the member's parts leave of a weight.
func (m *Member) unsold(weight decimal.Decimal) decimal.Decimal {
	if m.Sold.IsZero() {
		return weight
	}
	return weight.Mul(one.Sub(m.Sold)).Truncate(exchange.MaxPlaces)
}

// diluteParts is called before the portfolio gets new money. It lowers the sold shares so that they stand for the same amounts
// afterwards. The deposit is thus invested at the full weights.
func (s *State) diluteParts(deposit decimal.Decimal, books Books, version strategy.ClusterVersion) {
	if deposit.Sign() <= 0 || !version.Has(strategy.DepositsAtFullWeights) {
		return
	}
	_, value := s.Value(books)
	value = decimal.Max(decimal.Zero, value)
	for _, m := range s.Members {
		if m.Sold.Sign() > 0 {
			m.Sold = m.Sold.Mul(value).DivRound(value.Add(deposit), exchange.UnitPlaces)
		}
	}
}

// amend takes a signal that leaves the weight of its symbol as it is, and returns its first status with the reason.
func (s *State) amend(r *Record, timed bool, books Books, version strategy.ClusterVersion) (Fate, string) {
	m, b := s.Members[r.Symbol], books[r.Symbol]
	if m == nil || m.Leaving() {
		return Refused, notAMember(r.Symbol)
	}
	held, sells := m.Weight, r.Part.Sign() > 0
	trades := hasTrades(r.Symbol, version)
	entryWaits := b.Totals.Positions == 0 && (m.Behind || m.Stage != idle)
	opens := m.Reopens || trades && entryWaits
	if m.Stage == idle && !opens || m.Stage == reducing {
		held = s.share(r.Symbol, books)
	}
	switch age := r.Received - r.Time; {
	case m.outdates(r, timed, m.Weight):
		m.noteOutdated(r, r.Symbol, m.Weight)
		return Outdated, r.Reason
	case -age > MaxAhead:
		return Refused, aheadReason
	case m.Recovering:
		return Refused, fmt.Sprintf("the position in %s is not known yet after the restore: send a new signal in two minutes", r.Symbol)
	case held.IsZero(), sells && b.Totals.Positions == 0 && !opens:
		if !sells || trades {
			m.keepEarly(r, held)
		}
		return Unchanged, "there is no position in " + r.Symbol
	case sells && s.MaxDelay > 0 && age > s.MaxDelay.Micros():
		return Refused, fmt.Sprintf("it sells a part and is older than --max-delay %s", s.MaxDelay)
	}
	status, reason := r.conflict(r.Symbol, held)
	if status == "" && sells {
		status, reason = s.partConflict(r, trades)
	}
	if status != "" {
		return status, reason
	}
	if !s.givePrices(m, r, timed, held, b, version) && !sells {
		return Outdated, r.Reason
	}
	if sells {
		m.Amended = max(m.Amended, r.Time)
	}
	if !sells || trades {
		m.keepEarly(r, held)
	}
	s.Open = append(s.Open, Work{Record: r, Queued: sells})
	return Accepted, r.Reason
}

// partConflict returns the status of a part that its member cannot take, and the reason. Otherwise it returns "". trades is the
// result of hasTrades.
func (s *State) partConflict(r *Record, trades bool) (Fate, string) {
	open := 0
	for _, w := range s.Open {
		switch earlier := w.Record; {
		case earlier.Symbol != r.Symbol || earlier.Part.IsZero() || w.Outcome != "":
		case earlier.Keep.Sign() > 0 && r.Keep.Equal(earlier.Keep):
			return Unchanged, fmt.Sprintf("signal %d sells that part", earlier.Number)
		case earlier.Keep.Sign() > 0 && r.Keep.GreaterThan(earlier.Keep):
			return Refused, fmt.Sprintf("signal %d is selling all but %s", earlier.Number, earlier.Keep)
		default:
			open++
		}
	}
	m := s.Members[r.Symbol]
	trading := m.Stage != idle && m.Stage != reducing
	replaced := trades && trading && !m.Opened.Equal(m.Weight)
	switch {
	case m.isOff():
		return Refused, r.Symbol + " is stopped and sells no part: close the whole position, or continue with 'hedgehog basket start'"
	case r.Keep.Sign() > 0 && (m.Reopens || replaced):
		return Refused, fmt.Sprintf("the position in %s is being closed and reopened: repeat this for the new one", r.Symbol)
	case open >= maxParts:
		return Refused, fmt.Sprintf("%d parts of %s are not sold yet: 'hedgehog status' says why", open, r.Symbol)
	default:
		return "", ""
	}
}

// startPart has a member sell its oldest queued part, once its sales and its entry are done. A further purchase is given up.
func (s *State) startPart(symbol string, b strategy.BookState) {
	at := slices.IndexFunc(s.Open, func(w Work) bool { return w.Queued && w.Record.Symbol == symbol })
	if at < 0 {
		return
	}
	m, r, t := s.Members[symbol], s.Open[at].Record, b.Totals
	holds := t.Positions > 0 && !t.Held.IsZero()
	if holds && t.Buying.IsZero() && (m.Stage == wanting || m.Stage == buying) && !exchange.IsPerpetual(symbol) {
		s.supersede(m, r)
		s.assign(m, ending, strategy.Task{}, b)
	}
	switch {
	case m.Stage != idle:
	case m.isOff():
		s.dropParts(symbol, Expired, symbol+" is stopped")
	case !holds:
		s.dropParts(symbol, Unchanged, "there is no position in "+symbol)
	default:
		keep := r.Keep
		if keep.IsZero() {
			keep = t.Held.Abs().Mul(one.Sub(r.Part)).Truncate(exchange.MaxPlaces)
		}
		s.Open[at].Queued, m.Signal, m.Since, m.Overtaken = false, r.Number, r.Received, false
		s.credit(symbol, b)
		s.assign(m, reducing, strategy.Task{Side: exchange.Sell, Part: true, Held: keep}, b)
	}
}

// dropParts gives an outcome to the open parts of a symbol. The caller ends the task of one that is being sold.
func (s *State) dropParts(symbol string, outcome Fate, reason string) {
	for i := range s.Open {
		if w := &s.Open[i]; w.Record.Symbol == symbol && w.Record.Part.Sign() > 0 {
			w.Queued, w.Outcome = false, cmp.Or(w.Outcome, outcome)
			w.Record.note("%s", reason)
		}
	}
}

// countParts adds the new fills of parts to the sold share. These include the fills that a book finds after a restore.
func (m *Member) countParts(step *strategy.Step, before strategy.BookState) {
	sold, held := decimal.Zero, step.Totals.Held.Abs()
	for _, p := range step.Positions {
		if p.Number >= before.NextNumber && !p.Renewed {
			sold = decimal.Zero // those parts were of a position that has ended
		}
		quantity := soldInParts(p)
		if quantity.IsZero() || p.Number < m.Counted.Position {
			continue
		}
		if p.Number == m.Counted.Position {
			sold = sold.Sub(m.Counted.Quantity)
		}
		sold, m.Counted = sold.Add(quantity), Counted{p.Number, quantity}
		if m.Recovering { // the signal's id is lost, so only its time shows a repetition
			m.Amended = max(m.Amended, p.Last(exchange.Sell, PartLeg).Time+1)
		}
	}
	if sold.Sign() <= 0 || m.Overtaken || step.Totals.Positions == 0 || held.IsZero() {
		return
	}
	m.Sold = one.Sub(m.unsold(held).DivRound(held.Add(sold), exchange.UnitPlaces))
	m.changeBases(func(b *Basis) {
		if b.Held.Equal(before.Totals.Held) {
			b.Held = step.Totals.Held
		}
	})
}

// resetParts is called before a member gets another weight. That is a change from what its parts have left of the former one.
func (s *State) resetParts(symbol string, b strategy.BookState) {
	m := s.Members[symbol]
	s.dropParts(symbol, Superseded, "by an exit or a new weight")
	m.changeBases(func(b *Basis) { b.Weight = m.unsold(b.Weight) })
	m.Weight, m.Opened = m.unsold(m.Weight), m.unsold(m.Opened)
	m.Sold, m.Overtaken = decimal.Zero, m.Overtaken || m.Task.Part && !m.isFinished(b)
}

// keepsParts reports whether a signal for a weight leaves the sold share as it is. A member has a sold share without a weight only
// if a restore has lost the signal for its position.
func (m *Member) keepsParts(weight decimal.Decimal, t strategy.Totals) bool {
	lost := m.Weight.IsZero() && m.Sold.Sign() > 0 && weight.Sign() == t.Held.Sign()
	return !weight.IsZero() && (weight.Equal(m.Weight) || lost)
}

// changeBases replaces Basis and Entry with changed copies.
func (m *Member) changeBases(change func(*Basis)) {
	for _, basis := range [...]**Basis{&m.Basis, &m.Entry} {
		if *basis != nil {
			*basis = new(**basis)
			change(*basis)
		}
	}
}

// soldInParts returns the quantity that parts have taken from a position.
func soldInParts(p *strategy.Position) (sold decimal.Decimal) {
	for i := range p.Orders {
		if o := &p.Orders[i]; o.Is(exchange.Sell, PartLeg) {
			quantity, _ := o.Booked()
			sold = sold.Add(quantity)
		}
	}
	return sold
}

// partOrders returns the order for what is left of a part, or reports that the task is done.
func (f *follower) partOrders(p *strategy.Position, in *strategy.Input) (orders []strategy.TargetOrder, done bool) {
	if p == nil {
		return nil, true
	}
	due := f.symbol.FloorQuantity(p.Held.Sub(in.Task.Held))
	if due.Sign() <= 0 || p.CheckPart(in.Task.Held, in.Exits, &f.symbol, in.Price) != nil {
		return nil, true
	}
	return []strategy.TargetOrder{{Side: exchange.Sell, Leg: PartLeg, Quantity: due.Add(soldInParts(p))}}, false
}
