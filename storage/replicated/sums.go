package replicated

import (
	"context"
	"fmt"

	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// The table position_sums has the sums of each book's settled positions, so that its profit is known without reading
// them. Whatever changes a settled position changes the sums in the same transaction.

// sums are the sums of positions.
type sums struct {
	count, finished, won int
	profit, commission   decimal.Decimal
}

// add adds a position to the sums, or takes it out if sign is -1.
func (s *sums) add(p *strategy.Position, sign int) {
	factor := decimal.NewFromInt(int64(sign))
	s.count += sign
	s.commission = s.commission.Add(p.Commission().Mul(factor))
	if !p.Finished() {
		return
	}
	profit := p.Profit()
	s.finished += sign
	s.profit = s.profit.Add(profit.Mul(factor))
	if profit.Sign() > 0 {
		s.won += sign
	}
}

// storedSums returns the sums of a book's settled positions.
func storedSums(ctx context.Context, q sqlite.Querier, symbol, book string) (s sums, err error) {
	err = q.Row(ctx, "SELECT count, finished, won, profit, commission FROM position_sums WHERE symbol = ? AND book = ?", symbol, book).
		Scan(&s.count, &s.finished, &s.won, &s.profit, &s.commission)
	if sqlite.IsNoRows(err) {
		err = nil
	}
	return s, err
}

// changeSums adds positions of a book to its sums, or takes them out if sign is -1.
func changeSums(ctx context.Context, tx sqlite.Tx, symbol, book string, sign int, positions ...*strategy.Position) error {
	if len(positions) == 0 {
		return nil
	}
	s, err := storedSums(ctx, tx, symbol, book)
	if err != nil {
		return err
	}
	for _, p := range positions {
		s.add(p, sign)
	}
	return s.put(ctx, tx, symbol, book)
}

func (s *sums) put(ctx context.Context, tx sqlite.Tx, symbol, book string) error {
	_, err := tx.Exec(ctx, "INSERT OR REPLACE INTO position_sums (symbol, book, count, finished, won, profit, commission) VALUES (?, ?, ?, ?, ?, ?, ?)",
		symbol, book, s.count, s.finished, s.won, sqlite.AmountText(s.profit), sqlite.AmountText(s.commission))
	return err
}

// CompleteSums adds up the settled positions of the books that have no sums, as in a database of an earlier release. It must be
// called before the first change.
func (db *DB) CompleteSums(ctx context.Context) error {
	books, err := booksWithoutSums(ctx, db.file)
	if len(books) > 0 {
		err = db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error { return completeSums(ctx, tx, func() {}) })
	}
	if err != nil {
		return fmt.Errorf("add up the positions: %w", sqlite.Classify(err))
	}
	return nil
}

func booksWithoutSums(ctx context.Context, q sqlite.Querier) ([]bookKey, error) {
	return sqlite.Collect(ctx, q, func(row sqlite.Scanner) (b bookKey, err error) { return b, row.Scan(&b.symbol, &b.book) },
		`SELECT symbol, book FROM book_states b WHERE (symbol, book) NOT IN (SELECT symbol, book FROM position_sums)
		AND EXISTS (SELECT 1 FROM positions WHERE symbol = b.symbol AND book = b.book AND settled = 1)`)
}

// completeSums calls progress after each position.
func completeSums(ctx context.Context, tx sqlite.Tx, progress func()) error {
	books, err := booksWithoutSums(ctx, tx)
	if err != nil {
		return err
	}
	for _, b := range books {
		var s sums
		err := tx.Each(ctx, func(row sqlite.Scanner) error {
			var text []byte
			if err := row.Scan(&text); err != nil {
				return err
			}
			var p strategy.Position
			if err := decode(text, &p); err != nil {
				return fmt.Errorf("%w: position %.100q: %w", ErrInvalid, text, err)
			}
			s.add(&p, 1)
			progress()
			return nil
		}, selectPositions+" WHERE symbol = ? AND book = ? AND settled = 1 ORDER BY number", b.symbol, b.book)
		if err == nil {
			err = s.put(ctx, tx, b.symbol, b.book)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
