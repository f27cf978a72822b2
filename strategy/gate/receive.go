package gate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/human"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

// Arrival is what is known of a signal beside its message.
type Arrival struct {
	Time exchange.Micros
	// Refusal is why the signal is invalid, and EntryRefusal why it must not begin a deal. Both may be empty.
	Refusal      string
	EntryRefusal string
	// Price is the current price of the signal's symbol, or 0 if it is unknown. Fee is the commission rate of a sale. Only a signal
	// with MinProfit needs them.
	Price decimal.Decimal
	Fee   decimal.Decimal
}

// The values of portfolio.Record.Action.
const (
	EnterLong  = "enter_long"
	EnterShort = "enter_short"
	Exit       = "exit"
	ExitLong   = "exit_long"
	ExitShort  = "exit_short"
)

// Entry returns the action that begins a deal.
func (b Basket) Entry() string {
	if b.Short {
		return EnterShort
	}
	return EnterLong
}

// Describe returns what a signal with an action asks for, such as "BTCUSDT exit long, min profit 1 %".
func Describe(r *portfolio.Record) string {
	text := cmp.Or(r.Symbols()...) + " " + strings.ReplaceAll(r.Action, "_", " ")
	if r.MinProfit != nil {
		text += ", min profit " + human.Percent(*r.MinProfit)
	}
	return text
}

// Name returns the name of a signal in a message, such as "signal 3 (BTCUSDT enter long)".
func Name(r *portfolio.Record) string {
	if r.Action == "" {
		return fmt.Sprint("signal ", r.Number)
	}
	return fmt.Sprintf("signal %d (%s)", r.Number, Describe(r))
}

var one = decimal.New(1, 0)

// Receive takes a signal that is no duplicate. Its time is 0 if the sender has named none. The weight 1 is a long entry, -1 a short one,
// and 0 an exit.
func (s *State) Receive(signal portfolio.Signal, a Arrival, b Basket) *portfolio.Record {
	s.Signals++
	r := &portfolio.Record{Signal: signal, Number: s.Signals, Received: a.Time, Fate: portfolio.Refused, Action: actionOf(&signal)}
	r.Time = cmp.Or(r.Time, a.Time)
	if r.Weights == nil {
		r.Weights = make(map[string]decimal.Decimal)
	}
	s.changed = append(s.changed, r)
	r.Reason = cmp.Or(a.Refusal, check(r))
	if r.Reason != "" {
		return r
	}
	in := received{Record: r, symbol: r.Symbols()[0], sent: signal.Time, arrival: &a, basket: &b}
	r.Fate, r.Reason = s.judge(&in)
	if len(r.Ignored) > 0 && r.Reason == "" {
		r.Reason = "ignored " + strings.Join(r.Ignored, ", ")
	}
	return r
}

// received is a valid signal while it is judged.
type received struct {
	*portfolio.Record
	symbol  string
	sent    exchange.Micros // 0 if the sender has named no time
	arrival *Arrival
	basket  *Basket
}

// actionOf returns "" for a signal that is neither an entry nor an exit.
func actionOf(s *portfolio.Signal) string {
	if s.Whole || len(s.Weights) != 1 {
		return ""
	}
	switch w, closes := s.Weights[s.Symbols()[0]], cmp.Or(s.Closes, s.From); {
	case w.Equal(one):
		return EnterLong
	case w.Equal(one.Neg()):
		return EnterShort
	case !w.IsZero():
		return ""
	case closes == portfolio.Long:
		return ExitLong
	case closes == portfolio.Short:
		return ExitShort
	default:
		return Exit
	}
}

const sizedByStrategy = "the strategy sizes and manages its deals"

// check returns why a signal is refused whatever the state is, or "".
func check(r *portfolio.Record) string {
	keepsDirection := r.Symbol != "" && r.Part.IsZero() && !r.HasPrices()
	switch {
	case r.Action == "" && !keepsDirection:
		return sizedByStrategy + ": send one symbol with long, short or flat, and no weight, part or price"
	case r.Time-r.Received > portfolio.MaxAhead:
		return "its time is more than a minute ahead: set the sender's clock, and name the time zone"
	default:
		return ""
	}
}

// judge applies a valid signal, and returns its initial status and the reason.
func (s *State) judge(r *received) (portfolio.Fate, string) {
	own, other, closing := portfolio.Long, portfolio.Short, exchange.Sell
	otherExit := ExitShort
	if r.basket.Short {
		own, other, closing = other, own, exchange.Buy
		otherExit = ExitLong
	}
	enters := r.Action == r.basket.Entry()
	resizes := r.Action == "" || enters && (r.Adds || r.Side == closing || r.From == own)
	_, hasTraded := r.basket.Books[r.symbol]
	isKnown := hasTraded || s.Members[r.symbol] != nil
	isOutside := (enters || !isKnown) && !slices.Contains(r.basket.Members, r.symbol)
	switch {
	case isOutside && r.basket.Ranked && len(r.basket.Members) > 0:
		return portfolio.Unchanged, r.symbol + " is not among the basket's most active symbols"
	case isOutside:
		return portfolio.Refused, r.symbol + " is stopped, or not among the basket's symbols: see 'hedgehog basket'"
	case resizes:
		return portfolio.Unchanged, "the deal does not follow its sender's partial exits and additions"
	case r.Action == otherExit:
		return portfolio.Unchanged, "the basket has no " + other + " deals"
	case r.sent != 0 && r.sent < s.member(r.symbol).Time:
		return portfolio.Outdated, "a later signal, or the end of a deal, has come first"
	case enters:
		return s.enter(s.member(r.symbol), r)
	default:
		return s.exit(s.member(r.symbol), r)
	}
}

func (s *State) enter(m *Member, r *received) (portfolio.Fate, string) {
	switch {
	case r.HasPrices():
		return portfolio.Refused, sizedByStrategy + ": leave out own_stop and own_target, and give the basket a stop-loss or take-profit"
	case len(r.Ignored) > 0:
		return portfolio.Refused, sizedByStrategy + ": leave out " + strings.Join(r.Ignored, ", ")
	case r.arrival.EntryRefusal != "":
		return portfolio.Refused, r.arrival.EntryRefusal
	case s.isOld(r.Record, r.Received):
		return portfolio.Refused, fmt.Sprintf("it is older than --max-delay %s", s.MaxDelay)
	case slices.Contains(r.basket.Recovering, r.symbol):
		return portfolio.Refused, "a restore has yet to find out whether " + r.symbol + " has a deal: send the entry again in a minute"
	}
	isCopy := m.Copies.takeEntry(r)
	if isCopy {
		return portfolio.Unchanged, "it repeats the entry of a few seconds before"
	}
	m.Time, m.Holds = max(m.Time, r.Time), true
	if book := r.basket.Books[r.symbol]; book.Totals.Positions == 0 && s.isOld(r.Record, max(book.PausedUntil, book.LossPauseUntil)) {
		return portfolio.Refused, r.symbol + " is paused for longer than --max-delay lets an entry wait"
	}
	if reason := s.lacksPlace(r.symbol, r.basket); reason != "" {
		m.Missed = r.Record
		return portfolio.Unchanged, reason
	}
	m.admit(r.Record, r.basket.Books[r.symbol].NextNumber)
	return portfolio.Accepted, ""
}

// admit lets an entry begin a deal with a position from the number next on.
func (m *Member) admit(r *portfolio.Record, next int64) {
	m.Entry, m.From = r, next
	m.Missed = nil
}

// lacksPlace returns why a symbol cannot get another deal, or "".
func (s *State) lacksPlace(symbol string, b *Basket) string {
	if s.takesPlace(symbol, b) {
		return symbol + " has a deal"
	}
	taken := 0
	for other := range b.Books {
		if s.takesPlace(other, b) {
			taken++
		}
	}
	for other := range s.Members {
		if _, counted := b.Books[other]; !counted && s.takesPlace(other, b) {
			taken++
		}
	}
	if taken >= b.Hold {
		return fmt.Sprintf("deals and waiting entries have all the places that --hold %d allows", b.Hold)
	}
	return ""
}

// takesPlace reports whether a symbol has an entry, or a deal that is not being sold.
func (s *State) takesPlace(symbol string, b *Basket) bool {
	signal := s.Signal(symbol)
	if m := s.Members[symbol]; signal == strategy.SignalExit {
		return m.Entry != nil
	}
	return signal == strategy.SignalEntry || b.Books[symbol].Totals.Positions > 0
}

func (s *State) exit(m *Member, r *received) (portfolio.Fate, string) {
	totals := r.basket.Books[r.symbol].Totals
	recovers := slices.Contains(r.basket.Recovering, r.symbol)
	if recovers && r.MinProfit != nil {
		return portfolio.Refused, "min_profit needs the deal, which a restore has yet to find: send the exit again in a minute"
	}
	isOpen := totals.Positions > 0 || recovers
	sells := isOpen && m.Exit == nil
	if sells && slices.Contains(r.basket.Stopped, r.symbol) {
		return portfolio.Refused, r.symbol + " was stopped, and keeps its deal: sell it with 'hedgehog position close'"
	}
	if sells && r.MinProfit != nil {
		if status, reason := m.checkProfit(r, &totals); status != "" {
			return status, reason
		}
	}
	if sells || m.Entry != nil || m.Lasts {
		if reason := m.Copies.takeExit(r); reason != "" {
			return portfolio.Unchanged, reason
		}
	}
	return s.close(m, r.Record, r.sent, isOpen)
}

// close carries out an exit. sent is 0 if its sender has named no time. isOpen says that the book has a position.
func (s *State) close(m *Member, r *portfolio.Record, sent exchange.Micros, isOpen bool) (portfolio.Fate, string) {
	sells := isOpen && m.Exit == nil
	waits := m.Entry != nil || m.Lasts
	closesEntry := m.Holds
	m.Missed, m.Copies.Doubted = nil, nil
	m.Time, m.Holds = max(m.Time, r.Time), false
	if sells || waits || closesEntry {
		m.Copies.Exited, m.Copies.To = sent, r.To
	} else {
		m.Time = max(m.Time, r.Time+1) // it may have overtaken an entry with the same time
	}
	if !sells && !waits {
		if isOpen {
			return portfolio.Unchanged, "the deal is being closed"
		}
		return portfolio.Unchanged, "there is no deal to close"
	}
	m.Deal, m.Lasts = nil, false
	s.end(&m.Entry, portfolio.Superseded, fmt.Sprint("by signal ", r.Number))
	if !sells {
		return portfolio.Done, ""
	}
	m.Exit = r
	return portfolio.Accepted, ""
}

// checkProfit returns the status of an exit whose deal is below its minimum profit, or "" if it may sell.
func (m *Member) checkProfit(r *received, totals *strategy.Totals) (portfolio.Fate, string) {
	if r.arrival.Price.IsZero() {
		return portfolio.Refused, "min_profit needs the price of " + r.symbol + ", which is not known now: send the exit again"
	}
	switch profit, hasBought := m.Deal.profit(totals, r.arrival.Price, r.arrival.Fee); {
	case !hasBought:
		return portfolio.Unchanged, "the deal has no fill yet, so it has not reached min_profit"
	case profit.LessThan(*r.MinProfit):
		return portfolio.Unchanged, fmt.Sprintf("at a price of %s, the deal's profit of %s is below min_profit %s",
			r.arrival.Price, human.Percent(profit.Truncate(4)), human.Percent(*r.MinProfit))
	default:
		return "", ""
	}
}
