//go:build linux

package e2e_test

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// setLimits sets risk limits that are low enough for five strategies to reach them all the time.
func (s *soak) setLimits() {
	s.t.Helper()
	count := int64(len(s.c.symbols))
	limits := strategy.DefaultLimits()
	limits.Positions, limits.OrdersPerMinute = int(9*count), int(200*count)
	limits.Assets = make(map[string]strategy.AssetLimits)
	for _, asset := range []string{"USDT", "BTC", "ETH"} {
		limits.Assets[asset] = strategy.AssetLimits{Budget: decimal.NewFromInt(1800 * count), SymbolBudget: decimal.NewFromInt(2200)}
	}
	if _, err := s.c.any().client.SetLimits(s.t.Context(), limits); err != nil {
		s.t.Fatal(err)
	}
	s.c.verifier.RecordLimits(limits)
}

// refusals returns the number of orders refused by a risk limit, by the kind of the limit.
func (s *soak) refusals() map[string]int {
	s.t.Helper()
	count := make(map[string]int)
	for _, name := range s.names {
		log, err := os.ReadFile(filepath.Join(s.c.dir, name+".log"))
		if err != nil {
			s.t.Fatal(err)
		}
		for text := range bytes.Lines(log) {
			var line struct{ Msg, Reason string }
			if json.Unmarshal(text, &line) == nil && line.Msg == "order refused by a limit" {
				kind, _, _ := strings.Cut(line.Reason, ":")
				count[kind]++
			}
		}
	}
	return count
}

// settledWithin is the maximum time until all positions are sold. An order with an unknown outcome alone can
// take a minute.
const settledWithin = 3 * time.Minute

// reconcile sells all positions and checks that the books match the account exactly: the balances that do not
// belong to any book must be the initial balances.
func (s *soak) reconcile() {
	t := s.t
	t.Helper()
	if _, err := s.c.any().client.Halt(t.Context(), api.Halt{Level: strategy.HaltSell, Reason: "end of the test"}); err != nil {
		t.Fatal(err)
	}
	compare := func() []api.Difference {
		ctx, cancel := context.WithTimeout(t.Context(), settledWithin)
		defer cancel()
		for {
			found, err := s.c.any().client.Reconcile(ctx) // it waits for a moment without a fill
			// A sale waits for up to a minute for an order whose outcome a fault has left unknown.
			waiting := slices.ContainsFunc(found, func(d api.Difference) bool {
				return strings.Contains(d.Text, "should have been sold") || strings.Contains(d.Text, "has no answer")
			})
			if err == nil && !waiting {
				return found
			}
			if ctx.Err() != nil {
				t.Fatalf("the books were not sold and compared with the account within %s: %v, %v", settledWithin, found, err)
			}
		}
	}
	for _, d := range append(compare(), compare()...) {
		accepted := func(e sim.JournalEntry) bool { return e.Event == sim.JournalOrder && e.ClientOrderID == d.Order }
		if strings.Contains(d.Text, "is not at the exchange, and was given up") && !slices.ContainsFunc(s.c.entries(), accepted) {
			continue // the journal confirms it
		}
		t.Errorf("difference between the books and the account: %s", d.Text)
	}
	db := openDatabase(t, s.c.members[s.c.leader()].database())
	var last replicated.Reconciliation
	for _, text := range query(t, db, "SELECT document FROM documents WHERE name = 'reconciled'", func(row *sql.Rows, text *string) error { return row.Scan(text) }) {
		if err := json.Unmarshal([]byte(text), &last); err != nil {
			t.Fatal(err)
		}
	}
	if len(last.Outside) < 2 || last.Time < exchange.MicrosOf(s.began) {
		t.Errorf("the books were compared with the account at %s for the assets %v", last.Time.Time(), last.Outside)
	}
	for _, asset := range slices.Sorted(maps.Keys(last.Outside)) {
		if want := s.c.verifier.initial[asset]; !last.Outside[asset].Equal(want) {
			t.Errorf("beside the books, the account has %s %s, and it began with %s", last.Outside[asset], asset, want)
		}
	}
}
