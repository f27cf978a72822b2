package storage_test

import (
	"bytes"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

func mustOpenToRead(tb testing.TB, path string) *storage.DB {
	tb.Helper()
	return storagetest.OpenWith(tb, storage.OpenReadOnly, path)
}

func TestReaderSeesConcurrentWrites(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	writer := storagetest.Open(t, path)
	storagetest.Write(t, writer, market.Batch{Trades: storagetest.Events(3)})
	reader := mustOpenToRead(t, path)
	for _, want := range []int64{3, 5} {
		storagetest.Write(t, writer, market.Batch{Trades: storagetest.Events(want)})
		if id, ok, err := reader.Market.LastTradeID(t.Context(), "A"); err != nil || !ok || id != want {
			t.Errorf("last trade %d, %t, %v; want %d", id, ok, err, want)
		}
	}
	if reader.File.Version() != writer.File.Version() {
		t.Errorf("version %d, want %d", reader.File.Version(), writer.File.Version())
	}
}

func TestReaderDoesNotLockTheDatabase(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	makeDB(t, path)
	reader := mustOpenToRead(t, path)
	mustOpenToRead(t, path)
	storagetest.Write(t, storagetest.Open(t, path), market.Batch{Trades: storagetest.Events(2)})
	if id, _, err := reader.Market.LastTradeID(t.Context(), "A"); err != nil || id != 2 {
		t.Errorf("last trade %d, %v; want 2", id, err)
	}
}

func TestReaderCannotWrite(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	makeDB(t, path)
	db := mustOpenToRead(t, path)
	_, written := db.Market.Write(t.Context(), market.Batch{Trades: storagetest.Events(1)})
	_, put := db.Market.PutTrades(t.Context(), "A", nil)
	for name, err := range map[string]error{"Write": written, "PutTrades": put, "Sync": db.File.Sync(t.Context()), "Probe": db.File.CheckWritable(t.Context())} {
		if !errors.Is(err, sqlite.ErrReadOnly) {
			t.Errorf("%s: %v, want ErrReadOnly", name, err)
		}
	}
	if _, ok, err := db.Market.LastTradeID(t.Context(), "A"); err != nil || ok {
		t.Errorf("a trade was stored, %v", err)
	}
}

// A killed node leaves data in the write-ahead log that is not in the database file yet.
func TestReaderReadsTheLogOfAKilledNode(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	storagetest.Write(t, storagetest.Open(t, path), market.Batch{Trades: storagetest.Events(4)})
	left := filepath.Join(t.TempDir(), "hedgehog.db")
	for _, suffix := range []string{"", "-wal"} {
		content, err := os.ReadFile(path + suffix)
		if err != nil {
			t.Fatal(err)
		}
		mustWriteFile(t, left+suffix, string(content))
	}
	if id, _, err := mustOpenToRead(t, left).Market.LastTradeID(t.Context(), "A"); err != nil || id != 4 {
		t.Errorf("last trade %d, %v; want 4", id, err)
	}
}

func TestOpenToReadErrors(t *testing.T) {
	tests := []struct {
		name    string
		prepare func(t *testing.T, path string)
		want    error
	}{
		{"nothing there", func(*testing.T, string) {}, fs.ErrNotExist},
		{"an empty file", func(t *testing.T, path string) { mustWriteFile(t, path, "") }, sqlite.ErrOlderVersion},
		{"an older release's schema", func(t *testing.T, path string) {
			makeDB(t, path)
			storagetest.Exec(t, path, "DELETE FROM goose_db_version WHERE version_id >= 1")
		}, sqlite.ErrOlderVersion},
		{"a newer release's schema", addMigration, sqlite.ErrNewerVersion},
		{"no database", func(t *testing.T, path string) {
			mustWriteFile(t, path, strings.Repeat("this is not a database. ", 1000))
		}, sqlite.ErrCorrupt},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			path := filepath.Join(t.TempDir(), "hedgehog.db")
			tt.prepare(t, path)
			before, _ := os.ReadFile(path)
			_, err := storage.OpenReadOnly(t.Context(), path)
			if !errors.Is(err, tt.want) {
				t.Fatalf("open: %v, want %v", err, tt.want)
			}
			if after, _ := os.ReadFile(path); !bytes.Equal(before, after) {
				t.Error("the file has changed")
			}
			if _, err := os.Stat(path); tt.want == fs.ErrNotExist && !errors.Is(err, fs.ErrNotExist) {
				t.Errorf("a file was created: %v", err)
			}
			if text := err.Error(); strings.Contains(text, "\n") || !strings.Contains(text, path) {
				t.Errorf("got %q, want one line with the path", text)
			}
		})
	}
}
