package baskets

import (
	"cmp"
	"fmt"

	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/dca"
	"hedgehog/strategy/gate"
)

// describeGate adds what only a basket has that waits for signals.
func describeGate(d *api.Basket, b *replicated.BasketState) {
	d.OnSignal, d.HasSecret = true, b.SecretHash != ""
	d.MaxDelay = new(b.Gate.MaxDelay)
	for i := range d.Members {
		m := &d.Members[i]
		switch signals := cmp.Or(b.Gate.Members[m.Symbol], new(gate.Member)); {
		case signals.Exit != nil:
			m.Signal = api.HasExit
		case signals.Entry != nil:
			m.Signal = api.HasEntry
		case m.Positions > 0, signals.Lasts:
			m.Signal = api.InDeal
		case m.State == api.MemberReady, m.State == api.MemberWaiting:
			m.Signal = api.AwaitsSignal
		}
	}
}

// awaitedSignals completes "waits for" for a running basket that waits for signals. d describes it.
func awaitedSignals(b *replicated.BasketState, d *api.Basket) (waiting []string) {
	taken := 0
	for _, m := range d.Members {
		if r := b.Gate.Waiting(m.Symbol); r != nil {
			waiting = append(waiting, "the orders of "+gate.Name(r))
		}
		if m.Signal != "" && m.Signal != api.AwaitsSignal {
			taken++
		}
	}
	if taken >= d.Hold {
		return append(waiting, fmt.Sprintf("a deal to end: it has all that --hold %d allows, and ignores further entries", d.Hold))
	}
	return append(waiting, fmt.Sprintf("an entry signal: %d of %d positions are free", d.Hold-taken, d.Hold))
}

// awaitedByMembers is MemberWaiting for a basket that waits for signals.
func awaitedByMembers(b *replicated.BasketState) map[string]string {
	direction := api.Long
	if gate.NewBasket(b.Settings.Strategy, b.Hold).Short {
		direction = api.Short
	}
	waiting := make(map[string]string)
	for _, m := range Describe(b, nil, nil).Members {
		switch r := b.Gate.Waiting(m.Symbol); m.Signal {
		case api.AwaitsSignal:
			waiting[m.Symbol] = fmt.Sprintf("an entry signal, such as 'hedgehog signal %s %s %s'", b.Name(), m.Symbol, direction)
		case api.HasEntry:
			waiting[m.Symbol] = "the first fill for " + gate.Name(r)
		case api.InDeal:
			waiting[m.Symbol] = "the end of its deal, or an exit signal"
		case api.HasExit:
			waiting[m.Symbol] = "the end of its deal, which " + gate.Name(r) + " is closing"
		}
	}
	return waiting
}

// NoteSignal removes the decision of a symbol that needs nothing but a signal. It would say that a deal begins at any time.
func NoteSignal(all []replicated.BasketState, w *api.BookWhy) {
	for i := range all {
		book := all[i].Books[w.Symbol]
		waits := book.Book == w.Book && book.Signal == strategy.SignalWait && all[i].Totals[w.Symbol].Positions == 0
		if waits && dca.StartsAtOnce(&book) {
			w.Decision = nil
		}
	}
}
