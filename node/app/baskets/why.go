package baskets

import (
	"fmt"
	"slices"

	"hedgehog/exchange/human"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// Why explains a basket or a portfolio as a whole.
func Why(b *replicated.BasketState) *api.BasketWhy {
	d := Describe(b, nil, nil)
	w := &api.BasketWhy{Name: d.Name, Status: d.Status}
	add := func(format string, args ...any) { w.Waiting = append(w.Waiting, fmt.Sprintf(format, args...)) }
	budget := d.WholeBudget()
	if budget.Differs() {
		w.Budget = budget.String()
	}
	if b.On() {
		w.NextDecisionUS = max(d.NextChoiceUS, d.NextRebalanceUS)
	}
	switch {
	case !b.On():
		add("a start: 'hedgehog basket start %s'", d.Name)
	case b.Follow != nil && len(b.Follow.Open) > 0:
		for _, work := range b.Follow.Open {
			add("the orders of signal %d", work.Record.Number)
		}
	case b.Follow != nil:
		add("%s", triggers(b))
	case b.Given() && len(b.Members) == 0:
		add("symbols to trade: 'hedgehog basket start %s' with --symbols", d.Name)
	case d.Choosing || len(b.Members) == 0:
		add("the selection of its members")
	case b.Gate != nil:
		w.Waiting = awaitedSignals(b, &d)
	case d.Full:
		add("a position to close: %d of %d positions and %s of %s %s are in use", d.Open, d.Hold,
			human.Money(d.Used), human.Money(budget.Spendable()), d.Quote)
	case budget.Reduced() && d.Open > 0:
		add("its symbols to buy: %d of %d positions are free, and the open ones leave each %s %s", d.Hold-d.Open, d.Hold,
			human.Money(d.Book.Budget), d.Quote)
	default:
		add("its symbols to buy: %d of %d positions are free", d.Hold-d.Open, d.Hold)
	}
	return w
}

// MemberWaiting completes "waits for" for each symbol of a running portfolio, or of a basket that waits for signals. It returns nil for
// other baskets.
func MemberWaiting(b *replicated.BasketState) map[string]string {
	if b.Gate != nil {
		return awaitedByMembers(b)
	}
	if b.Follow == nil || !b.On() {
		return nil
	}
	waiting := make(map[string]string)
	for _, m := range Describe(b, nil, nil).Members {
		text := triggers(b)
		if own := b.Follow.Members[m.Symbol]; own != nil && own.Waiting(m.Symbol) != "" {
			text = own.Waiting(m.Symbol)
		}
		waiting[m.Symbol] = fmt.Sprintf("%s; share %s, target weight %s", text, human.Percent(*m.Share), m.FormatWeight())
	}
	return waiting
}

// Dropped returns a blocker if the explanation is that of a symbol that has left a running basket, and otherwise none.
func Dropped(all []replicated.BasketState, w *api.BookWhy) []strategy.Blocker {
	for i := range all {
		b := &all[i]
		if _, has := b.Books[w.Symbol]; has && b.Name() == w.Book && b.On() && state(b, w.Symbol) == api.MemberLeaving {
			return []strategy.Blocker{{Kind: strategy.BlockedDropped, Text: fmt.Sprintf("%s has left %s, which is still on", w.Symbol, w.Book)}}
		}
	}
	return nil
}

// NoteTurn rewords the blocker of a symbol without a slot if the symbols of its basket take turns. Its trader does not know whether the
// basket is full.
func NoteTurn(all []replicated.BasketState, w *api.BookWhy) {
	blocker := slices.IndexFunc(w.Blockers, func(b strategy.Blocker) bool { return b.Kind == strategy.BlockedSlot })
	at := slices.IndexFunc(all, func(b replicated.BasketState) bool { return b.Name() == w.Book })
	if blocker < 0 || at < 0 || !all[at].TakesTurns() {
		return
	}
	if text := &w.Blockers[blocker].Text; Describe(&all[at], nil, nil).Full {
		*text += "; the pairs take turns"
	} else {
		*text = "it waits for its turn: a free position goes to the pair that has waited longest"
	}
}

// triggers lists the events that make a portfolio trade.
func triggers(b *replicated.BasketState) string {
	text := "a signal"
	if b.Follow.Drift.Sign() > 0 {
		text += " or a drift of " + human.Percent(b.Follow.Drift)
	}
	if b.Follow.Every != "" {
		text += " or the next " + b.Follow.Every
	}
	return text
}
