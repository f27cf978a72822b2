package replicated

import (
	"context"
	"database/sql/driver"
	"encoding/json"
	"fmt"
	"iter"
	"slices"

	"github.com/shopspring/decimal"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
)

// Old positions of a book are deleted when they have ended and their orders cannot change any more.
const (
	// keepPositions is the number of latest positions that are kept of a book.
	keepPositions = 10_000
	// keepUnfinished is the number of latest positions among which those are kept that have bought nothing.
	// There can be many: each order that a limit refuses leaves one.
	keepUnfinished = 1000
	// deleteEvery is the number of new positions after which old ones are deleted.
	deleteEvery = 100
)

const selectPositions = "SELECT position FROM positions"

func scanPosition(row sqlite.Scanner) (*strategy.Position, error) {
	var text []byte
	if err := row.Scan(&text); err != nil {
		return nil, err
	}
	p := new(strategy.Position)
	return p, json.Unmarshal(text, p)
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

// Positions returns the positions of symbol, or of all symbols if symbol is empty, sorted by
// start time. If openOnly is set, it returns only open positions. Of the ended positions of a
// book, only the latest are stored.
func (db *DB) Positions(ctx context.Context, symbol string, openOnly bool) ([]*strategy.Position, error) {
	return readPositions(ctx, db.file, symbol, openOnly)
}

func readPositions(ctx context.Context, q sqlite.Querier, symbol string, openOnly bool) ([]*strategy.Position, error) {
	query := selectPositions + " WHERE (?1 = '' OR symbol = ?1)"
	if openOnly {
		query += " AND settled = 0 AND end_time = 0"
	}
	positions, err := sqlite.Collect(ctx, q, scanPosition, query+" ORDER BY start_time, symbol, book, number", symbol)
	if err != nil {
		return nil, fmt.Errorf("read positions of %s: %w", symbol, err)
	}
	return positions, nil
}

// UnsettledPositions returns the open positions, and the ended ones with an order that can still change.
func (db *DB) UnsettledPositions(ctx context.Context) ([]*strategy.Position, error) {
	positions, err := sqlite.Collect(ctx, db.file, scanPosition, selectPositions+" WHERE settled = 0 ORDER BY start_time, symbol, book, number")
	if err != nil {
		return nil, fmt.Errorf("read unsettled positions: %w", err)
	}
	return positions, nil
}

// LatestFinished returns up to limit finished positions (see Earnings), those that have ended last first. An empty
// symbol or book selects all.
func (db *DB) LatestFinished(ctx context.Context, symbol, book string, limit int) ([]*strategy.Position, error) {
	// The only index with the end time is sorted by book, so the latest of each book are found first.
	positions, err := sqlite.Collect(ctx, db.file, scanPosition, selectPositions+` WHERE rowid IN (
		SELECT p.rowid FROM book_states b, positions p WHERE ?1 IN ('', b.symbol) AND ?2 IN ('', b.book) AND p.rowid IN (
			SELECT rowid FROM positions WHERE symbol = b.symbol AND book = b.book AND end_time > 0 AND finished = 1 ORDER BY end_time DESC LIMIT ?3)
		ORDER BY p.end_time DESC, p.symbol, p.book, p.number DESC LIMIT ?3)
		ORDER BY end_time DESC, symbol, book, number DESC`, symbol, book, limit)
	if err != nil {
		return nil, fmt.Errorf("read the latest positions of %s: %w", symbol, err)
	}
	return positions, nil
}

// PositionsFrom returns up to limit positions of a book, sorted by number: those with the given numbers, which must be
// below from, and those from that number on.
func (db *DB) PositionsFrom(ctx context.Context, symbol, book string, numbers []int64, from int64, limit int) ([]*strategy.Position, error) {
	list, err := json.Marshal(append([]int64{}, numbers...))
	if err != nil {
		return nil, err
	}
	positions, err := sqlite.Collect(ctx, db.file, scanPosition, selectPositions+` WHERE symbol = ?1 AND book = ?2 AND number IN (
		SELECT value FROM json_each(?3)
		UNION ALL SELECT * FROM (SELECT number FROM positions WHERE symbol = ?1 AND book = ?2 AND number >= ?4 ORDER BY number LIMIT ?5))
		ORDER BY number LIMIT ?5`, symbol, book, string(list), from, limit)
	if err != nil {
		return nil, fmt.Errorf("read positions of book %s of %s: %w", book, symbol, err)
	}
	return positions, nil
}

// Earnings is the profit of one book's finished positions: those that have ended and had bought
// something.
type Earnings struct {
	Symbol   string
	Book     string
	Open     int // number of open positions
	Finished int
	Deleted  int               // number of the finished positions that are not stored any more
	Won      int               // number of the stored finished positions with a profit
	Profit   decimal.Decimal   // total, in the quote asset
	ProfitOf []decimal.Decimal // of the positions that ended at or after each of the given times
}

// Earnings returns the profit of each book of symbol, or of all symbols if symbol is empty,
// sorted by symbol and book. Each element has the total profit and the profit since each of
// the given times. The latter is only complete if a book has had fewer than 10,000 positions
// since then, because older ones are deleted.
func (db *DB) Earnings(ctx context.Context, symbol string, since ...exchange.Micros) ([]Earnings, error) {
	return readEarnings(ctx, db.file, symbol, since)
}

func readEarnings(ctx context.Context, q sqlite.Querier, symbol string, since []exchange.Micros) ([]Earnings, error) {
	var all []Earnings
	add := func(row []driver.Value) error {
		name, book, end, finished := row[0].(string), row[1].(string), exchange.Micros(row[2].(int64)), int(row[3].(int64))
		if len(all) == 0 || all[len(all)-1].Symbol != name || all[len(all)-1].Book != book {
			all = append(all, Earnings{Symbol: name, Book: book, ProfitOf: make([]decimal.Decimal, len(since))})
		}
		e := &all[len(all)-1]
		if end == 0 {
			e.Open++
		}
		if finished == 0 {
			return nil
		}
		profit, err := decimal.NewFromString(row[4].(string))
		if err != nil {
			return fmt.Errorf("profit of a position of %s: %w", name, err)
		}
		e.Finished += finished
		if row[5].(int64) == 1 {
			e.Deleted = finished
		} else if profit.Sign() > 0 {
			e.Won++
		}
		e.Profit = e.Profit.Add(profit)
		for i, from := range since {
			if end >= from {
				e.ProfitOf[i] = e.ProfitOf[i].Add(profit)
			}
		}
		return nil
	}
	err := q.EachRaw(ctx, add, `SELECT symbol, book, end_time, finished, profit, 0 FROM positions WHERE ?1 IN ('', symbol)
		UNION ALL SELECT symbol, book, 1, deleted_count, deleted_profit, 1 FROM book_states WHERE ?1 IN ('', symbol) AND deleted_count > 0
		ORDER BY symbol, book`, symbol)
	if err != nil {
		return nil, fmt.Errorf("read profit of %s: %w", symbol, sqlite.Classify(err))
	}
	return all, nil
}

// Statement holds the earnings, totals and open positions of a book.
type Statement struct {
	Earnings
	Totals    strategy.Totals
	Positions []*strategy.Position // the open ones
}

// Statements is like Earnings, but adds the totals and the open positions. It reads all of them at the same moment,
// so that they agree while orders fill.
func (db *DB) Statements(ctx context.Context, symbol string, since ...exchange.Micros) (all []Statement, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) error {
		earned, err := readEarnings(ctx, q, symbol, since)
		if err != nil {
			return err
		}
		positions, err := readPositions(ctx, q, symbol, true)
		if err != nil {
			return err
		}
		type key struct{ symbol, book string }
		open := make(map[key][]*strategy.Position)
		for _, p := range positions {
			k := key{p.Symbol, p.Book}
			open[k] = append(open[k], p)
		}
		for _, e := range earned {
			state, err := scanBookState(q.Row(ctx, selectBookState, e.Symbol, e.Book))
			if err != nil && !sqlite.IsNoRows(err) {
				return fmt.Errorf("read the money of book %s of %s: %w", e.Book, e.Symbol, err)
			}
			all = append(all, Statement{Earnings: e, Totals: state.Totals, Positions: open[key{e.Symbol, e.Book}]})
		}
		return nil
	})
	return all, err
}

// PutPosition stores a new position or replaces a stored one. It deletes one that has ended because its basket had no
// place for it.
func PutPosition(ctx context.Context, tx sqlite.Tx, p *strategy.Position, isNew bool) error {
	if p.End != 0 && len(p.Orders) > 0 && !slices.ContainsFunc(p.Orders, func(o strategy.Order) bool { return !trader.LostPlace(&o) }) {
		_, err := tx.Exec(ctx, "DELETE FROM positions WHERE symbol = ? AND book = ? AND number = ?", p.Symbol, p.Book, p.Number)
		return err
	}
	text, err := json.Marshal(p)
	if err != nil {
		return err
	}
	if len(text) > maxPosition {
		return invalid("size", len(text), fmt.Sprint("at most ", maxPosition, " bytes"))
	}
	ended := p.End != 0
	args := []any{int64(p.Start), int64(p.End), ended && p.Bought.Sign() > 0, Settled(p), sqlite.AmountText(p.Profit()), string(text), p.Symbol, p.Book, p.Number}
	if isNew {
		_, err := tx.Exec(ctx, `INSERT INTO positions (start_time, end_time, finished, settled, profit, position, symbol, book, number)
			VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?)`, args...)
		return err
	}
	n, err := tx.Exec(ctx, `UPDATE positions SET start_time = ?, end_time = ?, finished = ?, settled = ?, profit = ?, position = ?
		WHERE symbol = ? AND book = ? AND number = ?`, args...)
	if err == nil && n == 0 {
		err = fmt.Errorf("%w: it is not stored, and its number is not a new one", ErrConflict)
	}
	return err
}

// Settled reports whether the position has ended and its orders cannot change any more.
func Settled(p *strategy.Position) bool {
	for _, o := range p.Orders {
		if o.State != strategy.Closed && o.State != strategy.Void {
			return false
		}
	}
	return p.End != 0
}

// DeleteOldPositions deletes the positions of the book that are not kept. It adds the finished ones to the
// totals that Earnings includes. Before the step, the next position had the number next.
func DeleteOldPositions(ctx context.Context, tx sqlite.Tx, s strategy.BookState, next int64) error {
	if _, err := tx.Exec(ctx, "DELETE FROM positions WHERE symbol = ? AND book = ? AND number >= ? AND number < ? AND settled = 1 AND finished = 0",
		s.Symbol, s.Book, next-deleteEvery-keepUnfinished, s.NextNumber-keepUnfinished); err != nil {
		return err
	}
	var first int64 // number of the first position that is kept
	err := tx.Row(ctx, "SELECT number FROM positions WHERE symbol = ? AND book = ? ORDER BY number DESC LIMIT 1 OFFSET ?", s.Symbol, s.Book, keepPositions-1).Scan(&first)
	if sqlite.IsNoRows(err) {
		return nil
	}
	if err != nil {
		return err
	}
	const old = " FROM positions WHERE symbol = ? AND book = ? AND number < ? AND settled = 1"
	var count int64
	var profit decimal.Decimal
	if err := tx.Row(ctx, "SELECT deleted_count, deleted_profit FROM book_states WHERE symbol = ? AND book = ?", s.Symbol, s.Book).Scan(&count, &profit); err != nil {
		return err
	}
	err = tx.Each(ctx, func(row sqlite.Scanner) error {
		var one decimal.Decimal
		err := row.Scan(&one)
		count, profit = count+1, profit.Add(one)
		return err
	}, "SELECT profit"+old+" AND finished = 1", s.Symbol, s.Book, first)
	if err != nil {
		return err
	}
	if _, err := tx.Exec(ctx, "DELETE"+old, s.Symbol, s.Book, first); err != nil {
		return err
	}
	_, err = tx.Exec(ctx, "UPDATE book_states SET deleted_count = ?, deleted_profit = ? WHERE symbol = ? AND book = ?", count, sqlite.AmountText(profit), s.Symbol, s.Book)
	return err
}

// SelectFinishedPositions returns an iterator over the selected finished positions (see
// Earnings), sorted by symbol and end time. Their time is the end time.
func (db *DB) SelectFinishedPositions(ctx context.Context, s sqlite.Selection) iter.Seq2[*strategy.Position, error] {
	where, args := s.Where("end_time")
	return sqlite.Stream(ctx, db.file, "positions", scanPosition, selectPositions+where+" AND finished = 1 ORDER BY symbol, end_time, book, number", args...)
}
