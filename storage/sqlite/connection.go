package sqlite

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
)

// connection is a database connection with a cache of prepared statements: SQLite needs
// more time to parse most statements than to run them. There are few different ones, so
// none is evicted. A connection must not be used concurrently.
type connection struct {
	conn        *sql.Conn
	prepared    map[string]*sql.Stmt
	raw         map[string]rawStmt // statements of the driver, used by eachRaw
	synchronous Synchronous        // current setting; empty: unknown
	memo        map[any]any        // see Memo
	last        func() error       // see Tx.BeforeCommit; may be nil
}

// Exec runs the statement and returns the number of rows it inserted, changed or deleted.
func (c *connection) Exec(ctx context.Context, text string, args ...any) (int64, error) {
	stmt, err := c.prepare(ctx, text)
	if err != nil {
		return 0, err
	}
	result, err := stmt.ExecContext(ctx, args...)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

// Row returns the result of a query that has at most one row.
func (c *connection) Row(ctx context.Context, text string, args ...any) Scanner {
	return lazyRow(func(into ...any) error {
		stmt, err := c.prepare(ctx, text)
		if err != nil {
			return err
		}
		return stmt.QueryRowContext(ctx, args...).Scan(into...)
	})
}

// Each calls visit with each row of the query's result. If visit returns an error, each
// stops and returns it.
func (c *connection) Each(ctx context.Context, visit func(Scanner) error, text string, args ...any) error {
	stmt, err := c.prepare(ctx, text)
	if err != nil {
		return err
	}
	rows, err := stmt.QueryContext(ctx, args...)
	if err != nil {
		return err
	}
	defer rows.Close()
	for rows.Next() {
		if err := visit(rows); err != nil {
			return err
		}
	}
	return rows.Err()
}

func (c *connection) prepare(ctx context.Context, text string) (*sql.Stmt, error) {
	if stmt, ok := c.prepared[text]; ok {
		return stmt, nil
	}
	stmt, err := c.conn.PrepareContext(ctx, text)
	if err != nil {
		return nil, err
	}
	c.prepared[text] = stmt
	return stmt, nil
}

// transaction runs do in a transaction, which the statement begin starts. It commits if do
// succeeds and rolls back otherwise.
func (c *connection) transaction(ctx context.Context, begin string, do func() error) error {
	// The transaction has to end even if ctx is canceled meanwhile.
	committed := false
	defer func() {
		if !committed {
			c.rollBack()
		}
	}()
	if err := c.begin(ctx, begin); err != nil {
		return err
	}
	if err := do(); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	err := c.commit()
	committed = err == nil
	return err
}

// begin runs a statement that starts a transaction.
func (c *connection) begin(ctx context.Context, statement string) error {
	clear(c.memo)
	c.last = nil
	_, err := c.Exec(ctx, statement)
	return err
}

// commit ends the transaction. The caller must roll back after an error.
func (c *connection) commit() error {
	if c.last != nil {
		if err := c.last(); err != nil {
			return err
		}
	}
	_, err := c.Exec(context.Background(), "COMMIT")
	return err
}

// rollBack ends the transaction. If that fails, SQLite has already rolled back by itself, or no transaction was begun.
func (c *connection) rollBack() { _, _ = c.Exec(context.Background(), "ROLLBACK") }

// setSynchronous sets the durability of the transactions that follow.
func (c *connection) setSynchronous(ctx context.Context, d Synchronous) error {
	if c.synchronous == d {
		return nil
	}
	c.synchronous = ""
	// Do not prepare this: SQLite applies the pragma when it parses the statement, not when
	// it runs it.
	if _, err := c.conn.ExecContext(ctx, "PRAGMA synchronous = "+string(d)); err != nil {
		return fmt.Errorf("set synchronous to %s: %w", d, err)
	}
	c.synchronous = d
	return nil
}

func (c *connection) close() error {
	var errs []error
	for _, stmt := range c.prepared {
		errs = append(errs, stmt.Close())
	}
	for _, stmt := range c.raw {
		errs = append(errs, stmt.Close())
	}
	return errors.Join(append(errs, c.conn.Close())...)
}
