package market

import (
	"context"
	"errors"
	"fmt"
	"iter"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// selectedSymbols returns the selected symbol, or all symbols in the table, sorted.
func (db *DB) selectedSymbols(ctx context.Context, s sqlite.Selection, table string) ([]string, error) {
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
func (db *DB) SelectTrades(ctx context.Context, s sqlite.Selection) iter.Seq2[exchange.TradeEvent, error] {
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
func (db *DB) SelectAggTrades(ctx context.Context, s sqlite.Selection) iter.Seq2[AggTrade, error] {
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
						return sqlite.ErrStop
					}
				}
				return nil
			})
		}
		if err != nil && !errors.Is(err, sqlite.ErrStop) {
			yield(AggTrade{}, err)
		}
	}
}

// SelectCandles returns an iterator over the selected candles of the given length, or of
// all lengths if minutes is 0, sorted by symbol, length and start time. It reads like CandleBatches.
func (db *DB) SelectCandles(ctx context.Context, s sqlite.Selection, minutes int) iter.Seq2[exchange.Candle, error] {
	return func(yield func(exchange.Candle, error) bool) {
		db.flushCandles(ctx, s.Symbol)
		all, err := sqlite.Collect(ctx, db.file, func(row sqlite.Scanner) (s series, err error) { return s, row.Scan(&s.symbol, &s.minutes) },
			"SELECT symbol, minutes FROM history_counts WHERE minutes > 0 AND ?1 IN ('', symbol) AND ?2 IN (0, minutes) ORDER BY symbol, minutes", s.Symbol, minutes)
		if err != nil {
			err = fmt.Errorf("read candles: %w", sqlite.Classify(err))
		}
		for i := 0; err == nil && i < len(all); i++ {
			symbol, minutes := all[i].symbol, all[i].minutes
			err = db.CandleBatches(ctx, symbol, minutes, s.From, s.To, func(page []exchange.UnitCandle) error {
				for _, c := range page {
					if !yield(c.Candle(symbol, minutes), nil) {
						return sqlite.ErrStop
					}
				}
				return nil
			})
		}
		if err != nil && !errors.Is(err, sqlite.ErrStop) {
			yield(exchange.Candle{}, err)
		}
	}
}

// SelectOrders returns an iterator over the selected orders, sorted by symbol and id. Their
// time is when the exchange accepted them. Unlike SelectTrades, this and the following methods
// hold a connection until the loop ends.
func (db *DB) SelectOrders(ctx context.Context, s sqlite.Selection) iter.Seq2[exchange.Order, error] {
	where, args := s.Where("order_time")
	return sqlite.Stream(ctx, db.file, "orders", scanOrder, selectOrders+where+" ORDER BY symbol, order_id", args...)
}

// SelectFills returns an iterator over the selected fills, sorted by symbol, order and
// trade.
func (db *DB) SelectFills(ctx context.Context, s sqlite.Selection) iter.Seq2[exchange.Fill, error] {
	where, args := s.Where("fill_time")
	return sqlite.Stream(ctx, db.file, "fills", scanFill, selectFills+where+" ORDER BY symbol, order_id, trade_id", args...)
}
