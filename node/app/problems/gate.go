package problems

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy/gate"
	"hedgehog/strategy/portfolio"
)

// gateIssues returns the issues of a basket that waits for signals.
func (b *Basket) gateIssues(now exchange.Micros) (issues []api.Issue) {
	counts := make(map[string]int)
	add := func(kind string, r *portfolio.Record, since exchange.Micros, format string, args ...any) {
		counts[kind]++
		if counts[kind] <= maxPerKind {
			issues = append(issues, api.Issue{Severity: api.Warning, Kind: kind, Subject: fmt.Sprintf("%s signal %d", b.Name(), r.Number),
				Since: since, Text: fmt.Sprintf(format, args...)})
		}
	}
	for i := range b.Signals {
		r := &b.Signals[i]
		age := now - r.Received
		switch {
		case r.Fate == portfolio.Refused && age < reportFor:
			add(api.IssueSignalRefused, r, r.Received, "Basket %s has refused %s: %s.%s", b.Name(), gate.Name(r), r.Reason, b.keptDeals(r))
		case r.Fate == portfolio.Expired && age < reportFor+b.Gate.MaxDelay.Micros():
			add(api.IssueSignalExpired, r, 0, "In basket %s, %s has expired: %s. Send a new one if you still want it.",
				b.Name(), gate.Name(r), r.Reason)
		}
	}
	for _, symbol := range slices.Sorted(maps.Keys(b.Gate.Members)) {
		if r := b.Gate.Members[symbol].Exit; r != nil && now-r.Received >= lateSignal {
			add(api.IssueSignalWaits, r, r.Received, "In basket %s, %s has not closed the deal yet: see 'hedgehog why %s'.",
				b.Name(), gate.Name(r), symbol)
		}
	}
	return issues
}

// keptDeals returns a sentence on the deals that a refused signal may have been meant to close, or "".
func (b *Basket) keptDeals(r *portfolio.Record) string {
	if r.Action == gate.NewBasket(b.Settings.Strategy, b.Hold).Entry() {
		return ""
	}
	symbols := r.Symbols()
	if len(symbols) == 0 { // the message was unreadable
		symbols = slices.Sorted(maps.Keys(b.Totals))
	}
	symbols = slices.DeleteFunc(symbols, func(symbol string) bool { return b.Totals[symbol].Positions == 0 })
	if len(symbols) == 0 {
		return ""
	}
	return " If it was an exit, note that the deal in " + strings.Join(symbols, ", ") + " is still open."
}
