package storage

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
)

// scanner is a row of a query's result.
type scanner interface{ Scan(into ...any) error }

// lazyRow is a row whose query runs when Scan is called. Scan returns sql.ErrNoRows if the
// result is empty.
type lazyRow func(into ...any) error

func (s lazyRow) Scan(into ...any) error { return s(into...) }

// rowQuerier runs queries that have at most one row: a querier, or a writeTx.
type rowQuerier interface {
	row(ctx context.Context, text string, args ...any) scanner
}

// querier runs queries: a pool, or a single connection.
type querier interface {
	rowQuerier
	each(ctx context.Context, visit func(scanner) error, text string, args ...any) error
	eachRaw(ctx context.Context, visit func(row []driver.Value) error, text string, args ...driver.Value) error
}

// view runs do in a read transaction. All queries of do see the database as it was at the
// first of them.
func (db *DB) view(ctx context.Context, do func(querier) error) error {
	c, err := db.reader.acquire(ctx)
	if err != nil {
		return classify(err)
	}
	defer db.reader.release(c)
	return classify(c.transaction(ctx, "BEGIN", func() error { return do(c) }))
}

// collect returns all rows of the query's result, or nil if it is empty.
func collect[T any](ctx context.Context, q querier, scan func(scanner) (T, error), text string, args ...any) ([]T, error) {
	var all []T
	err := q.each(ctx, func(row scanner) error {
		v, err := scan(row)
		all = append(all, v)
		return err
	}, text, args...)
	if err != nil {
		return nil, err
	}
	return all, nil
}

// isNoRows reports whether err means that a query for one row found none.
func isNoRows(err error) bool { return errors.Is(err, sql.ErrNoRows) }
