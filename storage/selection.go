package storage

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strings"

	"hedgehog/exchange"
	"hedgehog/strategy"
)

// Selection selects stored rows. Zero fields select all.
type Selection struct {
	Symbol string
	From   exchange.Micros // minimum time
	To     exchange.Micros // time is before this
}

// where returns the WHERE clause and its arguments. column has the time of a row.
func (s Selection) where(column string) (condition string, args []any) {
	conditions := []string{"true"}
	if s.Symbol != "" {
		conditions, args = append(conditions, "symbol = ?"), append(args, s.Symbol)
	}
	if s.From != 0 {
		conditions, args = append(conditions, column+" >= ?"), append(args, int64(s.From))
	}
	if s.To != 0 {
		conditions, args = append(conditions, column+" < ?"), append(args, int64(s.To))
	}
	return " WHERE " + strings.Join(conditions, " AND "), args
}

// selectedSymbols returns the selected symbol, or all symbols in the table, sorted.
func (db *DB) selectedSymbols(ctx context.Context, s Selection, table string) ([]string, error) {
	if s.Symbol != "" {
		return []string{s.Symbol}, nil
	}
	symbols, err := db.symbolsIn(ctx, table)
	if err != nil {
		return nil, fmt.Errorf("read symbols in %s: %w", table, err)
	}
	return symbols, nil
}

// SelectTrades returns an iterator over the selected trades, sorted by symbol and id. It
// reads like Trades.
func (db *DB) SelectTrades(ctx context.Context, s Selection) iter.Seq2[exchange.TradeEvent, error] {
	return func(yield func(exchange.TradeEvent, error) bool) {
		symbols, err := db.selectedSymbols(ctx, s, "trades")
		if err != nil {
			yield(exchange.TradeEvent{}, err)
			return
		}
		for _, symbol := range symbols {
			for t, err := range db.Trades(ctx, symbol, TradeRange{From: s.From, To: s.To}) {
				if !yield(t, err) || err != nil {
					return
				}
			}
		}
	}
}

// AggTrade is an aggregate trade with its symbol.
type AggTrade struct {
	Symbol string
	exchange.AggTrade
}

// SelectAggTrades returns an iterator over the selected aggregate trades, sorted by symbol
// and id. It reads like Trades.
func (db *DB) SelectAggTrades(ctx context.Context, s Selection) iter.Seq2[AggTrade, error] {
	return func(yield func(AggTrade, error) bool) {
		symbols, err := db.selectedSymbols(ctx, s, "trades")
		for i := 0; err == nil && i < len(symbols); i++ {
			err = db.eachBlock(ctx, aggTradeSeries(symbols[i]), TradeRange{From: s.From, To: s.To}, func(b block, from, end int64) error {
				t, err := b.decodeList()
				if err != nil {
					return err
				}
				for at := from - b.first; at < end-b.first; at++ {
					agg := exchange.AggTrade{Trade: t.trades[at], FirstID: t.parts[at].first, LastID: t.parts[at].last}
					if !yield(AggTrade{symbols[i], agg}, nil) {
						return errStop
					}
				}
				return nil
			})
		}
		if err != nil && !errors.Is(err, errStop) {
			yield(AggTrade{}, err)
		}
	}
}

// SelectCandles returns an iterator over the selected candles of the given length, or of
// all lengths if minutes is 0, sorted by symbol, length and start time. It reads like CandleBatches.
func (db *DB) SelectCandles(ctx context.Context, s Selection, minutes int) iter.Seq2[exchange.Candle, error] {
	return func(yield func(exchange.Candle, error) bool) {
		all, err := collect(ctx, db.reader, func(row scanner) (s series, err error) { return s, row.Scan(&s.symbol, &s.minutes) },
			"SELECT DISTINCT symbol, minutes FROM candle_blocks WHERE ?1 IN ('', symbol) AND ?2 IN (0, minutes) ORDER BY symbol, minutes", s.Symbol, minutes)
		if err != nil {
			err = fmt.Errorf("read candles: %w", classify(err))
		}
		for i := 0; err == nil && i < len(all); i++ {
			symbol, minutes := all[i].symbol, all[i].minutes
			err = db.CandleBatches(ctx, symbol, minutes, s.From, s.To, func(page []exchange.UnitCandle) error {
				for _, c := range page {
					if !yield(c.Candle(symbol, minutes), nil) {
						return errStop
					}
				}
				return nil
			})
		}
		if err != nil && !errors.Is(err, errStop) {
			yield(exchange.Candle{}, err)
		}
	}
}

// SelectOrders returns an iterator over the selected orders, sorted by symbol and id. Their
// time is when the exchange accepted them. Unlike SelectTrades, this and the following methods
// hold a connection until the loop ends.
func (db *DB) SelectOrders(ctx context.Context, s Selection) iter.Seq2[exchange.Order, error] {
	where, args := s.where("order_time")
	return stream(ctx, db, "orders", scanOrder, selectOrders+where+" ORDER BY symbol, order_id", args...)
}

// SelectFills returns an iterator over the selected fills, sorted by symbol, order and
// trade.
func (db *DB) SelectFills(ctx context.Context, s Selection) iter.Seq2[exchange.Fill, error] {
	where, args := s.where("fill_time")
	return stream(ctx, db, "fills", scanFill, selectFills+where+" ORDER BY symbol, order_id, trade_id", args...)
}

// SelectFinishedPositions returns an iterator over the selected finished positions (see
// Earnings), sorted by symbol and end time. Their time is the end time.
func (db *DB) SelectFinishedPositions(ctx context.Context, s Selection) iter.Seq2[*strategy.Position, error] {
	where, args := s.where("end_time")
	return stream(ctx, db, "positions", scanPosition, selectPositions+where+" AND finished = 1 ORDER BY symbol, end_time, book, number", args...)
}

// errStop stops a query after the caller's loop has ended.
var errStop = errors.New("enough rows")

// stream returns an iterator over the rows of the query's result. It reads them one by one.
func stream[T any](ctx context.Context, db *DB, what string, scan func(scanner) (T, error), text string, args ...any) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		err := db.reader.each(ctx, func(row scanner) error {
			v, err := scan(row)
			if err == nil && !yield(v, nil) {
				err = errStop
			}
			return err
		}, text, args...)
		if err != nil && !errors.Is(err, errStop) {
			var zero T
			yield(zero, fmt.Errorf("read %s: %w", what, classify(err)))
		}
	}
}
