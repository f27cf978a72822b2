package baskets

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/node/api"
	"hedgehog/strategy"
	"hedgehog/strategy/follow"
)

// The kinds of the issues of signals.
const (
	RefusedKind = "signal refused"
	ExpiredKind = "signal expired"
	WaitingKind = "signal waits"
	ExitKind    = "basket exit"
)

const (
	// RecentSignals is the number of a basket's latest signals that SignalIssues needs.
	RecentSignals = 100
	// reportFor is how long a signal that has ended is an issue. It is longer than the pause between two alerts.
	reportFor = exchange.Hour
	// lateSignal is how long a signal may be open before that is an issue.
	lateSignal = 2 * exchange.Minute
	// maxPerKind is the number of a basket's latest issues of a kind that are listed.
	maxPerKind = 5
)

// SignalIssues returns the issues of a basket with weights, given its latest signals, newest first. why returns the problem
// that keeps a symbol from being traded, or "".
func SignalIssues(name string, s *follow.State, latest []follow.Record, now exchange.Micros, why func(symbol string) string) (issues []api.Issue) {
	counts := make(map[string]int)
	add := func(severity api.Severity, kind string, since exchange.Micros, format string, args ...any) {
		if counts[kind]++; counts[kind] <= maxPerKind {
			issues = append(issues, api.Issue{Severity: severity, Kind: kind, Since: since, Text: strings.TrimSpace(fmt.Sprintf(format, args...))})
		}
	}
	for i := range latest {
		r := &latest[i]
		switch exit := strategy.ExitReason(r.Source); {
		case r.Fate == follow.Refused && now-r.Received < reportFor:
			add(api.Warning, RefusedKind, r.Received, "Portfolio %s has refused signal %d: %s.", name, r.Number, r.Reason)
		// A restore ends signals of any age. The basket lacks their weights until the next one.
		case r.Fate == follow.Expired && (now-r.Received < reportFor+s.BuyTimeout.Micros() || i == 0 && !s.Stopped):
			add(api.Warning, ExpiredKind, 0, "Signal %d for portfolio %s has expired: %s. Send a new one if you still want it.", r.Number, name, r.Reason)
		case r.Own() && slices.Contains(strategy.AutomaticExits, exit) && now-r.Received < reportFor:
			add(api.Notice, ExitKind, r.Received, "Portfolio %s has closed %s (%s). It reopens it only after a new signal or new weights.",
				name, strings.Join(slices.Sorted(maps.Keys(r.Weights)), ", "), strings.ReplaceAll(r.Source, "_", " "))
		}
	}
	for _, w := range s.Open {
		if now-w.Record.Received < lateSignal {
			continue
		}
		var symbols []string
		problem := ""
		for _, symbol := range slices.Sorted(maps.Keys(s.Members)) {
			if m := s.Members[symbol]; m.Signal == w.Record.Number || m.For == w.Record.Number {
				if symbols = append(symbols, symbol); problem == "" {
					problem = why(symbol)
				}
			}
		}
		add(api.Warning, WaitingKind, w.Record.Received, "Signal %d for portfolio %s still waits for %s. %s", w.Record.Number, name, strings.Join(symbols, ", "), problem)
	}
	return issues
}
