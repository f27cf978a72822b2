package sqlite

import (
	"context"
	"database/sql/driver"
	"time"
)

// Synchronous is a value of SQLite's setting of that name. It determines what a committed
// transaction survives.
type Synchronous string

const (
	// SyncNormal transactions survive the end of the process, but not a loss of power.
	SyncNormal Synchronous = "NORMAL"
	// SyncFull transactions are flushed to disk and survive a loss of power too.
	SyncFull Synchronous = "FULL"
)

// Update runs do in a write transaction. It waits while another transaction is writing.
func (f *File) Update(ctx context.Context, d Synchronous, do func(Tx) error) error {
	return f.write(ctx, func(c *connection) error {
		return f.transact(ctx, c, d, func() error { return do(Tx{c}) })
	})
}

// write calls do with the connection for writing.
func (f *File) write(ctx context.Context, do func(*connection) error) error {
	if f.writer == nil {
		return ErrReadOnly
	}
	start := time.Now()
	f.writes.waiting.Add(1)
	c, err := f.writer.acquire(ctx)
	f.writes.waiting.Add(-1)
	if err != nil {
		return Classify(err)
	}
	defer f.writer.release(c)
	acquired := time.Now()
	err = f.retryWhileLocked(ctx, c, do)
	f.writes.record(ctx, acquired.Sub(start), time.Since(acquired), err)
	return err
}

// transact runs do in a transaction of its own, after the deferred writes.
func (f *File) transact(ctx context.Context, c *connection, d Synchronous, do func() error) error {
	if err := f.deferred.commit(c); err != nil {
		return err
	}
	if err := c.setSynchronous(ctx, d); err != nil {
		return err
	}
	return c.transaction(ctx, "BEGIN IMMEDIATE", do)
}

// Tx is a write transaction. Its statements never wait for a lock, so they do not
// watch the context while they run, which would take a goroutine for each statement. They
// check it once, before they start.
type Tx struct{ conn *connection }

// Exec runs the statement and returns the number of rows it inserted, changed or deleted.
func (tx Tx) Exec(ctx context.Context, text string, args ...any) (int64, error) {
	if ctx.Err() != nil {
		return 0, context.Cause(ctx)
	}
	return tx.conn.Exec(context.WithoutCancel(ctx), text, args...)
}

// Row returns the result of a query that has at most one row.
func (tx Tx) Row(ctx context.Context, text string, args ...any) Scanner {
	return lazyRow(func(into ...any) error {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return tx.conn.Row(context.WithoutCancel(ctx), text, args...).Scan(into...)
	})
}

// Each implements Querier.
func (tx Tx) Each(ctx context.Context, visit func(Scanner) error, text string, args ...any) error {
	return tx.conn.Each(ctx, visit, text, args...)
}

// EachRaw implements Querier.
func (tx Tx) EachRaw(ctx context.Context, visit func(row []driver.Value) error, text string, args ...driver.Value) error {
	return tx.conn.EachRaw(ctx, visit, text, args...)
}

// BeforeCommit makes do the last part of the transaction, in place of the function of an earlier call. If do fails, so does the commit.
func (tx Tx) BeforeCommit(do func() error) { tx.conn.last = do }

// Memo returns the result of read, which it calls only once for a key in a transaction. Writes of Defer share theirs. Call ClearMemo
// after a statement that can change such a result.
func Memo[T any](tx Tx, key any, read func() (T, error)) (T, error) {
	if v, ok := tx.conn.memo[key]; ok {
		return v.(T), nil
	}
	v, err := read()
	if err == nil {
		tx.conn.memo[key] = v
	}
	return v, err
}

// ClearMemo discards the results of Memo.
func (tx Tx) ClearMemo() { clear(tx.conn.memo) }

// View runs do in a read transaction. All queries of do see the database as it was at the
// first of them.
func (f *File) View(ctx context.Context, do func(Querier) error) error {
	p := f.reader.of(ctx)
	c, err := p.acquire(ctx)
	if err != nil {
		return Classify(err)
	}
	defer p.release(c)
	return Classify(c.transaction(ctx, "BEGIN", func() error { return do(c) }))
}

// ReadTx is a read transaction that outlasts a call. It uses one of the connections for reading.
type ReadTx struct {
	Querier
	pool *pool
	conn *connection
}

// BeginRead begins a transaction like that of View. The caller must end it.
func (f *File) BeginRead(ctx context.Context) (*ReadTx, error) {
	p := f.reader.of(ctx)
	c, err := p.acquire(ctx)
	if err != nil {
		return nil, Classify(err)
	}
	tx := &ReadTx{Querier: c, pool: p, conn: c}
	if _, err := c.Exec(ctx, "BEGIN"); err != nil {
		tx.End()
		return nil, Classify(err)
	}
	return tx, nil
}

// End ends the transaction.
func (tx *ReadTx) End() {
	tx.conn.rollBack()
	tx.pool.release(tx.conn)
}
