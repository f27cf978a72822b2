package sqlite

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"modernc.org/sqlite"
)

// Stats are metrics of a database.
type Stats struct {
	// Waiting is the number of writes that wait for another one to finish.
	Waiting int64
	// Writes is the number of writes and commits of deferred ones since Open. Failed is the number of those
	// that failed because of the disk or the database file.
	Writes, Failed int64
	// Size is the size of the database file and Log that of its write-ahead log, in bytes;
	// 0 if unknown.
	Size, Log int64
}

// Stats returns the current metrics.
func (f *File) Stats() Stats {
	return Stats{
		Waiting: f.writes.waiting.Load(), Writes: f.writes.count.Load(), Failed: f.writes.failed.Load(),
		Size: sizeOf(f.path), Log: sizeOf(f.path + "-wal"),
	}
}

// ReusableBytes returns the size of the free pages in the database file, which SQLite uses before the file
// grows.
func (f *File) ReusableBytes(ctx context.Context) (int64, error) {
	var n int64
	err := f.reader.Row(ctx, "SELECT freelist_count * page_size FROM pragma_freelist_count, pragma_page_size").Scan(&n)
	if err != nil {
		return 0, fmt.Errorf("read the number of free pages: %w", err)
	}
	return n, nil
}

func sizeOf(path string) int64 {
	info, err := os.Stat(path)
	if err != nil {
		return 0
	}
	return info.Size()
}

// OnWrite sets a function that is called after every write transaction with the time that
// it waited for its turn and the time that it took. Call OnWrite before the database is
// used concurrently. The calls of seen do not overlap, and the next write waits for them,
// so seen must return quickly.
func (f *File) OnWrite(seen func(waited, took time.Duration)) { f.writes.onWrite = seen }

// writeStats counts write transactions.
type writeStats struct {
	waiting, count, failed atomic.Int64
	onWrite                func(waited, took time.Duration)
}

func (w *writeStats) record(ctx context.Context, waited, took time.Duration, err error) {
	w.count.Add(1)
	if _, ok := errors.AsType[*sqlite.Error](err); ok && ctx.Err() == nil && !errors.Is(err, ErrInvalid) {
		w.failed.Add(1)
	}
	if w.onWrite != nil {
		w.onWrite(waited, took)
	}
}
