package storagetest

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// What five years leave in a database.
const (
	AgedTime   = 5 * 365 * exchange.Day
	AgedOrders = 2_000_000 // each with one fill
)

// Age adds five years of trading before a time to the books of a database: AgedOrders, the closed positions that are
// kept, the profit over time of each quote asset, and candles of the first symbol. Of all but the profit it adds only
// the latest 1/divisor, and only with a divisor of 1 do positions have their real size. No node may run on the database.
func Age(tb testing.TB, db *storage.DB, now exchange.Micros, divisor int) {
	tb.Helper()
	ctx := tb.Context()
	books, err := db.Replicated.BookStates(ctx, "")
	if err != nil || len(books) == 0 {
		tb.Fatalf("%d books to age, %v", len(books), err)
	}
	update := func(do func(sqlite.Tx) error) {
		tb.Helper()
		if err := db.File.Update(ctx, sqlite.SyncNormal, do); err != nil {
			tb.Fatal(err)
		}
	}
	// A position has two orders, and the books take turns.
	a := ager{now: now, whole: divisor == 1, books: len(books), pause: AgedTime / AgedOrders * 2 * exchange.Micros(len(books))}
	orders := make(map[string]int) // by symbol
	for i, b := range books {
		update(func(tx sqlite.Tx) error { return a.positions(ctx, tx, b, i, replicated.KeepPositions/divisor) })
		orders[b.Symbol] += AgedOrders / divisor / len(books)
	}
	update(func(tx sqlite.Tx) error { return a.orders(ctx, tx, orders, AgedTime/exchange.Micros(divisor)) })
	update(func(tx sqlite.Tx) error { return a.equity(ctx, tx) })
	for _, minutes := range exchange.CandleMinutes {
		update(func(tx sqlite.Tx) error {
			return a.candles(ctx, tx, books[0].Symbol, minutes, AgedTime/exchange.Micros(divisor))
		})
	}
}

// ager writes the rows of Age. Where rows are alike, it leaves the loops to SQLite, which is several times as fast.
type ager struct {
	now   exchange.Micros
	whole bool // positions have their real size; otherwise only a purchase and a sale
	books int
	pause exchange.Micros // between two positions of a book
}

// numbers begins a statement in which the table n has the numbers i from 1 to ?1.
const numbers = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < ?1) "

// positions adds closed positions to a book, and counts earlier ones as deleted.
func (a ager) positions(ctx context.Context, tx sqlite.Tx, b strategy.BookState, turn, count int) error {
	// The book's own purchases have lower numbers, so they must have begun earlier.
	_, err := tx.Exec(ctx, `UPDATE positions SET start_time = ?3 + number,
		position = json_set(position, '$.start_time', ?3 + number, '$.held_since', ?3 + number)
		WHERE symbol = ?1 AND book = ?2 AND position ->> 'held_since' > 0`, b.Symbol, b.Book, int64(a.now-a.pause*exchange.Micros(count+1)))
	if err != nil {
		return err
	}
	deleted := max(0, AgedOrders/2/a.books-replicated.KeepPositions)
	b.NextNumber += int64(deleted)
	random, last := rand.New(rand.NewPCG(1, uint64(turn))), a.now-a.pause*exchange.Micros(turn)/exchange.Micros(a.books)
	var p *strategy.Position
	for i := range count {
		if end := last - a.pause*exchange.Micros(count-1-i); a.whole {
			p = gridPosition(b, end, a.pause, random)
		} else {
			p = plainPosition(b, turn, end-a.pause/2, end)
		}
		if err := replicated.PutPosition(ctx, tx, p, true); err != nil {
			return err
		}
		b.NextNumber++
	}
	if err := replicated.PutBookState(ctx, tx, b); err != nil {
		return err
	}
	_, err = tx.Exec(ctx, "UPDATE book_states SET deleted_count = ?, deleted_profit = ? WHERE symbol = ? AND book = ?",
		deleted, p.Profit().Mul(decimal.NewFromInt(int64(deleted))).String(), b.Symbol, b.Book)
	return err
}

// orders adds a number of filled orders for each symbol, spread over a period. It takes half the time without the checks of the
// tables, and with their indexes made afterwards.
func (a ager) orders(ctx context.Context, tx sqlite.Tx, counts map[string]int, period exchange.Micros) error {
	before, after := []string{"PRAGMA ignore_check_constraints = ON"}, []string{"PRAGMA ignore_check_constraints = OFF"}
	err := tx.Each(ctx, func(row sqlite.Scanner) error {
		var name, create string
		err := row.Scan(&name, &create)
		before, after = append(before, "DROP INDEX "+name), append(after, create)
		return err
	}, "SELECT name, sql FROM sqlite_schema WHERE type = 'index' AND tbl_name IN ('orders', 'fills')")
	exec := func(statement string, args ...any) {
		if err == nil {
			_, err = tx.Exec(ctx, statement, args...)
		}
	}
	for _, statement := range before {
		exec(statement)
	}
	const side, at = "iif(i % 2, 'BUY', 'SELL')", "?3 - (?1 - i) * ?4"
	for _, symbol := range slices.Sorted(maps.Keys(counts)) {
		for _, insert := range []string{
			"orders SELECT ?2, i, 'hh-aged-' || (10000000 + i), -1, " + side + ", 'LIMIT', 'FILLED', '100', '0', '0.2', '0.2', '20', " + at + ", " + at,
			"fills SELECT ?2, i, i, " + side + ", '100', '0.2', '0.02', 'USDT', 1, " + at,
		} {
			exec(numbers+"INSERT INTO "+insert+" FROM n", counts[symbol], symbol, int64(a.now), int64(period)/int64(counts[symbol]))
		}
	}
	for _, statement := range after {
		exec(statement)
	}
	return err
}

// equity adds the profit of every hour, and of every minute for two days.
func (a ager) equity(ctx context.Context, tx sqlite.Tx) error {
	for step, period := range map[exchange.Micros]exchange.Micros{exchange.Hour: AgedTime, exchange.Minute: 2 * exchange.Day} {
		_, err := tx.Exec(ctx, numbers+`INSERT OR IGNORE INTO equity SELECT asset, ?2 - i * ?3, format('%d.25', -i * ?3 / 3600000000), '-1.5' FROM asset_risks, n`,
			int64(period/step), int64(a.now-a.now%step), int64(step))
		if err != nil {
			return err
		}
	}
	return nil
}

// candles adds the candles of a period. Every thousandth is missing, as when nothing was traded.
func (a ager) candles(ctx context.Context, tx sqlite.Tx, symbol string, minutes int, period exchange.Micros) error {
	prices := []decimal.Decimal{dec("100"), dec("100.25"), dec("100.5"), dec("101"), dec("100.75"), dec("99.5"), dec("99.75")}
	high, low, length := dec("102"), dec("99"), exchange.Minutes(minutes)
	var batch []*exchange.Candle
	for at, i := exchange.CandleStart(a.now-period, minutes), 1; at+length <= a.now; at, i = at+length, i+1 {
		if i%1000 != 0 {
			batch = append(batch, &exchange.Candle{Symbol: symbol, Minutes: minutes, StartTime: at,
				Open: prices[(i-1)%len(prices)], High: high, Low: low, Close: prices[i%len(prices)], Volume: prices[i%5], Trades: int64(4 + i%50)})
		}
		if len(batch) == market.MaxCandleBlock || at+2*length > a.now {
			if _, err := market.WriteCandles(ctx, tx, batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
	}
	return nil
}

func dec(text string) decimal.Decimal { return decimal.RequireFromString(text) }
