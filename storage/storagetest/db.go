package storagetest

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"iter"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
)

// Open opens a database and closes it at the end of the test.
func Open(tb testing.TB, path string) *storage.DB {
	tb.Helper()
	return OpenWith(tb, storage.Open, path)
}

func OpenWith(tb testing.TB, open func(context.Context, string) (*storage.DB, error), path string) *storage.DB {
	tb.Helper()
	db, err := open(tb.Context(), path)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() {
		if err := db.Close(); err != nil {
			tb.Error(err)
		}
	})
	return db
}

// New opens an empty database until the end of the test.
func New(tb testing.TB) *storage.DB {
	tb.Helper()
	return Open(tb, filepath.Join(Dir(tb), fileName))
}

// fileName is the name of the database in a node's data directory.
const fileName = "hedgehog.db"

// Dir returns a temporary data directory with an empty database, which needs no migration.
func Dir(tb testing.TB) string {
	tb.Helper()
	dir := tb.TempDir()
	if err := Create(dir); err != nil {
		tb.Fatal(err)
	}
	return dir
}

// Create creates a data directory with an empty database.
func Create(dir string) error {
	content, err := emptyFile()
	if err := errors.Join(err, os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, fileName), content, 0o600)
}

// emptyFile returns the content of a new database. Migrations take five times as long as opening a copy.
var emptyFile = sync.OnceValues(func() ([]byte, error) {
	dir, err := os.MkdirTemp("", "hedgehog-empty-")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	path := filepath.Join(dir, fileName)
	db, err := storage.Open(context.Background(), path)
	if err != nil {
		return nil, err
	}
	if err := db.Close(); err != nil {
		return nil, err
	}
	return os.ReadFile(path)
})

func Write(tb testing.TB, db *storage.DB, b market.Batch) market.Written {
	tb.Helper()
	w, err := db.Market.Write(tb.Context(), b)
	if err != nil {
		tb.Fatal(err)
	}
	return w
}

// Event returns a trade of symbol A. Its time is id seconds after the Unix epoch.
func Event(id int64) *exchange.TradeEvent {
	return &exchange.TradeEvent{Symbol: "A", ID: id, Price: exchange.MustParseUnits("1.5"), Quantity: 2e8,
		TradeTime: exchange.Micros(id) * 1_000_000, Source: exchange.Replay}
}

func Events(ids ...int64) []*exchange.TradeEvent {
	var all []*exchange.TradeEvent
	for _, id := range ids {
		all = append(all, Event(id))
	}
	return all
}

// OpenRaw opens a database without the storage package.
func OpenRaw(tb testing.TB, path string) *sql.DB {
	tb.Helper()
	db, err := sql.Open("sqlite", "file:"+path+"?_pragma=busy_timeout(5000)")
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = db.Close() }) // its changes are committed
	return db
}

// Select returns a description of each row.
func Select[T, K any](tb testing.TB, rows iter.Seq2[T, error], told func(T) K) []K {
	tb.Helper()
	var all []K
	for row, err := range rows {
		if err != nil {
			tb.Fatal(err)
		}
		all = append(all, told(row))
	}
	return all
}

// JSON returns v as JSON, in which equal amounts are equal text.
func JSON(tb testing.TB, v any) string {
	tb.Helper()
	text, err := json.Marshal(v)
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

func Exec(t *testing.T, path, statement string) {
	t.Helper()
	db, err := sql.Open("sqlite", path)
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if _, err := db.ExecContext(t.Context(), statement); err != nil {
		t.Fatal(err)
	}
}

// Lock takes the write lock of a database, as another program would.
func Lock(tb testing.TB, path string) (unlock func()) {
	tb.Helper()
	db := OpenRaw(tb, path)
	for began := time.Now(); ; time.Sleep(7 * time.Millisecond) { // SQLite's own wait would stop a virtual clock
		_, err := db.ExecContext(context.Background(), "PRAGMA busy_timeout = 0; BEGIN IMMEDIATE")
		if err == nil {
			return func() { _ = db.Close() } // nothing was written
		}
		if time.Since(began) > time.Minute {
			tb.Fatal(err)
		}
	}
}
