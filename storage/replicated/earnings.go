package replicated

import (
	"context"
	"database/sql/driver"
	"encoding/json"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// Earnings is the profit of one book's finished positions: those that have ended and had bought
// something.
type Earnings struct {
	Symbol     string
	Book       string
	Open       int // number of open positions
	Finished   int
	Deleted    int               // number of the finished positions that are not stored any more
	Won        int               // number of the stored finished positions with a profit
	Profit     decimal.Decimal   // total, in the quote asset
	ProfitOf   []decimal.Decimal // of the positions that ended at or after each of the given times
	Commission decimal.Decimal   // of all stored positions, in the quote asset
}

// Statement holds the earnings, totals and open positions of a book.
type Statement struct {
	Earnings
	Totals    strategy.Totals
	Positions []*strategy.Position // the open ones
	Memory    json.RawMessage      // see strategy.BookState
}

// Earnings returns the profit of each book of symbol that has had a position, or of all symbols if symbol is empty,
// sorted by symbol and book. Each element has the total profit and the profit since each of
// the given times. The latter is only complete if a book has had fewer than 10,000 positions
// since then, because older ones are deleted.
func (db *DB) Earnings(ctx context.Context, symbol string, since ...exchange.Micros) (all []Earnings, err error) {
	statements, err := db.Statements(ctx, symbol, since...)
	for _, s := range statements {
		all = append(all, s.Earnings)
	}
	return all, err
}

// Statements is like Earnings, but adds the totals and the open positions. It reads all of them at the same moment,
// so that they agree while orders fill.
func (db *DB) Statements(ctx context.Context, symbol string, since ...exchange.Micros) (all []Statement, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) (err error) {
		if all, err = readStatements(ctx, q, symbol); err != nil || len(since) == 0 {
			return err
		}
		return addProfitsSince(ctx, q, symbol, all, since)
	})
	if err != nil {
		return nil, fmt.Errorf("read profit of %s: %w", symbol, err)
	}
	return all, nil
}

type bookKey struct{ symbol, book string }

// readStatements returns statements without ProfitOf.
func readStatements(ctx context.Context, q sqlite.Querier, symbol string) (all []Statement, err error) {
	positions, err := sqlite.Collect(ctx, q, scanPosition, selectUnsettled+" AND ?1 IN ('', symbol)"+byStart, symbol)
	if err != nil {
		return nil, err
	}
	unsettled := make(map[bookKey][]*strategy.Position)
	for _, p := range positions {
		k := bookKey{p.Symbol, p.Book}
		unsettled[k] = append(unsettled[k], p)
	}
	err = q.Each(ctx, func(row sqlite.Scanner) error {
		var s Statement
		var stored sums
		var state []byte
		err := row.Scan(&s.Symbol, &s.Book, &state, &s.Deleted, &s.Profit, &stored.count, &stored.finished, &stored.won, &stored.profit, &stored.commission)
		if err != nil {
			return err
		}
		for _, p := range unsettled[bookKey{s.Symbol, s.Book}] {
			if stored.add(p, 1); p.End == 0 {
				s.Positions = append(s.Positions, p)
			}
		}
		if stored.count+s.Deleted == 0 {
			return nil
		}
		var book strategy.BookState
		if err := decode(state, &book); err != nil {
			return fmt.Errorf("state of book %s of %s: %w", s.Book, s.Symbol, err)
		}
		s.Open, s.Finished, s.Won, s.Totals = len(s.Positions), s.Deleted+stored.finished, stored.won, book.Totals
		s.Memory = book.Memory
		s.Profit, s.Commission = s.Profit.Add(stored.profit), stored.commission
		all = append(all, s)
		return nil
	}, `SELECT symbol, book, state, deleted_count, deleted_profit,
		coalesce(count, 0), coalesce(finished, 0), coalesce(won, 0), coalesce(profit, '0'), coalesce(commission, '0')
		FROM book_states LEFT JOIN position_sums USING (symbol, book) WHERE ?1 IN ('', symbol) ORDER BY symbol, book`, symbol)
	return all, err
}

// addProfitsSince sets ProfitOf.
func addProfitsSince(ctx context.Context, q sqlite.Querier, symbol string, all []Statement, since []exchange.Micros) error {
	profits := make(map[bookKey][]decimal.Decimal, len(all))
	for i := range all {
		all[i].ProfitOf = make([]decimal.Decimal, len(since))
		profits[bookKey{all[i].Symbol, all[i].Book}] = all[i].ProfitOf
	}
	return q.EachRaw(ctx, func(row []driver.Value) error {
		key, end := bookKey{row[0].(string), row[1].(string)}, exchange.Micros(row[2].(int64))
		profit, err := decimal.NewFromString(row[3].(string))
		if err != nil {
			return fmt.Errorf("profit of a position of %s: %w", key.symbol, err)
		}
		for i, sum := range profits[key] {
			if end >= since[i] {
				profits[key][i] = sum.Add(profit)
			}
		}
		return nil
	}, "SELECT symbol, book, end_time, profit"+fromEnded(symbol)+" AND end_time >= ?2 AND finished = 1", symbol, int64(slices.Min(since)))
}
