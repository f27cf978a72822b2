package replicated

import (
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Book returns what the trader of a book continues with: the state of the book, its open
// positions, and the ended ones with an order that can still change, sorted by number. They are
// zero if no step was taken.
func (db *DB) Book(ctx context.Context, symbol, book string) (s strategy.BookState, positions []*strategy.Position, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) (err error) {
		if s, err = scanBookState(q.Row(ctx, selectBookState, symbol, book)); err != nil {
			return err
		}
		positions, err = sqlite.Collect(ctx, q, scanPosition, selectUnsettled+" AND symbol = ? AND book = ? ORDER BY number", symbol, book)
		return err
	})
	if err != nil && !sqlite.IsNoRows(err) {
		return strategy.BookState{}, nil, fmt.Errorf("read book %s of %s: %w", book, symbol, err)
	}
	return s, positions, nil
}

// OpenBooks returns the states of the books that have a remainder or a position that is not settled, and these positions.
// Both are sorted by symbol and book.
func (db *DB) OpenBooks(ctx context.Context) (states []strategy.BookState, positions []*strategy.Position, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) (err error) {
		states, err = sqlite.Collect(ctx, q, scanBookState, `SELECT state FROM book_states WHERE state ->> 'remainder' <> '0'
			OR (symbol, book) IN (SELECT symbol, book FROM positions WHERE settled = 0) ORDER BY symbol, book`)
		if err == nil {
			positions, err = sqlite.Collect(ctx, q, scanPosition, selectUnsettled+" ORDER BY symbol, book, number")
		}
		return err
	})
	if err != nil {
		return nil, nil, fmt.Errorf("read the open books: %w", err)
	}
	return states, positions, nil
}

// clearMemory deletes what the strategy of a book has stored, which another strategy cannot read.
func clearMemory(ctx context.Context, tx sqlite.Tx, symbol, book string) error {
	s, err := scanBookState(tx.Row(ctx, selectBookState, symbol, book))
	if sqlite.IsNoRows(err) {
		return nil
	}
	if err != nil {
		return err
	}
	s.Memory = nil
	s.Revision++ // a late step of the former strategy would bring its memory back
	return PutBookState(ctx, tx, s)
}

const selectBookState = "SELECT state FROM book_states WHERE symbol = ? AND book = ?"

func scanBookState(row sqlite.Scanner) (s strategy.BookState, err error) {
	var text []byte
	if err := row.Scan(&text); err != nil {
		return s, err
	}
	return s, decode(text, &s)
}

func PutBookState(ctx context.Context, tx sqlite.Tx, s strategy.BookState) error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	_, err = tx.Exec(ctx, "INSERT INTO book_states (symbol, book, state) VALUES (?, ?, ?) ON CONFLICT DO UPDATE SET state = excluded.state", s.Symbol, s.Book, string(text))
	return err
}
