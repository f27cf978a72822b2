package health

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"hedgehog/data/collector"
	"hedgehog/storage/sqlite"
)

// Writes remembers a write of a collector that has failed. Damage can be limited to the pages of one symbol, so only that
// write shows whether it is over, and the collector stops trying when its symbol moves. The zero value is ready for use.
type Writes struct {
	failed atomic.Pointer[failedWrite]
}

type failedWrite struct {
	store collector.Store
	batch collector.Batch
}

// Watch returns a store that writes to s and reports its failures to w.
func (w *Writes) Watch(s collector.Store) collector.Store { return watchedStore{s, w} }

// Retry repeats the failed write, if there is one. Calls must not overlap.
func (w *Writes) Retry(ctx context.Context) error {
	f := w.failed.Load()
	if f == nil {
		return nil
	}
	if err := f.store.Write(ctx, f.batch); isFault(err) {
		return err
	}
	w.failed.Store(nil)
	return nil
}

// isFault reports whether a write has failed for another reason than its values.
func isFault(err error) bool { return err != nil && !errors.Is(err, sqlite.ErrInvalid) }

type watchedStore struct {
	store  collector.Store
	writes *Writes
}

// Write implements collector.Store.
func (s watchedStore) Write(ctx context.Context, b collector.Batch) error {
	err := s.store.Write(ctx, b)
	if isFault(err) && ctx.Err() == nil {
		kept := collector.Batch{Trades: slices.Clone(b.Trades), Orders: slices.Clone(b.Orders), Candles: slices.Clone(b.Candles)}
		s.writes.failed.CompareAndSwap(nil, &failedWrite{s.store, kept})
	}
	return err
}
