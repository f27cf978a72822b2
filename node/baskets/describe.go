package baskets

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/basket"
	"hedgehog/strategy/risk"
)

// Describe returns a basket as users see it, given its latest choice and the latest prices by symbol.
func Describe(b *replicated.BasketState, ranking []basket.Choice, prices map[string]*risk.Symbol) api.Basket {
	d := api.Basket{
		Name: b.Name(), Status: api.BasketOff, Quote: b.Quote, Top: b.Top, Without: append([]string{}, b.Without...),
		Hold: b.Hold, Open: b.Usage.Open, Budget: b.Settings.Budget, Used: b.Usage.Used, Full: b.Usage.Full(), Book: b.Book(),
		Members: []api.BasketMember{}, Others: []api.BasketCandidate{},
	}
	candidates := make(map[string]api.BasketCandidate)
	for _, c := range ranking {
		candidates[c.Symbol] = candidate(b, c)
		if _, has := b.Books[c.Symbol]; !has {
			d.Others = append(d.Others, candidates[c.Symbol])
		}
	}
	worth := func(symbol string) *risk.Symbol {
		s := &risk.Symbol{Held: b.Totals[symbol].Held, Invested: b.Totals[symbol].Invested, Offset: b.Totals[symbol].Offset}
		if known := prices[symbol]; known != nil {
			s.Price = known.Price
		}
		if b.Follow != nil && b.Follow.Members[symbol] != nil { // as for its value
			s.Price = b.Follow.Members[symbol].Price
		}
		return s
	}
	for symbol, t := range b.Totals {
		if value := worth(symbol).Value(); t.Asset == b.Quote {
			d.Profit, d.Unrealized = d.Profit.Add(t.Cash).Add(value), d.Unrealized.Add(value).Sub(t.Invested)
			d.Fees = api.AddFees(d.Fees, t.Fees)
		}
	}
	for _, symbol := range slices.Sorted(maps.Keys(b.Books)) {
		book, t := b.Books[symbol], b.Totals[symbol]
		m := api.BasketMember{BasketCandidate: candidates[symbol], State: state(b, symbol), Positions: t.Positions, Used: t.Used, Profit: t.Cash.Add(worth(symbol).Value())}
		m.Symbol, m.Reason = symbol, cmp.Or(book.Reason, m.Reason)
		d.Members = append(d.Members, m)
		if book.Status != strategy.Off || t.Positions > 0 {
			d.Status = api.BasketStopping
		}
	}
	order := func(m api.BasketMember) int {
		if slices.Contains(b.Members, m.Symbol) {
			return m.Rank
		}
		return math.MaxInt
	}
	slices.SortStableFunc(d.Members, func(x, y api.BasketMember) int { return cmp.Compare(order(x), order(y)) })
	if b.On() {
		d.Status, d.Choosing, d.NextChoiceUS = api.BasketOn, b.Chosen == 0, b.Due()
	}
	if b.Follow != nil {
		describeWeights(&d, b)
	}
	return d
}

// candidate returns a symbol of the ranking with the reason why it is no member.
func candidate(b *replicated.BasketState, c basket.Choice) api.BasketCandidate {
	switch {
	case slices.Contains(b.Members, c.Symbol), c.Reason != "":
	case slices.Contains(b.Without, c.Symbol): // stopped since the choice
		c.Reason = basket.Excluded
	case c.Rank <= b.Top:
		c.Reason = fmt.Sprintf("members stay up to rank %d", b.StayRank())
	default:
		c.Reason = fmt.Sprintf("not among the top %d", b.Top)
	}
	return api.BasketCandidate{Symbol: c.Symbol, Rank: c.Rank, Volume: c.Volume, Reason: c.Reason}
}

func state(b *replicated.BasketState, symbol string) api.MemberState {
	switch {
	case slices.Contains(b.Delisted, symbol):
		return api.MemberDelisted
	case b.Books[symbol].Reason != "":
		return api.MemberFailed
	case b.Follow != nil && !slices.Contains(b.Members, symbol) && slices.Contains(b.Follow.Symbols(), symbol):
		return api.MemberStopped
	case !slices.Contains(b.Members, symbol):
		return api.MemberLeaving
	case b.Totals[symbol].Positions > 0:
		return api.MemberOpen
	case b.Follow == nil && b.Usage.Full():
		return api.MemberWaiting
	default:
		return api.MemberReady
	}
}

// IssueKind is the kind of a basket's issues.
const IssueKind = "basket"

// A choice is an issue when it is this late. One after a start is more urgent: the user waits for it.
const (
	lateChoice      = 24 * time.Hour
	lateFirstChoice = 10 * time.Minute
)

// Issues returns the problems of a basket, for the status and for alerts. Waiting for a place is none.
func Issues(b *replicated.BasketState, now exchange.Micros) (issues []api.Issue) {
	add := func(symbol string, since exchange.Micros, format string, args ...any) {
		issues = append(issues, api.Issue{Severity: api.Warning, Kind: IssueKind, Symbol: symbol, Since: since, Text: fmt.Sprintf(format, args...)})
	}
	switch late := now.Time().Sub(b.Due().Time()); {
	case !b.On(), b.Follow != nil:
	case late >= lateChoice, b.Chosen == 0 && late >= lateFirstChoice:
		add("", b.Due(), "The members of basket %s cannot be chosen, so they stay as they are: the leader's log says why.", b.Name())
	case b.Chosen != 0 && len(b.Members) == 0:
		add("", 0, "Basket %s has no members: 'hedgehog basket' says why.", b.Name())
	}
	for _, symbol := range b.Delisted {
		if t := b.Totals[symbol]; t.Positions > 0 {
			add(symbol, 0, "%s was delisted, and basket %s cannot sell it: %s %s of the budget stay in use. Ask the exchange what becomes of the coins.",
				symbol, b.Name(), t.Used.Round(2), b.Quote)
		}
	}
	for _, symbol := range leftUnsold(b, now) {
		add(symbol, 0, "%s has weight 0 in portfolio %s, but is not sold because it is stopped: close its position, or use 'hedgehog basket start %[2]s'.", symbol, b.Name())
	}
	return issues
}

// exitTime is how long an exit may take to sell. It sets the weight to 0 first, and also works in a stopped symbol.
const exitTime = 5 * exchange.Second

// leftUnsold returns the stopped symbols that hold coins although their weight is 0.
func leftUnsold(b *replicated.BasketState, now exchange.Micros) (symbols []string) {
	if b.Follow == nil {
		return nil
	}
	for _, symbol := range slices.Sorted(maps.Keys(b.Follow.Members)) {
		m := b.Follow.Members[symbol]
		stopped := m.Status == strategy.Off && !slices.Contains(b.Delisted, symbol)
		exiting := m.Exited > 0 && now-m.Received < exitTime
		if stopped && !exiting && m.Weight.IsZero() && b.Totals[symbol].Positions > 0 {
			symbols = append(symbols, symbol)
		}
	}
	return symbols
}
