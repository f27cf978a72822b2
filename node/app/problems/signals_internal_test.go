package problems

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/portfolio"
)

func TestSignalIssues(t *testing.T) {
	const now = 1000 * exchange.Hour
	record := func(id, source string, fate portfolio.Fate, age exchange.Micros) portfolio.Record {
		return portfolio.Record{Number: 7, Fate: fate, Reason: "a reason", Received: now - age,
			Signal: portfolio.Signal{ID: id, Source: source, Weights: map[string]decimal.Decimal{"BTCUSDT": {}}}}
	}
	done, refused := record("a", "secret", portfolio.Done, 0), record("b", "secret", portfolio.Refused, exchange.Minute)
	const isRefused = "signal refused: Portfolio model has refused signal 7: a reason."
	for _, tt := range []struct {
		name   string
		latest []portfolio.Record
		want   string
	}{
		{"refused, though a later one is done", []portfolio.Record{done, refused}, isRefused},
		{"refused long ago", []portfolio.Record{record("b", "secret", portfolio.Refused, exchange.Hour)}, ""},
		{"many refused", slices.Repeat([]portfolio.Record{refused}, 9), strings.Repeat(isRefused, 5)},
		{"expired after a long wait", []portfolio.Record{done, record("c", "secret", portfolio.Expired, 150*exchange.Minute)}, "signal expired: Signal 7 for portfolio model has expired: a reason. Send a new one if you still want it."},
		{"expired by a restore", []portfolio.Record{record("c", "secret", portfolio.Expired, exchange.Day)}, "signal expired: Signal 7 for portfolio model has expired: a reason. Send a new one if you still want it."},
		{"expired long before another", []portfolio.Record{done, record("c", "secret", portfolio.Expired, exchange.Day)}, ""},
		{"late part", []portfolio.Record{{Number: 7, Fate: portfolio.Outdated, Received: now, Reason: portfolio.NotApplied}}, "signal expired: Signal 7 for portfolio model came too late: its part, stop or target was not applied. Check the position before you send a new one."},
		{"stop-loss", []portfolio.Record{record("#7", "stop_loss", portfolio.Done, 0)}, "basket exit: Portfolio model has closed BTCUSDT (stop loss). It reopens it only after a new signal or new weights."},
		{"closed at the exchange", []portfolio.Record{record("#7", "exchange", portfolio.Done, 0)}, "basket exit: Portfolio model no longer holds BTCUSDT, which was closed at the exchange. It reopens it only after a new signal or new weights."},
		{"stop-loss that has not sold yet", []portfolio.Record{record("#7", "stop_loss", portfolio.Accepted, 0)}, ""},
		{"closed by hand", []portfolio.Record{record("#7", "manual", portfolio.Done, 0)}, ""},
		{"just accepted", []portfolio.Record{record("d", "secret", portfolio.Accepted, exchange.Minute)}, ""},
		{"waiting", []portfolio.Record{record("d", "secret", portfolio.Accepted, 2*exchange.Minute)}, "signal waits: Signal 7 for portfolio model still waits for BTCUSDT. No money for BTCUSDT."},
	} {
		s := &portfolio.State{Rule: portfolio.Rule{BuyTimeout: 120 * strategy.Minute}, Members: map[string]*portfolio.Member{
			"BTCUSDT": {Status: strategy.On, Assignment: portfolio.Assignment{Signal: 7}}, "ETHUSDT": {},
		}}
		totals := make(map[string]strategy.Totals)
		if r := &tt.latest[0]; r.Fate == portfolio.Accepted {
			totals["BTCUSDT"] = strategy.Totals{Positions: 1}
			s.Open = []portfolio.Work{{Record: r}}
		}
		var got strings.Builder
		for _, i := range signalIssues("model", s, tt.latest, totals, now, func(symbol string) string { return "No money for " + symbol + "." }) {
			got.WriteString(i.Kind + ": " + i.Text)
		}
		if got.String() != tt.want {
			t.Errorf("%s: %q, want %q", tt.name, got.String(), tt.want)
		}
	}
}
