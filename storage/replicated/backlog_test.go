package replicated_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// shareTransactions runs the commits of db until stop is called. It needs virtual time.
func shareTransactions(t *testing.T, db *storage.DB) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	ran := make(chan error)
	go func() { ran <- db.File.RunCommits(ctx) }()
	synctest.Wait()
	return func() {
		cancel()
		if err := <-ran; err != nil {
			t.Error(err)
		}
	}
}

// changingLog returns steps, between which other commands change what steps read.
func changingLog() (log []replicated.Command) {
	var revision int64
	buy := func(n int, node string, epoch int64) {
		for range n {
			s := buying(revision+1, revision)
			s.Node, s.Epoch = node, epoch
			s.Totals.Positions = int(revision + 1)
			log, revision = append(log, replicated.Command{ProposalID: fmt.Sprint(len(log)), Step: &s}), revision+1
		}
	}
	log = append(log, storagetest.Assign("n1", 1, 1, ""))
	buy(3, "n1", 1)
	log = append(log, log[1], replicated.Command{Halt: &replicated.Halt{Level: strategy.HaltBuying, By: "test", Time: 1}})
	buy(2, "n1", 1)
	log = append(log, storagetest.Assign("n2", 1, 2, ""))
	buy(1, "n1", 1) // too late
	revision--
	buy(70, "n2", 2)
	return log
}

func TestStateDoesNotDependOnHowEntriesShareTransactions(t *testing.T) {
	var entries []replicated.Entry
	alone := storagetest.New(t)
	for i, c := range changingLog() {
		storagetest.Apply(t, alone, c)
		entries = append(entries, storagetest.Entry(t, uint64(i+1), c))
	}
	if s, _ := mustBook(t, alone); s.Revision != 75 {
		t.Fatalf("the book is at revision %d, want 75", s.Revision)
	}
	want := storagetest.Hash(t, alone)

	together := storagetest.New(t)
	if _, err := together.Replicated.ApplyEntries(t.Context(), entries); err != nil || storagetest.Hash(t, together) != want {
		t.Errorf("one transaction gives another state: %v", err)
	}
	synctest.Test(t, func(t *testing.T) {
		db := storagetest.New(t)
		defer shareTransactions(t, db)()
		postponed := 0
		for i := range entries {
			results, err := db.Replicated.ApplyUnattended(t.Context(), entries[i:i+1])
			if err != nil {
				t.Fatal(err)
			}
			if results[0].Index == 0 {
				postponed++
			}
			if i == 20 { // another write rolls the transaction back
				_, _ = sqlite.Defer(t.Context(), db.File, func(context.Context, sqlite.Tx) (int, error) { return 0, errors.New("failed") }, nil)
			}
		}
		if index, _, err := db.Replicated.Applied(t.Context()); err != nil || index != uint64(len(entries)) {
			t.Errorf("a query sees %d of %d entries: %v", index, len(entries), err)
		}
		if storagetest.Hash(t, db) != want {
			t.Error("a backlog gives another state")
		}
		if postponed < 70 || postponed >= 77 {
			t.Errorf("%d of 77 steps were deferred, want all but those that found the backlog full", postponed)
		}
	})
}

func TestStepsOfBasketsAreNotDeferred(t *testing.T) {
	l := newBasketLog(t, "A", "B")
	l.wantBuy("B", "")
	index, _, _ := l.Replicated.Applied(t.Context())
	s := buying(1, 0)
	s.Time, s.PriceTime, s.Totals.Used = l.now, l.now, dec("15")
	results, err := l.Replicated.ApplyUnattended(t.Context(), []replicated.Entry{storagetest.Entry(t, index+1, replicated.Command{ProposalID: "p", Step: &s})})
	if err != nil || !slices.Contains(results[0].Scope.Symbols, "A") {
		t.Errorf("results %+v, %v; want the scope of the basket that has become full", results, err)
	}
}

// A follower that owned the symbol kept the book running, and bought again when the price had recovered.
func TestStepThatEndsItsBookIsNotDeferred(t *testing.T) {
	db := owned(t)
	storagetest.Apply(t, db, replicated.Command{Seed: []string{"A"}})
	storagetest.Apply(t, db, trading("A", `{"stop_price":"1"}`))
	index, _, _ := db.Replicated.Applied(t.Context())
	s := step(1, 0)
	s.End = strategy.EndedAtStop
	entry := storagetest.Entry(t, index+1, replicated.Command{ProposalID: "p", Step: &s})
	results, err := db.Replicated.ApplyUnattended(t.Context(), []replicated.Entry{entry})
	if err != nil || !slices.Contains(results[0].Scope.Symbols, "A") {
		t.Errorf("results %+v, %v; want the scope of the book's symbol", results, err)
	}
}

func TestIsStep(t *testing.T) {
	encoded := func(c replicated.Command) []byte { return storagetest.Entry(t, 1, c).Data }
	plain := replicated.Command{ProposalID: "n1/2/3", Step: new(step(1, 0))}
	for data, want := range map[string]bool{
		string(encoded(plain)):                                                        true,
		string(encoded(storagetest.Assign("n1", 1, 1, ""))):                           false,
		string(encoded(replicated.Command{ProposalID: "p", Steps: plain.AllSteps()})): true,
		`{"v":9999,"proposal":"p","step":{}}`:                                         false,
		`{"v":1,"proposal":"\",\"step\":","halt":{}}`:                                 false,
		`{"v":1,"proposal":"a\"b","step":{}}`:                                         true,
		`{"v":1,"proposal":{"step":1}}`:                                               false,
		`{"v":1,"proposal":"p","ste`:                                                  false,
		"":                                                                            false,
	} {
		if got := replicated.IsStep([]byte(data)); got != want {
			t.Errorf("%s: got %t", data, got)
		}
	}
}

func TestIdempotentCommandsChangeNothingTheSecondTime(t *testing.T) {
	db := owned(t)
	held := buying(1, 0)
	held.Totals.Held = dec("10")
	mustStep(t, db, held)
	amounts := map[string]decimal.Decimal{"A": dec("2"), "USDT": dec("5")}
	for i, tt := range []struct {
		replicated.Command
		idempotent bool
	}{
		{replicated.Command{Marks: &replicated.MarksChange{Node: "n1", Time: held.Time, Prices: amounts}}, true},
		{replicated.Command{Marks: &replicated.MarksChange{Node: "n1", Time: held.Time, Balances: amounts}}, false},
		{replicated.Command{Watermarks: &replicated.WatermarksChange{Node: "n1", Epochs: map[string]int64{"A": 1}, Watermarks: map[string]int64{"A": 7}}}, true},
		{replicated.Command{Commission: &replicated.Commission{Commission: exchange.Commission{Symbol: "A"}, ReadTime: 1}}, true},
	} {
		var rows [2]string
		for n := range rows {
			if r := storagetest.Apply(t, db, tt.Command); r.Err != nil {
				t.Fatal(r.Err)
			}
			_, rows[n], _ = strings.Cut(storagetest.Hash(t, db), ":")
		}
		if same := rows[0] == rows[1]; same != tt.idempotent || tt.Idempotent() != tt.idempotent {
			t.Errorf("command %d: same rows %t, Idempotent %t; want %t", i, same, tt.Idempotent(), tt.idempotent)
		}
	}
}
