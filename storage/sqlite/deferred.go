package sqlite

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// maxDeferral is the longest time that a write of Defer waits for its commit. It is not a divisor of any other timeout.
	maxDeferral = 997 * time.Millisecond
	// maxCommitWait is how long queries wait for that commit. While the disk hangs, they get the data from before.
	maxCommitWait = time.Second + 7*time.Microsecond
)

// deferredWrites are the writes of Defer that are not committed yet.
type deferredWrites struct {
	pending atomic.Pointer[pendingCommit] // nil: queries have nothing to wait for
	begun   chan struct{}                 // has a value after pending was set
	failed  atomic.Bool                   // the latest commit has failed, so there are writes without a pending one

	// These are guarded by the write connection.
	enabled bool             // RunCommits is running
	writes  []func(Tx) error // in order
	open    bool             // a transaction has the writes; otherwise it was rolled back, and they must be repeated
}

// pendingCommit is the next commit of deferred writes.
type pendingCommit struct {
	wanted   chan struct{} // closed by the first query that waits
	done     chan struct{} // closed when the commit has succeeded or failed
	want     sync.Once
	deadline time.Time // of the queries that wait
}

// Defer is Update for frequent writes, which can share a transaction: a commit writes every page that has changed, and most of these
// pages are the same each time. While RunCommits is running, the transaction stays open until the next query or Update, and for
// a second at most. Other processes see the changes only then, and a crash loses them, as a loss of power can.
//
// A write for whose result canWait returns false is committed at once.
//
// If the transaction is rolled back, do is called again later, so it must keep its input and have no effects outside of the database.
// If a deferred commit fails, so do all writes until it succeeds.
func Defer[T any](ctx context.Context, f *File, do func(context.Context, Tx) (T, error), canWait func(T) bool) (result T, err error) {
	d := &f.deferred
	err = f.write(ctx, func(c *connection) error {
		first := func() (err error) {
			result, err = do(ctx, Tx{c})
			return err
		}
		if !d.enabled {
			return f.transact(ctx, c, SyncNormal, first)
		}
		err := d.add(ctx, c, first, func(tx Tx) error {
			_, err := do(context.WithoutCancel(ctx), tx)
			return err
		})
		if err == nil && !canWait(result) {
			if err = d.commit(c); err != nil {
				d.writes = d.writes[:len(d.writes)-1]
			}
		}
		return err
	})
	return result, err
}

// add calls first in the open transaction, and keeps again until the commit.
func (d *deferredWrites) add(ctx context.Context, c *connection, first func() error, again func(Tx) error) error {
	if !d.open {
		if err := d.commit(c); err != nil {
			return err
		}
		if err := c.setSynchronous(ctx, SyncNormal); err != nil {
			return err
		}
		if err := c.begin(context.WithoutCancel(ctx), "BEGIN IMMEDIATE"); err != nil {
			return err
		}
	}
	d.open = false
	defer func() {
		if !d.open { // after an error or a panic
			c.rollBack()
		}
	}()
	if err := first(); err != nil {
		return err
	}
	d.open, d.writes = true, append(d.writes, again)
	if d.pending.Load() == nil {
		d.pending.Store(&pendingCommit{wanted: make(chan struct{}), done: make(chan struct{})})
		select {
		case d.begun <- struct{}{}:
		default:
		}
	}
	return nil
}

// commit commits the writes, or keeps them for the next attempt.
func (d *deferredWrites) commit(c *connection) (err error) {
	if len(d.writes) == 0 {
		return nil
	}
	if ctx := context.Background(); !d.open {
		err = c.transaction(ctx, "BEGIN IMMEDIATE", func() (err error) {
			for i := 0; i < len(d.writes) && err == nil; i++ {
				err = d.writes[i](Tx{c})
			}
			return err
		})
	} else if err = c.commit(); err != nil {
		c.rollBack()
	}
	if d.open = false; err == nil {
		d.writes = nil
	}
	d.failed.Store(err != nil)
	if p := d.pending.Swap(nil); p != nil {
		close(p.done)
	}
	return err
}

type committedKey struct{}

// OnlyCommitted returns a context whose queries need not see deferred writes, and so leave their transaction open.
func OnlyCommitted(ctx context.Context) context.Context {
	return context.WithValue(ctx, committedKey{}, true)
}

// await is called before a query. It waits for a commit of the deferred writes, so that the query sees them.
func (d *deferredWrites) await(ctx context.Context) {
	p := d.pending.Load()
	if p == nil || ctx.Value(committedKey{}) != nil {
		return
	}
	p.want.Do(func() {
		p.deadline = time.Now().Add(maxCommitWait)
		close(p.wanted)
	})
	select {
	case <-p.done:
	case <-time.After(time.Until(p.deadline)):
	case <-ctx.Done():
	}
}

// Commit commits the writes of Defer. Call it before a query that must see them even if the disk is slow.
func (f *File) Commit(ctx context.Context) error {
	if f.deferred.pending.Load() == nil && !f.deferred.failed.Load() {
		return nil
	}
	return f.write(ctx, f.deferred.commit)
}

// RunCommits lets the calls of Defer share transactions, and commits these, until ctx ends. It returns the error of the last commit.
func (f *File) RunCommits(ctx context.Context) error {
	d := &f.deferred
	enable := func(on bool) error {
		return f.write(context.WithoutCancel(ctx), func(c *connection) error {
			d.enabled = on
			return d.commit(c)
		})
	}
	if err := enable(true); err != nil {
		return err
	}
	for {
		select {
		case <-d.begun:
		case <-ctx.Done():
			return enable(false)
		}
		p := d.pending.Load()
		if p == nil {
			continue
		}
		select {
		case <-p.done:
			continue
		case <-p.wanted:
		case <-time.After(maxDeferral):
		case <-ctx.Done():
		}
		_ = f.Commit(ctx) // the next write gets the error
	}
}
