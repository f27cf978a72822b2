package replicated

import (
	"context"
	"database/sql/driver"
	"fmt"
	"math"
	"strconv"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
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
		for len(all) > 0 {
			n := 1
			for n < len(all) && all[n].Symbol == all[0].Symbol {
				n++
			}
			rows, err := rowsSince(ctx, q, all[:n], since)
			if err != nil {
				return fmt.Errorf("find positions of %s: %w", all[0].Symbol, err)
			}
			for _, s := range all[:n] {
				positions, err := sqlite.Collect(ctx, q, scanPosition, selectPositions+" WHERE rowid IN (SELECT value FROM json_each(?)) ORDER BY number",
					"["+strings.Join(rows[s.Book], ",")+"]")
				if err != nil {
					return fmt.Errorf("read positions of book %s of %s: %w", s.Book, s.Symbol, err)
				}
				if err := visit(s, positions); err != nil {
					return err
				}
			}
			all = all[n:]
		}
		return nil
	})
}

// rowsSince returns the row ids of the positions that are open or have ended since a time, by book. The books are of one symbol.
// The index mixes their positions, so a query for each book would read those of all.
func rowsSince(ctx context.Context, q sqlite.Querier, books []Statement, since func(Statement) exchange.Micros) (map[string][]string, error) {
	times, earliest := make(map[string]int64), int64(math.MaxInt64)
	for _, s := range books {
		times[s.Book] = int64(since(s))
		earliest = min(earliest, times[s.Book])
	}
	rows, selected := make(map[string][]string), "SELECT book, end_time, rowid"+fromEnded(books[0].Symbol)
	err := q.EachRaw(ctx, func(row []driver.Value) error {
		if book, end := row[0].(string), row[1].(int64); end == 0 || end >= times[book] {
			rows[book] = append(rows[book], strconv.FormatInt(row[2].(int64), 10))
		}
		return nil
	}, selected+" AND end_time = 0 UNION ALL "+selected+" AND end_time >= ?2", books[0].Symbol, earliest)
	return rows, err
}

// EachNamed visits the finished positions of a book that have an entry name or an exit name, and ended from a time until before another.
func (db *DB) EachNamed(ctx context.Context, symbol, book string, from, to exchange.Micros, visit func(end exchange.Micros, entry, exit string, profit decimal.Decimal)) error {
	err := db.file.Each(ctx, func(row sqlite.Scanner) error {
		var end int64
		var entry, exit string
		var profit decimal.Decimal
		err := row.Scan(&end, &entry, &exit, &profit)
		if err == nil {
			visit(exchange.Micros(end), entry, exit, profit)
		}
		return err
	}, "SELECT end_time, ifnull(position ->> 'entry_name', ''), ifnull(position ->> 'exit_name', ''), profit"+fromEnded(symbol)+
		` AND book = ?2 AND finished = 1 AND end_time >= ?3 AND end_time < ?4 AND instr(position, '_name":')`, symbol, book, int64(from), int64(to))
	if err != nil {
		return fmt.Errorf("read the named positions of book %s of %s: %w", book, symbol, err)
	}
	return nil
}

// FirstPurchases returns the stored position that was filled first, for each book of a symbol that has one.
func (db *DB) FirstPurchases(ctx context.Context, symbol string) (map[string]*strategy.Position, error) {
	// Positions can fill in any order, but one that started after a fill cannot precede it. Nor can those with higher numbers.
	// The oldest order may have waited for months, so the earliest fill of a few positions is the bound.
	const filled = " AND position ->> 'held_since' > 0"
	first := make(map[string]*strategy.Position)
	err := db.file.Each(ctx, func(row sqlite.Scanner) error {
		p, err := scanPosition(row)
		if err == nil {
			first[p.Book] = p
		}
		return err
	}, `WITH oldest AS MATERIALIZED (SELECT b.book, min(p.number) AS low, min(max(p.start_time, p.position ->> 'held_since')) AS time
			FROM book_states b CROSS JOIN positions p NOT INDEXED WHERE b.symbol = ?1
				AND p.rowid IN (SELECT rowid FROM positions WHERE symbol = ?1 AND book = b.book`+filled+` ORDER BY number LIMIT 4)
			GROUP BY b.book),
		bounds AS MATERIALIZED (SELECT book, low, ifnull((SELECT number FROM positions
			WHERE symbol = ?1 AND book = oldest.book AND number > low AND start_time > time ORDER BY number LIMIT 1), ?2) AS high FROM oldest)
		SELECT (SELECT position FROM positions WHERE symbol = ?1 AND book = bounds.book AND number >= low AND number < high`+filled+`
			ORDER BY position ->> 'held_since', number LIMIT 1) FROM bounds`, symbol, int64(math.MaxInt64))
	if err != nil {
		return nil, fmt.Errorf("read the first positions of %s: %w", symbol, err)
	}
	return first, nil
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
func (db *DB) TradingSince(ctx context.Context) (exchange.Micros, error) {
	return tradingSince(ctx, db.file)
}

func tradingSince(ctx context.Context, q sqlite.Querier) (since exchange.Micros, err error) {
	// The equity curve outlasts the positions, with a point every hour.
	err = q.Row(ctx, `SELECT coalesce(min(time), 0) FROM (SELECT min(start_time) AS time FROM positions
		UNION ALL SELECT min(sample_time) - ? FROM equity WHERE EXISTS (SELECT 1 FROM book_states WHERE deleted_count > 0))`,
		int64(exchange.Hour)).Scan(&since)
	if err != nil {
		return 0, fmt.Errorf("read when trading began: %w", err)
	}
	return since, nil
}

// KeptSince returns a time since which all finished positions that a book has opened are stored.
func (db *DB) KeptSince(ctx context.Context, symbol, book string) (since exchange.Micros, err error) {
	// The latest ?3 positions are complete. Counting from the oldest one reads about a tenth as much of the index.
	const ofBook = " WHERE symbol = ?1 AND book = ?2"
	err = db.file.Row(ctx, `SELECT start_time FROM positions`+ofBook+` AND number = (SELECT number FROM positions`+ofBook+`
		ORDER BY number LIMIT 1 OFFSET max(0, ifnull((SELECT count FROM position_sums`+ofBook+`), 0)
			+ (SELECT count(*) FROM positions INDEXED BY positions_unsettled`+ofBook+` AND settled = 0) - ?3))`,
		symbol, book, KeepPositions-keepUnfinished).Scan(&since)
	if err != nil {
		return 0, fmt.Errorf("read the oldest position of book %s of %s: %w", book, symbol, err)
	}
	return since, nil
}
