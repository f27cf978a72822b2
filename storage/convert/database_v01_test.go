package convert_test

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/releasedtest"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

const (
	copyB596399 = "hedgehog.db.b596399"
	// sqliteHeader is the size of the header, which shows whether there is a write-ahead log.
	sqliteHeader = 100
)

// dirB596399 returns a directory with a database of that release.
func dirB596399(t *testing.T) string {
	t.Helper()
	return filepath.Join(releasedtest.Unpack(t, "b596399"), "data")
}

func TestConversionKeepsACopyOfTheOldFile(t *testing.T) {
	dir := dirB596399(t)
	old := readFile(t, dir, "hedgehog.db")
	db := storagetest.Open(t, filepath.Join(dir, "hedgehog.db"))
	if got := readFile(t, dir, copyB596399); got[sqliteHeader:] != old[sqliteHeader:] {
		t.Errorf("the copy has %d bytes and differs from the old file with %d bytes", len(got), len(old))
	}
	if converted, err := db.Replicated.IsConverted(t.Context()); !converted || err != nil {
		t.Errorf("converted: %t, %v", converted, err)
	}
}

// Each subtest continues with the files that a process leaves if it is killed at a moment of the conversion.
func TestInterruptedConversionLosesNothing(t *testing.T) {
	dir := dirB596399(t)
	left := map[string]string{"at the beginning": copyFiles(t, dir)}
	db, err := storage.OpenWithProgress(t.Context(), filepath.Join(dir, "hedgehog.db"), func(done float64) {
		left[fmt.Sprintf("after %.0f %%", 100*done)] = copyFiles(t, dir)
	})
	if err != nil {
		t.Fatal(err)
	}
	want := summary(t, db)
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	complete := copyFiles(t, left["at the beginning"])
	link(t, dir, "hedgehog.db", complete, "hedgehog.db.unfinished")
	left["before the copy"] = copyFiles(t, complete)
	link(t, dir, copyB596399, complete, copyB596399)
	left["before the new file has its name"] = complete
	left["at the end"] = copyFiles(t, dir)

	if len(left) < 6 {
		t.Errorf("interrupted at %d moments, want at least 6", len(left))
	}
	for name, dir := range left {
		t.Run(name, func(t *testing.T) {
			db := storagetest.Open(t, filepath.Join(dir, "hedgehog.db"))
			if got := summary(t, db); got != want {
				t.Errorf("got %s, want %s", got, want)
			}
			if _, err := os.Stat(filepath.Join(dir, "hedgehog.db.unfinished")); !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("unfinished file: %v, want it removed", err)
			}
		})
	}
}

func TestFailedConversionChangesNothing(t *testing.T) {
	dir := dirB596399(t)
	path := filepath.Join(dir, "hedgehog.db")
	old := readFile(t, dir, "hedgehog.db")
	ctx, cancel := context.WithCancelCause(t.Context())
	full := errors.New("the disk is full")
	_, err := storage.OpenWithProgress(ctx, path, func(float64) { cancel(full) })
	if !errors.Is(err, full) {
		t.Errorf("error %v, want %v", err, full)
	}
	if readFile(t, dir, "hedgehog.db")[sqliteHeader:] != old[sqliteHeader:] {
		t.Error("the old file has changed")
	}
	if left, err := filepath.Glob(path + ".unfinished*"); err != nil || len(left) > 0 {
		t.Errorf("files %v are left, %v", left, err)
	}
	if _, err := storage.OpenReadOnly(t.Context(), path); !errors.Is(err, sqlite.ErrOlderVersion) {
		t.Errorf("open for reading: %v, want ErrOlderVersion", err)
	}
}

// The old process may have been killed, so that its last transactions are only in the write-ahead log.
func TestConversionIncludesTheWriteAheadLog(t *testing.T) {
	dir := dirB596399(t)
	old, err := sql.Open("sqlite", "file:"+filepath.Join(dir, "hedgehog.db")+"?_pragma=journal_mode(WAL)")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := old.ExecContext(t.Context(), "UPDATE trading_settings SET budget = '77' WHERE symbol = 'ETHUSDT'"); err != nil {
		t.Fatal(err)
	}
	killed := copyFiles(t, dir)
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	db := storagetest.Open(t, filepath.Join(killed, "hedgehog.db"))
	settings, err := db.Replicated.Settings(t.Context(), "ETHUSDT")
	if err != nil {
		t.Fatal(err)
	}
	if book, exists := settings.Book("naive"); !exists || book.Budget.String() != "77" {
		t.Errorf("book %+v, exists: %t, want a budget of 77", book, exists)
	}
}

// A node that joins another cluster gets its state, but keeps the trades.
func TestConvertedStateIsReplacedByThatOfAnotherCluster(t *testing.T) {
	db := storagetest.Open(t, filepath.Join(dirB596399(t), "hedgehog.db"))
	if err := db.Replicated.StartLog(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	data, err := replicated.Command{Seed: []string{"A"}}.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{{Index: 1, Term: 1, Data: data}}); err != nil {
		t.Fatal(err)
	}
	settings, err := db.Replicated.AllSettings(t.Context())
	if err != nil || len(settings) != 1 {
		t.Errorf("settings %v, %v, want those of A alone", settings, err)
	}
	if stats, err := db.Market.TradeStats(t.Context(), "BTCUSDT"); err != nil || stats.Count == 0 {
		t.Errorf("trades %+v, %v, want some", stats, err)
	}
	if converted, err := db.Replicated.IsConverted(t.Context()); converted || err != nil {
		t.Errorf("converted: %t, %v", converted, err)
	}
}

// summary describes some of what a database has.
func summary(t *testing.T, db *storage.DB) string {
	t.Helper()
	earnings, err := db.Replicated.Earnings(t.Context(), "")
	if err != nil {
		t.Fatal(err)
	}
	stats, err := db.Market.TradeStats(t.Context(), "XRPUSDT")
	if err != nil {
		t.Fatal(err)
	}
	orders, err := db.Market.Orders(t.Context(), market.OrderFilter{})
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprint(earnings, stats, len(orders))
}

// copyFiles returns a new directory with copies of the files in dir.
func copyFiles(t *testing.T, dir string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(dir)); err != nil {
		t.Fatal(err)
	}
	return to
}

func link(t *testing.T, dir, name, toDir, toName string) {
	t.Helper()
	if err := os.Link(filepath.Join(dir, name), filepath.Join(toDir, toName)); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, dir, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dir, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestStudiesAreConverted(t *testing.T) {
	db := storagetest.Open(t, filepath.Join(dirB596399(t), "studies.db"))
	studies, err := db.Studies.All(t.Context())
	if err != nil || len(studies) != 1 || studies[0].Trials != 3 {
		t.Fatalf("studies %+v, %v, want one with 3 trials", studies, err)
	}
	trials, err := db.Studies.Trials(t.Context(), studies[0].Name)
	if err != nil {
		t.Fatal(err)
	}
	var targets []string
	for _, trial := range trials {
		if trial.Settings.Strategy != "naive" || trial.Settings.Budget.String() != "10" {
			t.Errorf("settings %+v, want those of naive with a budget of 10", trial.Settings)
		}
		targets = append(targets, trial.Settings.Params["profit_target"].String())
	}
	if slices.Sort(targets); !slices.Equal(targets, []string{"0.001", "0.002", "0.003"}) {
		t.Errorf("profit targets %v", targets)
	}
}
