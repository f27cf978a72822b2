package parts

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"hedgehog/data/collector"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
)

// store adapts the database to the interfaces of the parts, and their types to its rows.
type store struct{ db *storage.DB }

// Write implements collector.Store.
func (s store) Write(ctx context.Context, b collector.Batch) error {
	if len(b.Others) > 0 {
		return fmt.Errorf("store an event of type %T: not known", b.Others[0])
	}
	_, err := s.db.Market.Write(ctx, market.Batch{Trades: b.Trades, Orders: b.Orders, Candles: b.Candles})
	return err
}

// bufferedStore is the store of a symbol's collector. Runner.ReportWatermarks flushes its trades.
type bufferedStore struct {
	store
	symbol string
	paper  bool
}

// Write implements collector.Store.
func (s bufferedStore) Write(ctx context.Context, b collector.Batch) error {
	if len(b.Others) > 0 {
		return s.store.Write(ctx, b)
	}
	err := s.db.Market.WriteBuffered(ctx, s.symbol, market.Batch{Trades: b.Trades, Orders: b.Orders, Candles: b.Candles})
	if err == nil && s.paper && slices.ContainsFunc(b.Orders, func(u *exchange.OrderUpdate) bool { return len(u.Fills) > 0 }) {
		return s.db.File.Commit(ctx) // after a crash, there is no exchange to ask for the fills
	}
	return err
}

// LastCandle implements aggregator.Store.
func (s store) LastCandle(ctx context.Context, symbol string, minutes int) (exchange.Candle, bool, error) {
	return s.db.Market.LastCandle(ctx, symbol, minutes)
}

// LastTradeBefore implements aggregator.Store.
func (s store) LastTradeBefore(ctx context.Context, symbol string, at exchange.Micros) (int64, bool, error) {
	return s.db.Market.LastTradeBefore(ctx, symbol, at)
}

// TradesSince implements aggregator.Store.
func (s store) TradesSince(ctx context.Context, symbol string, from exchange.Micros) iter.Seq2[exchange.TradeEvent, error] {
	return s.db.Market.Trades(ctx, symbol, market.TradeRange{From: from})
}

// StoreMissed implements aggregator.Store.
func (s store) StoreMissed(ctx context.Context, symbol string, trades []*exchange.TradeEvent) error {
	set, err := s.db.Replicated.Settings(ctx, symbol)
	if err != nil || !set.Collecting.TradeEvents {
		return err
	}
	return s.Write(ctx, collector.Batch{Trades: trades})
}

// StoreCandles implements aggregator.Store.
func (s store) StoreCandles(ctx context.Context, symbol string, candles []exchange.Candle) error {
	set, err := s.db.Replicated.Settings(ctx, symbol)
	if err != nil || !set.Collecting.OHLC {
		return err
	}
	var b collector.Batch
	for i := range candles {
		b.Candles = append(b.Candles, &candles[i])
	}
	return s.Write(ctx, b)
}

// OpenOrders implements streamer.OrderStore.
func (s store) OpenOrders(ctx context.Context, symbol string) ([]exchange.Order, error) {
	return s.db.Market.Orders(ctx, market.OrderFilter{Symbol: symbol, OpenOnly: true})
}

// LatestOrders implements streamer.OrderStore.
func (s store) LatestOrders(ctx context.Context, symbol string, limit int) ([]exchange.Order, error) {
	return s.db.Market.Orders(ctx, market.OrderFilter{Symbol: symbol, Limit: limit})
}

// StoreOrder implements streamer.OrderStore.
func (s store) StoreOrder(ctx context.Context, u *exchange.OrderUpdate) error {
	return s.Write(ctx, collector.Batch{Orders: []*exchange.OrderUpdate{u}})
}

// StoredOrder implements streamer.OrderStore.
func (s store) StoredOrder(ctx context.Context, symbol string, id int64) (exchange.Order, decimal.Decimal, bool, error) {
	o, ok, err := s.db.Market.Order(ctx, symbol, id)
	if err != nil || !ok {
		return o, decimal.Zero, false, err
	}
	fills, err := s.db.Market.Fills(ctx, symbol, id)
	if err != nil {
		return o, decimal.Zero, false, err
	}
	filled := decimal.Zero
	for _, f := range fills {
		filled = filled.Add(f.Quantity)
	}
	return o, filled, true, nil
}

// collectedStore is an aggregator.Store without imported trades. These can be from another exchange, and candles reach every node.
type collectedStore struct{ store }

// LastTradeBefore implements aggregator.Store.
func (s collectedStore) LastTradeBefore(ctx context.Context, symbol string, at exchange.Micros) (int64, bool, error) {
	id, ok, err := s.store.LastTradeBefore(ctx, symbol, at)
	if !ok {
		return 0, false, err
	}
	for _, err := range s.db.Market.CollectedTrades(ctx, symbol, exchange.IDRun{First: id, End: id + 1}) {
		if errors.Is(err, sqlite.ErrCorrupt) { // only the id is needed
			err = nil
		}
		return id, err == nil, err
	}
	return 0, false, nil
}

// TradesSince implements aggregator.Store.
func (s collectedStore) TradesSince(ctx context.Context, symbol string, from exchange.Micros) iter.Seq2[exchange.TradeEvent, error] {
	before, ok, err := s.store.LastTradeBefore(ctx, symbol, from)
	if err != nil {
		return func(yield func(exchange.TradeEvent, error) bool) { yield(exchange.TradeEvent{}, err) }
	}
	if !ok {
		before = -1
	}
	return s.db.Market.CollectedTrades(ctx, symbol, exchange.IDRun{First: before + 1, End: math.MaxInt64})
}
