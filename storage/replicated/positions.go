package replicated

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"iter"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// Old positions of a book are deleted when they have ended and their orders cannot change any more.
const (
	// KeepPositions is the number of latest positions that are kept of a book.
	KeepPositions = 10_000
	// keepUnfinished is the number of latest positions among which those are kept that have bought nothing.
	// There can be many: each order that a limit refuses leaves one.
	keepUnfinished = 1000
	// deleteEvery is the number of new positions after which old ones are deleted.
	deleteEvery = 100
)

const (
	selectPositions = "SELECT position FROM positions"
	// selectUnsettled names its index, since SQLite does not know that it is so much smaller than the others.
	selectUnsettled = selectPositions + " INDEXED BY positions_unsettled WHERE settled = 0"
	byStart         = " ORDER BY start_time, symbol, book, number"
)

// fromEnded returns the clauses FROM and WHERE for a query by end time. ?1 is the symbol, or empty for all.
func fromEnded(symbol string) string {
	if symbol == "" {
		return " FROM positions INDEXED BY positions_by_end WHERE ?1 = ''"
	}
	return " FROM positions INDEXED BY positions_by_symbol WHERE symbol = ?1"
}

func scanPosition(row sqlite.Scanner) (*strategy.Position, error) {
	var text []byte
	if err := row.Scan(&text); err != nil {
		return nil, err
	}
	p := new(strategy.Position)
	return p, decode(text, p)
}

// storedForms returns the result of Stored for each position.
func storedForms(positions []*strategy.Position) []*strategy.Position {
	stored := slices.Clone(positions)
	for i, p := range stored {
		stored[i] = p.Stored()
	}
	return stored
}

// Position returns a position of a book; ok is false if it is not stored.
func (db *DB) Position(ctx context.Context, symbol, book string, number int64) (p *strategy.Position, ok bool, err error) {
	p, err = scanPosition(db.file.Row(ctx, selectPositions+" WHERE symbol = ? AND book = ? AND number = ?", symbol, book, number))
	switch {
	case sqlite.IsNoRows(err):
		return nil, false, nil
	case err != nil:
		return nil, false, fmt.Errorf("read position %d of book %s of %s: %w", number, book, symbol, err)
	}
	return p, true, nil
}

// OpenPositions returns the open positions of symbol, or of all symbols if symbol is empty, sorted by start time.
func (db *DB) OpenPositions(ctx context.Context, symbol string) ([]*strategy.Position, error) {
	positions, err := sqlite.Collect(ctx, db.file, scanPosition, selectUnsettled+" AND ?1 IN ('', symbol) AND end_time = 0"+byStart, symbol)
	if err != nil {
		return nil, fmt.Errorf("read positions of %s: %w", symbol, err)
	}
	return positions, nil
}

// UnsettledPositions returns the open positions, and the ended ones with an order that can still change.
func (db *DB) UnsettledPositions(ctx context.Context) ([]*strategy.Position, error) {
	positions, err := sqlite.Collect(ctx, db.file, scanPosition, selectUnsettled+byStart)
	if err != nil {
		return nil, fmt.Errorf("read unsettled positions: %w", err)
	}
	return positions, nil
}

// EndedFilter selects positions that have ended. Zero fields but Limit select all.
type EndedFilter struct {
	Symbol, Book string
	FinishedOnly bool            // only those that had bought something
	Exit         string          // "strategy" selects those without one
	Since, Until exchange.Micros // minimum and maximum end time
	Skip         int             // number of the first positions to leave out
	Limit        int
}

// PositionWord is a part of a position's symbol or book, in lower case and without hyphens and underscores.
type PositionWord struct {
	Text   string
	InExit bool // it may be a part of the exit reason instead, which is slower to search
}

// EndedPositions returns the selected positions, those that have ended last first. Of those of a book, only the latest are stored.
// A position must have all the words.
func (db *DB) EndedPositions(ctx context.Context, f EndedFilter, words ...PositionWord) ([]*strategy.Position, error) {
	from, args := fromEnded(f.Symbol), []any{f.Symbol, f.Book, f.FinishedOnly, cmp.Or(int64(f.Until), math.MaxInt64), f.Limit, f.Skip}
	args = append(args, int64(max(f.Since, 1)))
	if f.Exit != "" {
		from, args = from+" AND ifnull(position ->> 'exit', 'strategy') = ?8", append(args, f.Exit)
	}
	for _, w := range words {
		args = append(args, w.InExit, w.Text)
		from += fmt.Sprintf(" AND instr(replace(replace(lower(concat_ws(' ', symbol, book, iif(?%d, position ->> 'exit', ''))), '-', ''), '_', ''), ?%d)", len(args)-1, len(args))
	}
	positions, err := sqlite.Collect(ctx, db.file, scanPosition, "SELECT position"+from+`
		AND ?2 IN ('', book) AND finished >= ?3 AND end_time BETWEEN ?7 AND ?4 ORDER BY end_time DESC, symbol, book, number DESC LIMIT ?5 OFFSET ?6`, args...)
	if err != nil {
		return nil, fmt.Errorf("read the latest positions of %s: %w", f.Symbol, err)
	}
	return positions, nil
}

// FinishedAfter returns the finished positions (see Earnings) that were open at a time. An empty symbol or book selects all.
func (db *DB) FinishedAfter(ctx context.Context, symbol, book string, at exchange.Micros) ([]*strategy.Position, error) {
	positions, err := sqlite.Collect(ctx, db.file, scanPosition,
		"SELECT position"+fromEnded(symbol)+" AND ?2 IN ('', book) AND finished = 1 AND start_time <= ?3 AND end_time > ?3", symbol, book, int64(at))
	if err != nil {
		return nil, fmt.Errorf("read earlier positions of %s: %w", symbol, err)
	}
	return positions, nil
}

// SelectPositions returns an iterator over the positions that are open or have ended since a time, in no certain order. An empty
// symbol or book selects all. It holds a connection until the loop ends.
func (db *DB) SelectPositions(ctx context.Context, symbol, book string, since exchange.Micros) iter.Seq2[*strategy.Position, error] {
	selected := "SELECT position" + fromEnded(symbol) + " AND ?2 IN ('', book)"
	return sqlite.Stream(ctx, db.file, "positions", scanPosition,
		selected+" AND end_time = 0 UNION ALL "+selected+" AND end_time >= ?3", symbol, book, int64(max(since, 1)))
}

// indexed are the columns of a position that indexes have besides its key.
type indexed struct {
	start, end        int64
	finished, settled bool
	profit            string
}

// PutPosition stores a new position or replaces a stored one. It deletes one that has ended because its basket had no
// place for it.
func PutPosition(ctx context.Context, tx sqlite.Tx, p *strategy.Position, isNew bool) error {
	const key = " WHERE symbol = ? AND book = ? AND number = ?"
	var stored indexed
	if !isNew {
		var before *strategy.Position
		err := tx.Row(ctx, "SELECT start_time, end_time, finished, settled, profit FROM positions"+key, p.Symbol, p.Book, p.Number).
			Scan(&stored.start, &stored.end, &stored.finished, &stored.settled, &stored.profit)
		if stored.settled {
			if before, err = scanPosition(tx.Row(ctx, selectPositions+key, p.Symbol, p.Book, p.Number)); err == nil {
				err = changeSums(ctx, tx, p.Symbol, p.Book, -1, before)
			}
		}
		if err != nil && !sqlite.IsNoRows(err) {
			return err
		}
	}
	if p.End != 0 && len(p.Orders) > 0 && !slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return !trader.LostSlot(&o) }) {
		_, err := tx.Exec(ctx, "DELETE FROM positions"+key, p.Symbol, p.Book, p.Number)
		return err
	}
	text, err := json.Marshal(p.Stored())
	if err != nil {
		return err
	}
	if len(text) > maxPosition {
		return invalid("size", len(text), fmt.Sprint("at most ", maxPosition, " bytes"))
	}
	next := indexed{int64(p.Start), int64(p.End), p.Finished(), Settled(p), sqlite.AmountText(p.Profit())}
	args := []any{next.start, next.end, next.finished, next.settled, next.profit, string(text), p.Symbol, p.Book, p.Number}
	statement := "UPDATE positions SET start_time = ?, end_time = ?, finished = ?, settled = ?, profit = ?, position = ?" + key
	if isNew {
		statement = "INSERT INTO positions (start_time, end_time, finished, settled, profit, position, symbol, book, number) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)"
	} else if next == stored { // SQLite would rewrite three indexes nevertheless
		statement, args = "UPDATE positions SET position = ?"+key, args[5:]
	}
	n, err := tx.Exec(ctx, statement, args...)
	switch {
	case err != nil:
		return err
	case n == 0:
		return fmt.Errorf("%w: it is not stored, and its number is not a new one", ErrConflict)
	case Settled(p):
		return changeSums(ctx, tx, p.Symbol, p.Book, 1, p)
	}
	return nil
}

// Settled reports whether the position has ended, and neither its orders nor its funding can change any more.
func Settled(p *strategy.Position) bool {
	for _, o := range p.Orders {
		if o.State != strategy.Closed && o.State != strategy.Void {
			return false
		}
	}
	return p.End != 0 && !p.Unbilled
}

// DeleteOldPositions deletes the positions of the book that are not kept. It adds the finished ones to the
// totals that Earnings includes. Before the step, the next position had the number next.
func DeleteOldPositions(ctx context.Context, tx sqlite.Tx, s strategy.BookState, next int64) error {
	if _, err := deleteSettled(ctx, tx, s, "number >= ? AND number < ? AND finished = 0", next-deleteEvery-keepUnfinished, s.NextNumber-keepUnfinished); err != nil {
		return err
	}
	var first int64 // number of the first position that is kept
	err := tx.Row(ctx, "SELECT number FROM positions WHERE symbol = ? AND book = ? ORDER BY number DESC LIMIT 1 OFFSET ?", s.Symbol, s.Book, KeepPositions-1).Scan(&first)
	if sqlite.IsNoRows(err) {
		return nil
	}
	if err != nil {
		return err
	}
	deleted, err := deleteSettled(ctx, tx, s, "number < ?", first)
	if err != nil {
		return err
	}
	var profit decimal.Decimal
	if err := tx.Row(ctx, "SELECT deleted_profit FROM book_states WHERE symbol = ? AND book = ?", s.Symbol, s.Book).Scan(&profit); err != nil {
		return err
	}
	_, err = tx.Exec(ctx, "UPDATE book_states SET deleted_count = deleted_count + ?, deleted_profit = ? WHERE symbol = ? AND book = ?",
		deleted.finished, sqlite.AmountText(profit.Add(deleted.profit)), s.Symbol, s.Book)
	return err
}

// deleteSettled deletes the settled positions of a book that meet a condition, and returns their sums.
func deleteSettled(ctx context.Context, tx sqlite.Tx, b strategy.BookState, condition string, args ...any) (deleted sums, err error) {
	left, err := storedSums(ctx, tx, b.Symbol, b.Book)
	if err != nil {
		return sums{}, err
	}
	from, args := " FROM positions WHERE symbol = ? AND book = ? AND settled = 1 AND "+condition, append([]any{b.Symbol, b.Book}, args...)
	err = tx.Each(ctx, func(row sqlite.Scanner) error {
		p, err := scanPosition(row)
		if err == nil {
			deleted.add(p, 1)
			left.add(p, -1)
		}
		return err
	}, "SELECT position"+from, args...)
	if err != nil || deleted.count == 0 {
		return sums{}, err
	}
	if _, err := tx.Exec(ctx, "DELETE"+from, args...); err != nil {
		return sums{}, err
	}
	return deleted, left.put(ctx, tx, b.Symbol, b.Book)
}

// SelectFinishedPositions returns an iterator over the selected finished positions (see
// Earnings), sorted by symbol and end time. Their time is the end time.
func (db *DB) SelectFinishedPositions(ctx context.Context, s sqlite.Selection) iter.Seq2[*strategy.Position, error] {
	where, args := s.Where("end_time")
	return sqlite.Stream(ctx, db.file, "positions", scanPosition, selectPositions+where+" AND finished = 1 ORDER BY symbol, end_time, book, number", args...)
}
