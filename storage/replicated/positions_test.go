package replicated_test

import (
	"bytes"
	"slices"
	"sync"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// mustFill takes the first step of a book, with the given positions.
func mustFill(tb testing.TB, db *storage.DB, symbol, book string, positions ...*strategy.Position) {
	tb.Helper()
	s := step(1, int64(len(positions)), positions...)
	s.Symbol, s.Book = symbol, book
	for _, p := range positions {
		p.Symbol, p.Book, p.Orders[0].Symbol = symbol, book, symbol
	}
	mustStep(tb, db, s)
}

// traded returns a database with positions in three books.
func traded(tb testing.TB) *storage.DB {
	tb.Helper()
	db := storagetest.New(tb)
	storagetest.Apply(tb, db, replicated.Command{Assign: []replicated.Assignment{{Symbol: "A", Node: "n1", Epoch: 1}, {Symbol: "B", Node: "n1", Epoch: 1}}})
	unfilled := ended(3, 300, "7", strategy.Closed)
	unfilled.Bought = decimal.Zero
	mustFill(tb, db, "B", "naive", ended(0, 100, "0.1", strategy.Closed), ended(1, 300, "-0.05", strategy.Closed),
		ended(2, 200, "0.20000000000000000001", strategy.Missing), unfilled, position(4))
	mustFill(tb, db, "B", "dca", ended(0, 250, "3", strategy.Closed))
	mustFill(tb, db, "A", "grid", position(0))
	return db
}

// place identifies a position.
type place struct {
	symbol, book string
	number       int64
}

func placeOf(p *strategy.Position) place { return place{p.Symbol, p.Book, p.Number} }

func TestPositionsAreSortedByStart(t *testing.T) {
	db := traded(t)
	for _, tt := range []struct {
		symbol   string
		openOnly bool
		want     []place
	}{
		{"", false, []place{{"A", "grid", 0}, {"B", "dca", 0}, {"B", "naive", 0}, {"B", "naive", 1}, {"B", "naive", 2}, {"B", "naive", 3}, {"B", "naive", 4}}},
		{"", true, []place{{"A", "grid", 0}, {"B", "naive", 4}}},
		{"A", false, []place{{"A", "grid", 0}}},
		{"B", true, []place{{"B", "naive", 4}}},
		{"C", false, nil},
	} {
		all, err := db.Replicated.OpenPositions(t.Context(), tt.symbol)
		if !tt.openOnly {
			all = storagetest.Positions(t, db, tt.symbol)
		}
		var got []place
		for _, p := range all {
			got = append(got, placeOf(p))
		}
		if err != nil || !slices.Equal(got, tt.want) {
			t.Errorf("symbol %q, open only %v: %v, %v; want %v", tt.symbol, tt.openOnly, got, err, tt.want)
		}
	}
}

func TestFinishedPositionsAreSortedByEndTime(t *testing.T) {
	db := traded(t)
	for from, want := range map[exchange.Micros][]place{
		0:   {{"B", "naive", 0}, {"B", "naive", 2}, {"B", "dca", 0}, {"B", "naive", 1}},
		201: {{"B", "dca", 0}, {"B", "naive", 1}},
	} {
		if got := storagetest.Select(t, db.Replicated.SelectFinishedPositions(t.Context(), sqlite.Selection{From: from}), placeOf); !slices.Equal(got, want) {
			t.Errorf("positions that ended from %d: %v, want %v", from, got, want)
		}
	}
}

func placesOf(positions []*strategy.Position) (places []place) {
	for _, p := range positions {
		places = append(places, placeOf(p))
	}
	return places
}

func TestLatestFinishedPositionsOfAllBooks(t *testing.T) {
	db := traded(t)
	for _, tt := range []struct {
		symbol, book string
		limit        int
		want         []place
	}{
		{"", "", 10, []place{{"B", "naive", 1}, {"B", "dca", 0}, {"B", "naive", 2}, {"B", "naive", 0}}},
		{"B", "", 2, []place{{"B", "naive", 1}, {"B", "dca", 0}}},
		{"", "naive", 2, []place{{"B", "naive", 1}, {"B", "naive", 2}}},
		{"A", "", 10, nil},
	} {
		if got, err := db.Replicated.EndedPositions(t.Context(), replicated.EndedFilter{Symbol: tt.symbol, Book: tt.book, FinishedOnly: true, Limit: tt.limit}); err != nil || !slices.Equal(placesOf(got), tt.want) {
			t.Errorf("%+v: %v, %v", tt, placesOf(got), err)
		}
	}
}

func TestEndedPositionsHavePages(t *testing.T) {
	db := traded(t)
	for filter, want := range map[replicated.EndedFilter][]place{
		{Limit: 1}:                          {{"B", "naive", 3}},
		{Until: 300, Skip: 1, Limit: 2}:     {{"B", "naive", 1}, {"B", "dca", 0}},
		{Symbol: "B", Until: 249, Limit: 9}: {{"B", "naive", 2}, {"B", "naive", 0}},
	} {
		if got, err := db.Replicated.EndedPositions(t.Context(), filter); err != nil || !slices.Equal(placesOf(got), want) {
			t.Errorf("%+v: %v, %v; want %v", filter, placesOf(got), err, want)
		}
	}
}

// checkSums compares the earnings of the only book with its stored positions.
func checkSums(tb testing.TB, db *storage.DB) {
	tb.Helper()
	var finished, won int
	var commission decimal.Decimal
	for _, p := range storagetest.Positions(tb, db, "") {
		commission = commission.Add(p.Commission())
		if p.End != 0 && p.Bought.Sign() > 0 {
			finished, won = finished+1, won+max(0, p.Profit().Sign())
		}
	}
	all, err := db.Replicated.Earnings(tb.Context(), "")
	if err != nil || len(all) != 1 || all[0].Finished-all[0].Deleted != finished || all[0].Won != won || !all[0].Commission.Equal(commission) {
		tb.Fatalf("earnings %+v, %v; want %d stored positions, %d won, and commissions of %s", all, err, finished, won, commission)
	}
}

func TestSumsFollowPositionsThatChangeAfterTheyHaveSettled(t *testing.T) {
	db := owned(t)
	for i, tt := range []struct {
		position *strategy.Position
		profit   string
	}{
		{ended(0, 50, "2", strategy.Missing), "2"},
		{ended(0, 50, "3", strategy.Closed), "3"},
		{ended(0, 50, "-1", strategy.Closed), "-1"},
		{position(0), "0"},
		{ended(0, 60, "5", strategy.Closed), "5"},
	} {
		mustStep(t, db, step(int64(i+1), 1, tt.position))
		restored := storagetest.New(t)
		if err := restored.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, db))); err != nil {
			t.Fatal(err)
		}
		for _, db := range []*storage.DB{db, restored} {
			checkSums(t, db)
			if all, _ := db.Replicated.Earnings(t.Context(), ""); all[0].Profit.String() != tt.profit {
				t.Errorf("step %d: profit %s, want %s", i+1, all[0].Profit, tt.profit)
			}
		}
	}
}

func TestEarningsSinceATime(t *testing.T) {
	db := traded(t)
	all, err := db.Replicated.Earnings(t.Context(), "", 200, 301)
	if err != nil {
		t.Fatal(err)
	}
	for i := range all {
		all[i].Commission = decimal.Zero // see checkSums
	}
	want := []replicated.Earnings{
		{Symbol: "A", Book: "grid", Open: 1, ProfitOf: amounts("0", "0")},
		{Symbol: "B", Book: "dca", Finished: 1, Won: 1, Profit: dec("3"), ProfitOf: amounts("3", "0")},
		{Symbol: "B", Book: "naive", Open: 1, Finished: 3, Won: 2, Profit: dec("0.25000000000000000001"), ProfitOf: amounts("0.15000000000000000001", "0")},
	}
	if storagetest.JSON(t, all) != storagetest.JSON(t, want) {
		t.Errorf("earnings %s, want %s", storagetest.JSON(t, all), storagetest.JSON(t, want))
	}
	if one, err := db.Replicated.Earnings(t.Context(), "A"); err != nil || len(one) != 1 || one[0].Symbol != "A" {
		t.Errorf("earnings of A: %+v, %v", one, err)
	}
	if none, err := db.Replicated.Earnings(t.Context(), "C"); err != nil || len(none) != 0 {
		t.Errorf("earnings of a symbol without positions: %+v, %v", none, err)
	}
}

func TestStatementsAgreeWhileStepsAreApplied(t *testing.T) {
	const steps = 100
	db := storagetest.New(t)
	storagetest.Apply(t, db, replicated.Command{Assign: []replicated.Assignment{{Symbol: "A", Node: "n1", Epoch: 1}}})
	var reading sync.WaitGroup
	for n := int64(1); n <= steps; n++ {
		s := step(n, n, position(n-1))
		s.Totals.Held = decimal.NewFromInt(n)
		mustStep(t, db, s)
		reading.Go(func() {
			all, err := db.Replicated.Statements(t.Context(), "A")
			if err != nil || len(all) != 1 {
				t.Errorf("%d statements, %v; want one", len(all), err)
			} else if s := all[0]; s.Open < int(n) || len(s.Positions) != s.Open || s.Totals.Held.IntPart() != int64(s.Open) {
				t.Errorf("after step %d: %d open, %d positions, %s held; want the same number", n, s.Open, len(s.Positions), s.Totals.Held)
			}
		})
	}
	reading.Wait()
}

func amounts(texts ...string) []decimal.Decimal {
	var all []decimal.Decimal
	for _, s := range texts {
		all = append(all, dec(s))
	}
	return all
}

func dec(s string) decimal.Decimal { return decimal.RequireFromString(s) }
