package problems

import (
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/strategy"
	"hedgehog/strategy/follow"
)

func TestSignalIssues(t *testing.T) {
	const now = 1000 * exchange.Hour
	record := func(id, source string, fate follow.Fate, age exchange.Micros) follow.Record {
		return follow.Record{Number: 7, Fate: fate, Reason: "a reason", Received: now - age,
			Signal: follow.Signal{ID: id, Source: source, Weights: map[string]decimal.Decimal{"BTCUSDT": {}}}}
	}
	done, refused := record("a", "secret", follow.Done, 0), record("b", "secret", follow.Refused, exchange.Minute)
	const isRefused = "signal refused: Portfolio model has refused signal 7: a reason."
	for _, tt := range []struct {
		name   string
		latest []follow.Record
		want   string
	}{
		{"refused, though a later one is done", []follow.Record{done, refused}, isRefused},
		{"refused long ago", []follow.Record{record("b", "secret", follow.Refused, exchange.Hour)}, ""},
		{"many refused", slices.Repeat([]follow.Record{refused}, 9), strings.Repeat(isRefused, 5)},
		{"expired after a long wait", []follow.Record{done, record("c", "secret", follow.Expired, 150*exchange.Minute)}, "signal expired: Signal 7 for portfolio model has expired: a reason. Send a new one if you still want it."},
		{"expired by a restore", []follow.Record{record("c", "secret", follow.Expired, exchange.Day)}, "signal expired: Signal 7 for portfolio model has expired: a reason. Send a new one if you still want it."},
		{"expired long before another", []follow.Record{done, record("c", "secret", follow.Expired, exchange.Day)}, ""},
		{"late part", []follow.Record{{Number: 7, Fate: follow.Outdated, Received: now, Reason: follow.NotApplied}}, "signal expired: Signal 7 for portfolio model came too late: its part, stop or target was not applied. Check the position before you send a new one."},
		{"stop-loss", []follow.Record{record("#7", "stop_loss", follow.Done, 0)}, "basket exit: Portfolio model has closed BTCUSDT (stop loss). It reopens it only after a new signal or new weights."},
		{"closed at the exchange", []follow.Record{record("#7", "exchange", follow.Done, 0)}, "basket exit: Portfolio model no longer holds BTCUSDT, which was closed at the exchange. It reopens it only after a new signal or new weights."},
		{"stop-loss that has not sold yet", []follow.Record{record("#7", "stop_loss", follow.Accepted, 0)}, ""},
		{"closed by hand", []follow.Record{record("#7", "manual", follow.Done, 0)}, ""},
		{"just accepted", []follow.Record{record("d", "secret", follow.Accepted, exchange.Minute)}, ""},
		{"waiting", []follow.Record{record("d", "secret", follow.Accepted, 2*exchange.Minute)}, "signal waits: Signal 7 for portfolio model still waits for BTCUSDT. No money for BTCUSDT."},
	} {
		s := &follow.State{Rule: follow.Rule{BuyTimeout: 120 * strategy.Minute}, Members: map[string]*follow.Member{"BTCUSDT": {Signal: 7}, "ETHUSDT": {}}}
		totals := make(map[string]strategy.Totals)
		if r := &tt.latest[0]; r.Fate == follow.Accepted {
			totals["BTCUSDT"] = strategy.Totals{Positions: 1}
			s.Open = []follow.Work{{Record: r}}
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
