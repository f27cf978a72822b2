package market_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// putMinutes stores candles of one minute with the given numbers of minutes since the Unix epoch.
func putMinutes(t *testing.T, db *storage.DB, numbers ...int64) {
	t.Helper()
	var candles []exchange.Candle
	for _, n := range numbers {
		candles = append(candles, minute(n))
	}
	if _, err := db.Market.PutCandles(t.Context(), candles); err != nil {
		t.Fatal(err)
	}
}

func consecutive(first, count int64) (numbers []int64) {
	for i := range count {
		numbers = append(numbers, first+i)
	}
	return numbers
}

func TestInvalidCandlesAreRefused(t *testing.T) {
	db := storagetest.New(t)
	for name, change := range map[string]func(*exchange.Candle){
		"no symbol":       func(c *exchange.Candle) { c.Symbol = "" },
		"no length":       func(c *exchange.Candle) { c.Minutes = 0 },
		"negative start":  func(c *exchange.Candle) { c.StartTime = -1 },
		"negative trades": func(c *exchange.Candle) { c.Trades = -1 },
		"no volume":       func(c *exchange.Candle) { c.Volume = amount("0") },
		"negative price":  func(c *exchange.Candle) { c.Low = amount("-0.0000000001") },
		"too many digits": func(c *exchange.Candle) { c.Volume = amount("1").Shift(40) },
	} {
		c := minute(2)
		change(&c)
		if _, err := db.Market.PutCandles(t.Context(), []exchange.Candle{minute(1), c}); !errors.Is(err, sqlite.ErrInvalid) {
			t.Errorf("%s: %v, want %v", name, err, sqlite.ErrInvalid)
		}
	}
	if got := mustRanges(t, db, "A"); len(got) != 0 {
		t.Errorf("stored %+v, want nothing", got)
	}
}

func TestSingleCandlesAreJoinedWhileOthersRead(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	db := storagetest.Open(t, path)
	reader, err := storage.OpenReadOnly(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	collect := func(numbers []int64) {
		for _, n := range numbers {
			storagetest.Write(t, db, market.Batch{Candles: []*exchange.Candle{new(minute(n))}})
		}
	}
	collect(consecutive(0, 200))
	var read []int64
	err = reader.Market.CandleBatches(t.Context(), "A", 1, 0, 0, func(page []exchange.UnitCandle) error {
		if read == nil {
			collect(consecutive(200, 60)) // joins the block that was just read with the next ones
		}
		for _, c := range page {
			read = append(read, int64(c.StartTime/startOf(1)))
		}
		return nil
	})
	if err != nil || !slices.Equal(read, consecutive(0, 260)) {
		t.Errorf("read %v, %v; want each candle once", read, err)
	}
	var blocks string
	err = storagetest.OpenRaw(t, path).QueryRowContext(t.Context(), "SELECT group_concat(count ORDER BY first_time) FROM candle_blocks").Scan(&blocks)
	if err != nil || blocks != "256,4" {
		t.Errorf("blocks of %s candles, %v; want 256,4", blocks, err)
	}
}

func TestDamagedCandlesAreImportedAgain(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	db := storagetest.Open(t, path)
	// The second block has the last two dumps, and a hole.
	dumps := [][]int64{consecutive(0, 200), consecutive(200, 10), consecutive(220, 10)}
	importAll := func() (imported int) {
		for i, numbers := range dumps {
			d := market.ImportedDump{Name: fmt.Sprint(i), Symbol: "A", Kind: market.KindCandles, Minutes: 1, FirstTime: startOf(numbers[0])}
			if done, err := db.Market.Imported(t.Context(), d.Name, d.Sum); err != nil {
				t.Fatal(err)
			} else if !done {
				putMinutes(t, db, numbers...)
				if err := db.Market.PutImported(t.Context(), d); err != nil {
					t.Fatal(err)
				}
				imported++
			}
		}
		return imported
	}
	if first, second := importAll(), importAll(); first != 3 || second != 0 {
		t.Fatalf("imported %d dumps and then %d, want 3 and 0", first, second)
	}
	if _, err := storagetest.OpenRaw(t, path).ExecContext(t.Context(), "UPDATE candle_blocks SET data = substr(data, 2) WHERE count = 20"); err != nil {
		t.Fatal(err)
	}

	_, err := db.Market.Candles(t.Context(), "A", 1, market.CandleRange{})
	if !errors.Is(err, sqlite.ErrCorrupt) || !strings.Contains(err.Error(), "download A --timeframe 1m --from 1970-01-01 --to 1970-01-02") {
		t.Errorf("error %v, want %v with the command that repairs it", err, sqlite.ErrCorrupt)
	}
	if before, err := db.Market.Candles(t.Context(), "A", 1, market.CandleRange{To: startOf(200)}); err != nil || len(before) != 200 {
		t.Errorf("%d candles before the damage, %v; want 200", len(before), err)
	}
	if last, ok, err := db.Market.LastCandle(t.Context(), "A", 1); err != nil || !ok || last.StartTime != startOf(199) {
		t.Errorf("last candle %+v, %t, %v; want the last one before the damage", last, ok, err)
	}
	putMinutes(t, db, 230)
	if got := mustRanges(t, db, "A"); len(got) != 1 || got[0].Count != 221 {
		t.Errorf("ranges %+v, want 221 candles", got)
	}
	if got := mustPrune(t, db, "A", market.PruneOptions{Before: startOf(205), Candles: true, DryRun: true}); len(got) != 1 || got[0].Rows != 200 {
		t.Errorf("would prune %+v, want the 200 candles before the damage", got)
	}

	importAll()
	if all, err := db.Market.Candles(t.Context(), "A", 1, market.CandleRange{}); err != nil || len(all) != 221 {
		t.Errorf("%d candles after the second import, %v; want 221", len(all), err)
	}
}

// BenchmarkCollectCandles stores a candle of each of 1,500 symbols, as a node does every minute.
func BenchmarkCollectCandles(b *testing.B) {
	db := storagetest.Open(b, filepath.Join(b.TempDir(), "hedgehog.db"))
	var batch market.Batch
	for i := range 1500 {
		c := minute(0)
		c.Symbol = fmt.Sprint("S", i)
		batch.Candles = append(batch.Candles, &c)
	}
	for n := int64(0); b.Loop(); n++ {
		for _, c := range batch.Candles {
			c.StartTime, c.Close, c.Volume = startOf(n), decimal.New(200+n*37%100, -2), decimal.New(1+n*7919%100_000, -3)
		}
		storagetest.Write(b, db, batch)
	}
}
