package market

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"hedgehog/storage/sqlite"
)

// maxGroupPause is the longest pause between two transactions of a writeGroup.
const maxGroupPause = 50 * time.Millisecond

// writeGroup combines the batches of concurrent calls of Write in one transaction, which
// is much faster than one for each when many symbols are collected. The call that holds
// lead stores the batches of all that wait.
//
// If calls follow each other without a break, each transaction would have only the few batches
// that arrived during the one before. So there is a pause after a transaction that several calls
// have shared: four times as long as the transaction, up to maxGroupPause.
type writeGroup struct {
	lead chan struct{}
	next time.Time // when the pause ends; for the call that holds lead

	mu      sync.Mutex
	waiting []*groupedBatch
}

type groupedBatch struct {
	Batch
	written Written
	err     error
	done    chan struct{} // closed when written and err are set
}

// errInterrupted is the error of batches whose transaction has panicked.
var errInterrupted = errors.New("write interrupted")

func (g *writeGroup) add(data Batch) *groupedBatch {
	b := &groupedBatch{Batch: data, err: errInterrupted, done: make(chan struct{})}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.waiting = append(g.waiting, b)
	return b
}

// remove removes a batch. It returns false if the batch does not wait any more.
func (g *writeGroup) remove(b *groupedBatch) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	at := slices.Index(g.waiting, b)
	if at >= 0 {
		g.waiting = slices.Delete(g.waiting, at, at+1)
	}
	return at >= 0
}

func (g *writeGroup) take() []*groupedBatch {
	g.mu.Lock()
	defer g.mu.Unlock()
	batches := g.waiting
	g.waiting = nil
	return batches
}

// writeGrouped stores data with the batches of other calls.
func (db *DB) writeGrouped(ctx context.Context, data Batch) (Written, error) {
	if ctx.Err() != nil {
		return Written{}, context.Cause(ctx)
	}
	b := db.group.add(data)
	select {
	case db.group.lead <- struct{}{}:
		db.writeWaiting(context.WithoutCancel(ctx)) // other calls do not end with ctx
	case <-b.done:
	case <-ctx.Done():
		if db.group.remove(b) {
			return Written{}, context.Cause(ctx)
		}
	}
	<-b.done
	return b.written, b.err
}

// writeWaiting stores all waiting batches and releases lead.
func (db *DB) writeWaiting(ctx context.Context) {
	time.Sleep(time.Until(db.group.next))
	start, batches := time.Now(), db.group.take()
	defer func() {
		for _, b := range batches {
			close(b.done)
		}
		<-db.group.lead
	}()
	if len(batches) == 0 {
		return // another call has stored them
	}
	db.writeIndependent(ctx, batches)
	if len(batches) > 1 {
		end := time.Now()
		db.group.next = end.Add(min(4*end.Sub(start), maxGroupPause))
	}
}

// writeIndependent is writeBatches, but a batch that fails does not hold up the others.
func (db *DB) writeIndependent(ctx context.Context, batches []*groupedBatch) {
	if db.writeBatches(ctx, batches) != nil && len(batches) > 1 {
		for _, b := range batches {
			_ = db.writeBatches(ctx, []*groupedBatch{b})
		}
	}
}

// writeBatches stores the batches in one transaction and sets their results. The commit of small ones is deferred.
func (db *DB) writeBatches(ctx context.Context, batches []*groupedBatch) error {
	kept, trades := make([]Batch, len(batches)), 0
	for i, b := range batches {
		kept[i] = Batch{Trades: slices.Clone(b.Trades), Orders: slices.Clone(b.Orders), Candles: slices.Clone(b.Candles)}
		trades += len(b.Trades)
	}
	written, err := sqlite.Defer(ctx, db.file, func(ctx context.Context, tx sqlite.Tx) (written []Written, err error) {
		written = make([]Written, len(kept))
		for i := 0; i < len(kept) && err == nil; i++ {
			written[i], err = putBatch(ctx, tx, kept[i])
		}
		return written, err
	}, func([]Written) bool { return trades < MaxTradeBlock })
	for i, b := range batches {
		if b.err = err; err == nil {
			b.written = written[i]
		}
	}
	return err
}
