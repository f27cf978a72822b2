package replicated

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"

	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/builtin/manual"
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

// markUnstepped gives the generation that is about to end to the books that buy by themselves and have taken no step. They then look
// for lost orders like all others, instead of spending their budget again. Release 0.9 does so only for baskets' books.
func markUnstepped(ctx context.Context, tx sqlite.Tx, onlyBaskets bool) error {
	generation, _, err := generations(ctx, tx)
	if err != nil {
		return err
	}
	baskets, err := storedBaskets(ctx, tx)
	if err != nil {
		return err
	}
	var books []strategy.BookState
	for _, b := range baskets {
		for _, symbol := range b.Members {
			books = append(books, strategy.BookState{Symbol: symbol, Book: b.Name(), Totals: strategy.Totals{Asset: b.Quote}})
		}
	}
	err = tx.Each(ctx, func(row sqlite.Scanner) error {
		var s strategy.BookState
		err := row.Scan(&s.Symbol, &s.Book)
		books = append(books, s)
		return err
	}, "SELECT symbol, book FROM books WHERE settings ->> 'status' = 'on' AND settings ->> 'strategy' <> ? AND NOT ?", manual.Name, onlyBaskets)
	for i := 0; err == nil && i < len(books); i++ {
		book := &books[i]
		var s strategy.BookState
		if s, err = scanBookState(tx.Row(ctx, selectBookState, book.Symbol, book.Book)); s.Generation == 0 && (err == nil || sqlite.IsNoRows(err)) {
			s.Symbol, s.Book, s.Generation, s.Totals.Asset = book.Symbol, book.Book, generation, cmp.Or(book.Totals.Asset, s.Totals.Asset)
			err = PutBookState(ctx, tx, s)
		}
	}
	return err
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
