package trading

import (
	"slices"

	"hedgehog/exchange"
	"hedgehog/strategy"
	"hedgehog/strategy/audit"
)

// Evidence connects the check with the traders of a node. It implements check.Traders.
type Evidence struct {
	Books   *Books
	Markets Markets
}

// Watches returns what this node knows of the symbols that it trades.
func (e Evidence) Watches() map[string]audit.Watch {
	watches := make(map[string]audit.Watch)
	generation, _ := e.Books.Settings.generation()
	for _, symbol := range e.Markets.Traded() {
		w := audit.Watch{Answered: make(map[string]exchange.Micros), Unverified: e.Books.view(symbol).verifiedIn.Load() != generation}
		w.Halted, _ = e.Books.node.Symbols.Halted(symbol)
		q := e.Markets.Quote(symbol)
		w.Trade = audit.Price{Value: q.Price, Time: q.Traded}
		for _, t := range e.Books.view(symbol).running() {
			w.Answered[t.Status().Book] = t.Answered()
		}
		watches[symbol] = w
	}
	return watches
}

// Observe takes the watches of another node. The symbols that it trades need no verification when this node takes them over.
func (e Evidence) Observe(watches map[string]audit.Watch) {
	generation, _ := e.Books.Settings.generation()
	assignments := e.Books.node.Member.State().Assignments
	for symbol, w := range watches {
		if _, known := assignments[symbol]; known && len(w.Answered) > 0 && !w.Unverified {
			e.Books.view(symbol).markVerified(generation)
		}
	}
}

// Mark implements check.Traders.
func (e Evidence) Mark(asked exchange.Micros, positions []exchange.Position) {
	for _, p := range positions {
		for _, t := range e.Books.view(p.Symbol).running() {
			t.post(func() {
				if !t.holdBack() {
					t.book.Mark(t.options.Now(), asked, p)
				}
			})
		}
	}
}

// Prompt asks all traders to answer, and passes them their prices and what is new in a report since the one before. Those
// whose orders differ compare them with the exchange, so nobody has to know that a stream is down. A trader that has done so since
// the report's reading does not repeat it: after a crash, that would double the reads of all books.
func (e Evidence) Prompt(report, before *audit.Report) {
	if report != before {
		e.Mark(report.Time, report.Positions)
	}
	for _, symbol := range e.Markets.Traded() {
		for _, t := range e.Books.view(symbol).running() {
			book := t.Status().Book
			isNews := report != before && report.Time >= exchange.Micros(t.compared.Load())
			if isNews && report.Has(audit.Orders, symbol, book) {
				t.Reconcile()
			}
			if isNews && exchange.IsPerpetual(symbol) && (report.Has(audit.Exits, symbol, book) || report.Has(audit.Positions, symbol, book)) {
				t.wantBills()
			}
			if before.Has(audit.Coins, symbol, book) && !report.Has(audit.Coins, symbol, book) {
				t.CoinsFreed()
			}
			isComplete := func(r *audit.Report) bool {
				return !r.Has(audit.Coins, symbol, book) && !r.Has(audit.Orders, symbol, book)
			}
			// A report allows for sales whose outcome the book does not know, so it then misses coins that the user has sold.
			unanswered := slices.ContainsFunc(t.Status().Positions, func(p *strategy.Position) bool { return p.UnknownUntil() != 0 })
			if unanswered || t.coins.unsure.Load() == 0 {
				t.coins.unsure.Store(int64(report.Time))
			}
			sure := report.Time > before.Time && int64(before.Time) > t.coins.unsure.Load()
			if sure && isComplete(before) && isComplete(report) {
				t.coins.complete.Store(int64(before.Time))
			}
			t.bills.doubted.Store(report.LacksBills(symbol))
			t.coins.lacking.Store(report.LacksCoins(symbol, book))
			t.Prompt(e.Markets.Quote(symbol))
		}
	}
}
