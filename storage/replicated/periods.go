package replicated

import (
	"context"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Amounts returns the book's current amounts. The counts and the commission leave out deleted positions.
func (s *Statement) Amounts() strategy.Amounts {
	return strategy.Amounts{
		Cash: s.Totals.Cash, Held: s.Totals.Held, Realized: s.Totals.Cash.Add(s.Totals.Invested), Offset: s.Totals.Offset, Funding: s.Totals.Funding,
		Commission: s.Commission, Fees: s.Totals.Fees, Closed: s.Finished - s.Deleted, Won: s.Won,
	}
}

// EachStatement calls visit with the statement of each book of symbol, or of all symbols if it is empty, and with its positions
// that are open or have ended since a time, sorted by number. It reads all at the same moment, so visit must not block or use
// the database. If visit returns an error, EachStatement stops and returns it.
func (db *DB) EachStatement(ctx context.Context, symbol string, since func(Statement) exchange.Micros, visit func(Statement, []*strategy.Position) error) error {
	return db.file.View(ctx, func(q sqlite.Querier) error {
		all, err := readStatements(ctx, q, symbol)
		if err != nil {
			return fmt.Errorf("read the books: %w", err)
		}
		for _, s := range all {
			numbers := "SELECT number" + fromEnded(s.Symbol) + " AND book = ?2"
			positions, err := sqlite.Collect(ctx, q, scanPosition, selectPositions+" WHERE symbol = ?1 AND book = ?2 AND number IN ("+
				numbers+" AND end_time = 0 UNION ALL "+numbers+" AND end_time >= ?3) ORDER BY number", s.Symbol, s.Book, int64(since(s)))
			if err != nil {
				return fmt.Errorf("read positions of book %s of %s: %w", s.Book, s.Symbol, err)
			}
			if err := visit(s, positions); err != nil {
				return err
			}
		}
		return nil
	})
}

// FirstPurchase returns the stored position of a book that was filled first, or nil.
func (db *DB) FirstPurchase(ctx context.Context, symbol, book string) (*strategy.Position, error) {
	// Positions can fill in any order, but one that started after a fill cannot precede it.
	const filled = " FROM positions WHERE symbol = ?1 AND book = ?2 AND position ->> 'held_since' > 0"
	p, err := scanPosition(db.file.Row(ctx, `WITH oldest AS (SELECT max(start_time, position ->> 'held_since') AS time`+filled+` ORDER BY number LIMIT 1)
		SELECT position`+filled+` AND number IN (SELECT number`+fromEnded(symbol)+` AND book = ?2 AND start_time <= (SELECT time FROM oldest))
		ORDER BY position ->> 'held_since', number LIMIT 1`, symbol, book))
	switch {
	case sqlite.IsNoRows(err):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("read the first position of book %s of %s: %w", book, symbol, err)
	}
	return p, nil
}

// BookNames returns the names of all books that have ever run, by symbol. It includes removed ones and those of earlier accounts.
func (db *DB) BookNames(ctx context.Context) (map[string][]string, error) {
	names := make(map[string][]string)
	err := db.file.Each(ctx, func(row sqlite.Scanner) error {
		var symbol, book string
		err := row.Scan(&symbol, &book)
		names[symbol] = append(names[symbol], book)
		return err
	}, "SELECT symbol, book FROM book_states ORDER BY symbol, book")
	if err != nil {
		return nil, fmt.Errorf("read the names of books: %w", err)
	}
	return names, nil
}

// TradingSince returns about when the cluster began to trade with its current account, or 0 if it has not.
func (db *DB) TradingSince(ctx context.Context) (since exchange.Micros, err error) {
	// The equity curve outlasts the positions, with a point every hour.
	err = db.file.Row(ctx, `SELECT coalesce(min(time), 0) FROM (SELECT min(start_time) AS time FROM positions
		UNION ALL SELECT min(sample_time) - ? FROM equity WHERE EXISTS (SELECT 1 FROM book_states WHERE deleted_count > 0))`,
		int64(exchange.Hour)).Scan(&since)
	if err != nil {
		return 0, fmt.Errorf("read when trading began: %w", err)
	}
	return since, nil
}

// KeptSince returns a time since which all finished positions that a book has opened are stored.
func (db *DB) KeptSince(ctx context.Context, symbol, book string) (since exchange.Micros, err error) {
	err = db.file.Row(ctx, `SELECT start_time FROM positions WHERE symbol = ?1 AND book = ?2 AND number = (SELECT min(number) FROM
		(SELECT number FROM positions WHERE symbol = ?1 AND book = ?2 ORDER BY number DESC LIMIT ?3))`, symbol, book, KeepPositions-keepUnfinished).Scan(&since)
	if err != nil {
		return 0, fmt.Errorf("read the oldest position of book %s of %s: %w", book, symbol, err)
	}
	return since, nil
}
