package sqlite

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"iter"
)

// Scanner is a row of a query's result.
type Scanner interface{ Scan(into ...any) error }

// lazyRow is a row whose query runs when Scan is called. Scan returns sql.ErrNoRows if the
// result is empty.
type lazyRow func(into ...any) error

func (s lazyRow) Scan(into ...any) error { return s(into...) }

// Querier runs queries: a File, a Tx or a ReadTx.
type Querier interface {
	// Row returns the result of a query that has at most one row.
	Row(ctx context.Context, text string, args ...any) Scanner
	// Each calls visit with each row of the query's result, and stops at its first error.
	Each(ctx context.Context, visit func(Scanner) error, text string, args ...any) error
	// EachRaw is Each for millions of rows. It passes values of type int64, string and []byte, which visit must not keep.
	EachRaw(ctx context.Context, visit func(row []driver.Value) error, text string, args ...driver.Value) error
}

// Collect returns all rows of the query's result, or nil if it is empty.
func Collect[T any](ctx context.Context, q Querier, scan func(Scanner) (T, error), text string, args ...any) ([]T, error) {
	var all []T
	err := q.Each(ctx, func(row Scanner) error {
		v, err := scan(row)
		all = append(all, v)
		return err
	}, text, args...)
	if err != nil {
		return nil, err
	}
	return all, nil
}

// IsNoRows reports whether err means that a query for one row found none.
func IsNoRows(err error) bool { return errors.Is(err, sql.ErrNoRows) }

// ErrStop stops a query after the caller's loop has ended.
var ErrStop = errors.New("enough rows")

// Stream returns an iterator over the rows of the query's result. It reads them one by one.
func Stream[T any](ctx context.Context, q Querier, what string, scan func(Scanner) (T, error), text string, args ...any) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		err := q.Each(ctx, func(row Scanner) error {
			v, err := scan(row)
			if err == nil && !yield(v, nil) {
				err = ErrStop
			}
			return err
		}, text, args...)
		if err != nil && !errors.Is(err, ErrStop) {
			var zero T
			yield(zero, fmt.Errorf("read %s: %w", what, Classify(err)))
		}
	}
}

// ScanText scans a row that has one column of text.
func ScanText(row Scanner) (text string, err error) { return text, row.Scan(&text) }
