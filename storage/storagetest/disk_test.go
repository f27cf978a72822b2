package storagetest_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

// Disk must notice every write of SQLite: when everything is flushed, the copy must equal
// the files. The test includes growth, restart and truncation of the log.
func TestFlushedFilesAreCopiedCompletely(t *testing.T) {
	dir := t.TempDir()
	disk := storagetest.NewDisk(t, dir)
	path, left := filepath.Join(dir, "hedgehog.db"), filepath.Join(t.TempDir(), "left.db")
	same := func(when string, id int64) {
		t.Helper()
		disk.CopyFlushed(t, path, left)
		for _, suffix := range []string{"", "-wal"} {
			want, wantErr := os.ReadFile(path + suffix)
			got, gotErr := os.ReadFile(left + suffix)
			if errors.Is(wantErr, fs.ErrNotExist) && errors.Is(gotErr, fs.ErrNotExist) {
				continue
			}
			if err := errors.Join(wantErr, gotErr); err != nil {
				t.Fatal(err)
			}
			if !bytes.Equal(got, want) {
				t.Fatalf("%s trade %d: hedgehog.db%s has %d bytes, %d others are left of it", when, id, suffix, len(want), len(got))
			}
		}
	}
	id := int64(0)
	for range 3 { // lives
		db, err := storage.Open(t.Context(), path)
		if err != nil {
			t.Fatal(err)
		}
		for range 700 {
			id++
			_, err := db.Market.Write(t.Context(), market.Batch{Trades: []*exchange.TradeEvent{{Symbol: strings.Repeat("S", int(id%19)+1), ID: id,
				Price: exchange.Units(id) * 1e8, Quantity: 1e8, TradeTime: exchange.Micros(id)}}})
			if err != nil {
				t.Fatal(err)
			}
			if id%10 != 0 {
				continue
			}
			if err := db.File.Sync(t.Context()); err != nil {
				t.Fatal(err)
			}
			same("synced after", id)
		}
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(left + "-wal"); err != nil {
			t.Fatal(err)
		}
		same("closed after", id)
	}
}

func TestCopyDuringCheckpointsHasAllCommittedRows(t *testing.T) {
	dir := t.TempDir()
	disk, path := storagetest.NewDisk(t, dir), filepath.Join(dir, "busy.db")
	open := func(path string) *sql.DB {
		db, err := sql.Open("sqlite", path+"?_pragma=synchronous(off)&_pragma=journal_mode(wal)")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = db.Close() })
		return db
	}
	db := open(path)
	_, err := db.Exec("CREATE TABLE counter AS SELECT 0 AS n; CREATE TABLE padding AS SELECT zeroblob(500000)")
	if err != nil {
		t.Fatal(err)
	}
	var committed atomic.Int64
	var writer sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	defer writer.Wait()
	defer stop()
	writer.Go(func() {
		for ctx.Err() == nil {
			_, err := db.Exec("PRAGMA wal_checkpoint(truncate); UPDATE counter SET n = n + 1")
			if err != nil {
				t.Error(err)
				return
			}
			committed.Add(1)
		}
	})
	for range 50 {
		want, left := committed.Load(), filepath.Join(t.TempDir(), "left.db")
		disk.CopyWritten(t, path, left)
		var got int64
		err := open(left).QueryRow("SELECT n FROM counter").Scan(&got)
		if err != nil || got < want {
			t.Fatalf("the copy has %d of %d committed updates: %v", got, want, err)
		}
	}
}
