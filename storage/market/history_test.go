package market_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

func mustRanges(tb testing.TB, db *storage.DB, symbol string) []market.Range {
	tb.Helper()
	ranges, err := db.Market.Ranges(tb.Context(), symbol)
	if err != nil {
		tb.Fatal(err)
	}
	return ranges
}

func mustPrune(tb testing.TB, db *storage.DB, symbol string, o market.PruneOptions) []market.Pruned {
	tb.Helper()
	pruned, err := db.Market.Prune(tb.Context(), symbol, o)
	if err != nil {
		tb.Fatal(err)
	}
	return pruned
}

func aggTrade(id int64) exchange.AggTrade {
	return exchange.AggTrade{Trade: trade(id), FirstID: 10 * id, LastID: 10*id + 9}
}

// minute returns a one-minute candle that starts n minutes after the Unix epoch.
func minute(n int64) exchange.Candle {
	return exchange.Candle{Symbol: "A", Minutes: 1, StartTime: exchange.Micros(n) * 60_000_000,
		Open: amount("2"), High: amount("3"), Low: amount("1"), Close: amount("2.5"), Volume: amount("10"), Trades: 4}
}

func TestRangesListStoredAndMissingRows(t *testing.T) {
	db := storagetest.New(t)
	mustPutTrades(t, db, "A", trades(3, 4, 7, 9, 10, 15))
	mustPutTrades(t, db, "B", trades(1))
	if n, err := db.Market.PutAggTrades(t.Context(), "A", []exchange.AggTrade{aggTrade(2), aggTrade(3)}); err != nil || n != 2 {
		t.Fatalf("wrote %d aggregate trades, %v", n, err)
	}
	if n, err := db.Market.PutCandles(t.Context(), []exchange.Candle{minute(5), minute(6), minute(9)}); err != nil || n != 3 {
		t.Fatalf("wrote %d candles, %v", n, err)
	}
	const second, length = 1_000_000, 60_000_000
	want := []market.Range{
		{Symbol: "A", Kind: market.KindTrades, Count: 6, FirstID: 3, LastID: 15, FirstTime: 3 * second, LastTime: 15 * second,
			Missing: 7, HoleCount: 3, Holes: []market.Hole{
				{FirstID: 5, LastID: 6, Missing: 2, After: 4 * second, Before: 7 * second},
				{FirstID: 8, LastID: 8, Missing: 1, After: 7 * second, Before: 9 * second},
				{FirstID: 11, LastID: 14, Missing: 4, After: 10 * second, Before: 15 * second},
			}},
		{Symbol: "A", Kind: market.KindAggTrades, Count: 2, FirstID: 2, LastID: 3, FirstTime: 2 * second, LastTime: 3 * second},
		{Symbol: "A", Kind: market.KindCandles, Minutes: 1, Count: 3, FirstTime: 5 * length, LastTime: 9 * length,
			Missing: 2, HoleCount: 1, Holes: []market.Hole{{Missing: 2, After: 6 * length, Before: 9 * length}}},
	}
	got := mustRanges(t, db, "A")
	if !slices.EqualFunc(got, want, sameRange) {
		t.Errorf("ranges\n got %+v\nwant %+v", got, want)
	}
	symbols, err := db.Market.HistorySymbols(t.Context())
	if err != nil || !slices.Equal(symbols, []string{"A", "B"}) {
		t.Errorf("symbols %v, %v; want A and B", symbols, err)
	}
	if got := mustRanges(t, db, "C"); len(got) != 0 {
		t.Errorf("ranges of an unknown symbol: %+v", got)
	}
}

func sameRange(a, b market.Range) bool {
	holes := slices.Equal(a.Holes, b.Holes)
	a.Holes, b.Holes = nil, nil
	return holes && fmt.Sprint(a) == fmt.Sprint(b)
}

// withHoles returns the trades 1 to last of symbol without the missing ones, and the Range
// that describes them.
func withHoles(symbol string, last int64, missing []int64) ([]exchange.Trade, market.Range) {
	r := market.Range{Symbol: symbol, Kind: market.KindTrades, FirstID: 1, LastID: last, FirstTime: trade(1).Time, LastTime: trade(last).Time}
	var all []exchange.Trade
	var hole market.Hole
	for id := int64(1); id <= last; id++ {
		if slices.Contains(missing, id) {
			if hole.Missing == 0 {
				hole.FirstID, hole.After = id, trade(id-1).Time
			}
			hole.LastID, hole.Before = id, trade(id+1).Time
			hole.Missing++
			r.Missing++
			continue
		}
		if hole.Missing > 0 {
			r.HoleCount++
			if len(r.Holes) < 100 {
				r.Holes = append(r.Holes, hole)
			}
			hole = market.Hole{}
		}
		all = append(all, trade(id))
		r.Count++
	}
	return all, r
}

func TestRangesMatchASimpleCount(t *testing.T) {
	db, round := storagetest.New(t), 0
	rapid.Check(t, func(rt *rapid.T) {
		round++
		symbol := fmt.Sprint("A", round)
		all, want := withHoles(symbol, 500, rapid.SliceOfN(rapid.Int64Range(2, 499), 0, 400).Draw(rt, "missing"))
		if _, err := db.Market.PutTrades(t.Context(), symbol, all); err != nil {
			rt.Fatal(err)
		}
		if got, err := db.Market.Ranges(t.Context(), symbol); err != nil || len(got) != 1 || !sameRange(got[0], want) {
			rt.Fatalf("ranges\n got %+v, %v\nwant %+v", got, err, want)
		}
	})
}

func TestHolesBetweenTwoQueriesAreFound(t *testing.T) {
	const rows = 1 << 16 // of one query
	db := storagetest.New(t)
	missing := []int64{2, rows, rows + 1, rows + 2}
	all, _ := withHoles("A", rows+3, missing)
	mustPutTrades(t, db, "A", all)
	for { // fill the holes one by one
		_, want := withHoles("A", rows+3, missing)
		if got := mustRanges(t, db, "A"); len(got) != 1 || !sameRange(got[0], want) {
			t.Errorf("without %v the ranges are\n got %+v\nwant %+v", missing, got, want)
		}
		if len(missing) == 0 {
			return
		}
		mustPutTrades(t, db, "A", trades(missing[0]))
		missing = missing[1:]
	}
}

func TestCompleteCandleReplacesUnfinishedOne(t *testing.T) {
	db := storagetest.New(t)
	complete, unfinished := minute(5), minute(5)
	unfinished.Trades, unfinished.Volume, unfinished.Close = 1, amount("9"), amount("1")
	for i, step := range []struct {
		given, stored exchange.Candle
		written       int64
	}{{unfinished, unfinished, 1}, {complete, complete, 1}, {unfinished, complete, 0}, {complete, complete, 0}} {
		if n, err := db.Market.PutCandles(t.Context(), []exchange.Candle{step.given}); err != nil || n != step.written {
			t.Fatalf("step %d: wrote %d, %v; want %d", i, n, err, step.written)
		}
		got, err := db.Market.Candles(t.Context(), "A", 1, market.CandleRange{})
		if err != nil || len(got) != 1 || !got[0].Close.Equal(step.stored.Close) || got[0].Trades != step.stored.Trades {
			t.Errorf("step %d: stored %+v, %v; want %+v", i, got, err, step.stored)
		}
	}
}

func TestContradictingAggregateTradesAreRefused(t *testing.T) {
	for name, change := range map[string]func(*exchange.AggTrade){
		"price":    func(t *exchange.AggTrade) { t.Price++ },
		"quantity": func(t *exchange.AggTrade) { t.Quantity++ },
		"first id": func(t *exchange.AggTrade) { t.FirstID-- },
		"last id":  func(t *exchange.AggTrade) { t.LastID++ },
		"side":     func(t *exchange.AggTrade) { t.BuyerIsMaker = true },
	} {
		t.Run(name, func(t *testing.T) {
			db := storagetest.New(t)
			given := make([]exchange.AggTrade, 120)
			for i := range given {
				given[i] = aggTrade(int64(i + 1))
			}
			for want := int64(len(given)); want >= 0; want -= int64(len(given)) { // and again
				if n, err := db.Market.PutAggTrades(t.Context(), "A", given); err != nil || n != want {
					t.Fatalf("wrote %d, %v; want %d", n, err, want)
				}
			}
			change(&given[60])
			if n, err := db.Market.PutAggTrades(t.Context(), "A", append(given, aggTrade(121))); !errors.Is(err, market.ErrContradiction) || n != 0 {
				t.Errorf("wrote %d, %v; want %v", n, err, market.ErrContradiction)
			}
			if got := mustRanges(t, db, "A"); len(got) != 1 || got[0].Count != 120 {
				t.Errorf("stored %+v, want what was stored before", got)
			}
		})
	}
}

func TestPruneKeepsTheLatestRow(t *testing.T) {
	db := storagetest.New(t)
	ids := make([]int64, 50_000) // deleted in more than one transaction
	for i := range ids {
		ids[i] = int64(i + 1)
	}
	mustPutTrades(t, db, "A", trades(ids...))
	mustPutTrades(t, db, "B", trades(1, 2, 3))
	if _, err := db.Market.PutCandles(t.Context(), []exchange.Candle{minute(5), minute(6), minute(700)}); err != nil {
		t.Fatal(err)
	}
	before := trade(49_000).Time
	pruned := market.Pruned{Symbol: "A", Kind: market.KindTrades, Rows: 48_999, From: trade(1).Time}
	candles := market.Pruned{Symbol: "A", Kind: market.KindCandles, Minutes: 1, Rows: 2, From: minute(5).StartTime}

	if got := mustPrune(t, db, "A", market.PruneOptions{Before: before, Candles: true, DryRun: true}); !slices.Equal(got, []market.Pruned{pruned, candles}) {
		t.Errorf("a dry run returned %+v", got)
	}
	if got := mustTrades(t, db, "A", market.TradeRange{}); len(got) != len(ids) {
		t.Errorf("%d trades are left after a dry run, want all", len(got))
	}
	var told []int64
	got := mustPrune(t, db, "A", market.PruneOptions{Before: before, Deleted: func(rows int64) { told = append(told, rows) }})
	if !slices.Equal(got, []market.Pruned{pruned}) || !slices.Equal(told, []int64{3 * 8192, 48_999 - 3*8192}) {
		t.Errorf("pruned %+v in steps of %v", got, told)
	}
	if got := mustTrades(t, db, "A", market.TradeRange{}); len(got) != 1001 || got[0].ID != 49_000 {
		t.Errorf("%d trades are left, want 1001 from 49000 on", len(got))
	}
	if got := mustPrune(t, db, "A", market.PruneOptions{Before: 1 << 60, Candles: true}); len(got) != 2 || got[0].Rows != 1000 || got[1].Rows != 2 {
		t.Errorf("pruned %+v, want all but the newest of each", got)
	}
	if got := mustPrune(t, db, "A", market.PruneOptions{Before: 1 << 60, Candles: true}); len(got) != 0 {
		t.Errorf("pruned %+v again, want nothing", got)
	}
	if got := mustTrades(t, db, "B", market.TradeRange{}); !slices.Equal(got, trades(1, 2, 3)) {
		t.Errorf("another symbol has %+v", got)
	}
}

func TestCanceledPruneHasDeletedTheOldestRows(t *testing.T) {
	db := storagetest.New(t)
	ids := make([]int64, 30_000)
	for i := range ids {
		ids[i] = int64(i + 1)
	}
	mustPutTrades(t, db, "A", trades(ids...))
	ctx, cancel := context.WithCancel(t.Context())
	got, err := db.Market.Prune(ctx, "A", market.PruneOptions{Before: 1 << 60, Deleted: func(int64) { cancel() }})
	if !errors.Is(err, context.Canceled) || len(got) != 1 || got[0].Rows != 3*8192 {
		t.Errorf("pruned %+v, %v; want three blocks and %v", got, err, context.Canceled)
	}
	if left := mustTrades(t, db, "A", market.TradeRange{}); len(left) != 30_000-3*8192 || left[0].ID != 3*8192+1 {
		t.Errorf("%d trades are left, from %d on", len(left), left[0].ID)
	}
}

func TestPruneDeletesImportRecords(t *testing.T) {
	db := storagetest.New(t)
	mustPutTrades(t, db, "A", trades(1, 2, 3))
	dump := market.ImportedDump{Name: "A-trades.csv", Sum: sha256.Sum256([]byte("a")), Symbol: "A", Kind: market.KindTrades, FirstTime: trade(1).Time}
	later := dump
	later.Name, later.FirstTime = "A-trades-later.csv", trade(2).Time
	other := dump
	other.Name, other.Symbol = "B-trades.csv", "B"
	check := func(d market.ImportedDump, want bool) {
		t.Helper()
		if got, err := db.Market.Imported(t.Context(), d.Name, d.Sum); err != nil || got != want {
			t.Errorf("imported %s: %t, %v; want %t", d.Name, got, err, want)
		}
	}
	check(dump, false)
	for _, d := range []market.ImportedDump{dump, later, other, dump} {
		if err := db.Market.PutImported(t.Context(), d); err != nil {
			t.Fatal(err)
		}
	}
	changed := dump
	changed.Sum = sha256.Sum256([]byte("b"))
	check(dump, true)
	check(changed, false)
	mustPrune(t, db, "A", market.PruneOptions{Before: trade(2).Time, DryRun: true})
	check(dump, true)
	mustPrune(t, db, "A", market.PruneOptions{Before: trade(2).Time})
	check(dump, false)
	check(later, true)
	check(other, true)
}

func storedIDs(tb testing.TB, db *storage.DB, symbol string) (ids []int64) {
	for trade, err := range db.Market.Trades(tb.Context(), symbol, market.TradeRange{}) {
		if err != nil {
			tb.Fatal(err)
		}
		ids = append(ids, trade.ID)
	}
	return ids
}

func TestPruneCanKeepExactlyTheImportedTrades(t *testing.T) {
	db := storagetest.New(t)
	mustPutTrades(t, db, "A", trades(1, 2, 3, 4, 5, 6, 7, 8, 9, 12, 13, 14, 15, 16))
	for _, d := range []market.ImportedDump{
		{Name: "a", FirstID: 3, EndID: 4}, {Name: "a", FirstID: 4, EndID: 6}, {Name: "a"}, // the parts of a file, and its end
		{Name: "within a", FirstID: 4, EndID: 5}, {Name: "b", FirstID: 9, EndID: 13},
	} {
		d.Symbol, d.Kind = "A", market.KindTrades
		if err := db.Market.PutImported(t.Context(), d); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		options market.PruneOptions
		want    []int64
	}{
		{market.PruneOptions{Before: trade(14).Time, KeepImported: true}, []int64{3, 4, 5, 9, 12, 14, 15, 16}},
		{market.PruneOptions{Before: trade(4).Time}, []int64{4, 5, 9, 12, 14, 15, 16}},
		{market.PruneOptions{Before: trade(99).Time, KeepImported: true}, []int64{4, 5, 9, 12, 16}}, // the rest of a file stays
	} {
		mustPrune(t, db, "A", tt.options)
		if got := storedIDs(t, db, "A"); !slices.Equal(got, tt.want) {
			t.Errorf("after %+v: %v, want %v", tt.options, got, tt.want)
		}
	}
}

func TestTradesBesideImportsOfSchema11AreKept(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	ctx := t.Context()
	f, err := sqlite.Open(ctx, path, func(f *sqlite.File) error {
		if err := f.MigrateTo(ctx, 11); err != nil {
			return err
		}
		return f.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
			_, err := tx.Exec(ctx, "INSERT INTO imported_dumps VALUES (zeroblob(32), 'A.zip', 'A', 'trades', 0, 1)")
			if err == nil {
				_, err = tx.Exec(ctx, "INSERT INTO trades VALUES ('A', 'trades', 3, 1, 1, 3, x'00')")
			}
			return err
		})
	})
	if err != nil || f.Close() != nil {
		t.Fatal(err)
	}
	db := storagetest.Open(t, path)
	mustPutTrades(t, db, "A", trades(4, 5, 6))
	mustPrune(t, db, "A", market.PruneOptions{Before: trade(99).Time, KeepImported: true})
	if got, err := db.Market.TradeStats(t.Context(), "A"); err != nil || got != (market.TradeStats{Count: 4, FirstID: 1, LastID: 6, Missing: 2}) {
		t.Errorf("stored %+v, %v; want the earlier trades and the latest one", got, err)
	}
	if imported, err := db.Market.Imported(t.Context(), "A.zip", [sha256.Size]byte{}); err != nil || !imported {
		t.Errorf("the file is not known as imported (%v)", err)
	}
}
