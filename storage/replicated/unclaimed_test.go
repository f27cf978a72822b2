package replicated_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// found returns the result of a search in generation 2, with a quantity of each symbol.
func found(final exchange.Micros, quantity string, symbols ...string) *replicated.UnclaimedChange {
	c := &replicated.UnclaimedChange{Unclaimed: replicated.Unclaimed{Generation: 2, Final: final}}
	for _, symbol := range symbols {
		c.Coins = append(c.Coins, replicated.UnclaimedCoins{Symbol: symbol, Quantity: dec(quantity)})
	}
	return c
}

func restored(t *testing.T, db *storage.DB) *storage.DB {
	t.Helper()
	if err := db.Replicated.StartGeneration(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	return db
}

func TestClaimedCoinsDoNotComeBack(t *testing.T) {
	db := restored(t, storagetest.New(t))
	claim := found(0, "0")
	claim.Ended = []string{"B"}
	for _, tt := range []struct {
		change *replicated.UnclaimedChange
		want   string
	}{
		{found(0, "1", "A", "B"), "A 1,B 1,"},
		{found(5, "2", "B", "C"), "B 2,C 2,"},
		{claim, "C 2,"},
		{found(5, "3", "B", "C"), "C 3,"}, // of a node that has not seen the claim
	} {
		storagetest.Apply(t, db, replicated.Command{Unclaimed: tt.change})
		copied := storagetest.New(t)
		if err := copied.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, db))); err != nil {
			t.Fatal(err)
		}
		u, err := copied.Replicated.Unclaimed(t.Context())
		got := ""
		for _, c := range u.Coins {
			got += fmt.Sprintf("%s %s,", c.Symbol, c.Quantity)
		}
		if err != nil || got != tt.want {
			t.Errorf("after %+v a snapshot has %q, %v; want %q", tt.change, got, err, tt.want)
		}
	}
}

func TestOutdatedSearchIsRefused(t *testing.T) {
	db := owned(t)
	mustStep(t, db, step(1, 0))
	book, _ := mustBook(t, restored(t, db))
	late, changed := found(5, "1", "A"), found(5, "1", "A")
	late.Generation = 3
	changed.Books = []replicated.BookRevision{{Symbol: book.Symbol, Book: book.Book, Revision: book.Revision - 1}}
	for _, c := range []*replicated.UnclaimedChange{late, changed} {
		if r := storagetest.Apply(t, db, replicated.Command{Unclaimed: c}); !errors.Is(r.Err, replicated.ErrConflict) {
			t.Errorf("%+v: %v, want a conflict", c, r.Err)
		}
	}
}

func TestUnclaimedCoinsAreValidated(t *testing.T) {
	for _, c := range []*replicated.UnclaimedChange{found(0, "1", "B", "A"), found(0, "1", "A", "A"), found(0, "1e99", "A"), found(0, "1", ""), found(-1, "1"), {}} {
		if _, err := (replicated.Command{Unclaimed: c}).Encode(); !errors.Is(err, replicated.ErrInvalid) {
			t.Errorf("%+v: %v, want it to be invalid", c, err)
		}
	}
}
