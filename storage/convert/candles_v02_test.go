package convert_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// dirWithCandleRows returns the data directory of a release with more candles than one transaction converts.
// They have holes, and some have volumes that do not fit into Units.
func dirWithCandleRows(t *testing.T, release string) (dir string, candles []string) {
	t.Helper()
	dir = filepath.Join(releasedtest.Unpack(t, release), "data")
	old := storagetest.OpenRaw(t, filepath.Join(dir, "hedgehog.db"))
	_, err := old.ExecContext(t.Context(), `WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 17000)
		INSERT INTO candles (symbol, minutes, start_time, open, high, low, close, volume, trades)
		SELECT 'PEPEUSDT', 1, (i + i / 10) * 60000000, '0.00001' || (i % 9 + 1), '0.00002', '0.00001', '0.000015', iif(i % 50, i, i || '000000000000.25'), i FROM n`)
	if err := errors.Join(err, old.Close()); err != nil {
		t.Fatal(err)
	}
	return dir, candleRows(t, filepath.Join(dir, "hedgehog.db"))
}

// candleRows returns the candles of a database that has a row for each.
func candleRows(t *testing.T, path string) (candles []string) {
	t.Helper()
	old := storagetest.OpenRaw(t, path)
	defer old.Close()
	rows, err := old.QueryContext(t.Context(), `SELECT concat_ws(' ', symbol, minutes, start_time, open, high, low, close, volume, trades)
		FROM candles ORDER BY symbol, minutes, start_time`)
	if err != nil {
		t.Fatal(err)
	}
	defer rows.Close()
	for rows.Next() {
		var text string
		if err := rows.Scan(&text); err != nil {
			t.Fatal(err)
		}
		candles = append(candles, text)
	}
	if err := rows.Err(); err != nil {
		t.Fatal(err)
	}
	return candles
}

func wantCandleRows(t *testing.T, db *storage.DB, want []string) {
	t.Helper()
	got := storagetest.Select(t, db.Market.SelectCandles(t.Context(), sqlite.Selection{}, 0), func(c exchange.Candle) string {
		return fmt.Sprintf("%s %d %d %s %s %s %s %s %d", c.Symbol, c.Minutes, c.StartTime, c.Open, c.High, c.Low, c.Close, c.Volume, c.Trades)
	})
	if !slices.Equal(got, want) {
		t.Errorf("the %d candles differ from the %d that were stored", len(got), len(want))
	}
}

func TestCandlesOfB596399AreConverted(t *testing.T) {
	dir, want := dirWithCandleRows(t, "b596399")
	wantCandleRows(t, storagetest.Open(t, filepath.Join(dir, "hedgehog.db")), want)
}

// Each subtest continues with the files that a process leaves if it is killed at a moment of the conversion.
func TestInterruptedMoveOfCandlesLosesNothing(t *testing.T) {
	dir, want := dirWithCandleRows(t, "8bdc121")
	var fractions []float64
	var left []string
	db, err := storage.OpenWithProgress(t.Context(), filepath.Join(dir, "hedgehog.db"), func(done float64) {
		fractions, left = append(fractions, done), append(left, copyFiles(t, dir))
	})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	wantCandleRows(t, db, want)
	if len(fractions) != 3 || !slices.IsSorted(fractions) || fractions[2] != 1 {
		t.Fatalf("progress %v, want the copy and two transactions, up to 1", fractions)
	}
	for i, name := range []string{"while copying", "while moving", "before the old table is dropped"} {
		t.Run(name, func(t *testing.T) {
			path := filepath.Join(left[i], "hedgehog.db")
			if _, err := storage.OpenReadOnly(t.Context(), path); !errors.Is(err, sqlite.ErrOlderVersion) {
				t.Errorf("open for reading: %v, want ErrOlderVersion", err)
			}
			wantCandleRows(t, storagetest.Open(t, path), want)
			if got := candleRows(t, path+".8bdc121"); !slices.Equal(got, want) {
				t.Errorf("the copy has %d candles, want the %d old ones", len(got), len(want))
			}
			if files, err := filepath.Glob(path + ".unfinished*"); err != nil || len(files) > 0 {
				t.Errorf("files %v are left, %v", files, err)
			}
		})
	}
}

func TestCanceledCopyChangesNothing(t *testing.T) {
	path := filepath.Join(releasedtest.Unpack(t, "8bdc121"), "data", "hedgehog.db")
	want := candleRows(t, path)
	ctx, cancel := context.WithCancel(t.Context())
	if _, err := storage.OpenWithProgress(ctx, path, func(float64) { cancel() }); !errors.Is(err, context.Canceled) {
		t.Errorf("error %v, want %v", err, context.Canceled)
	}
	if files, err := filepath.Glob(path + ".[u8]*"); err != nil || len(files) > 0 {
		t.Errorf("files %v are left, %v", files, err)
	}
	wantCandleRows(t, storagetest.Open(t, path), want)
}
