package market

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/exchange/human"
)

// LastCandle returns the latest stored candle of symbol with the given length; ok is false
// if there is none. It skips damaged blocks, so that their candles are built again.
func (db *DB) LastCandle(ctx context.Context, symbol string, minutes int) (c exchange.Candle, ok bool, err error) {
	db.flushCandles(ctx, symbol)
	for upTo := int64(math.MaxInt64); upTo >= 0; {
		b, err := candleSeries(symbol, minutes).candleBlockUpTo(ctx, db.file, upTo)
		if err != nil {
			return exchange.Candle{}, false, fmt.Errorf("last %s candle of %s: %w", symbol, human.Count(minutes, "minute"), err)
		}
		if b.row == 0 {
			break
		}
		if candles, err := b.decode(nil); err == nil {
			return candles[b.count-1].Candle(symbol, minutes), true, nil
		}
		upTo = b.first - 1
	}
	return exchange.Candle{}, false, nil
}

// CandlePeriod returns the start times of the first and the last stored candle of symbol with the
// given length; ok is false if there are none.
func (db *DB) CandlePeriod(ctx context.Context, symbol string, minutes int) (first, last exchange.Micros, ok bool, err error) {
	db.flushCandles(ctx, symbol)
	all, ok, err := candleSeries(symbol, minutes).extent(ctx, db.file)
	if err != nil {
		return 0, 0, false, fmt.Errorf("read extent of the %s candles of %s: %w", symbol, human.Count(minutes, "minute"), err)
	}
	return all.firstTime, all.lastTime, ok, nil
}

// CandleRange selects stored candles. Zero fields select all.
type CandleRange struct {
	From  exchange.Micros // minimum start time
	To    exchange.Micros // start time is before this
	Limit int             // maximum number of candles, the latest of the range; 0: no limit
}

// Candles returns the selected candles of symbol with the given length, sorted by time.
func (db *DB) Candles(ctx context.Context, symbol string, minutes int, r CandleRange) ([]exchange.Candle, error) {
	db.flushCandles(ctx, symbol)
	var candles []exchange.Candle // latest first
	var buffer []exchange.UnitCandle
	from, end, limit := int64(r.From), cmp.Or(int64(r.To), math.MaxInt64), cmp.Or(r.Limit, math.MaxInt)
	for from < end && len(candles) < limit {
		b, err := candleSeries(symbol, minutes).candleBlockUpTo(ctx, db.file, end-1)
		if err != nil {
			return nil, fmt.Errorf("read %s candles of %s: %w", symbol, human.Count(minutes, "minute"), err)
		}
		if b.row == 0 || b.last < from {
			break
		}
		if buffer, err = b.decode(buffer); err != nil {
			return nil, err
		}
		first, last := countBefore(buffer, from), countBefore(buffer, end)-1
		for i := last; i >= first && len(candles) < limit; i-- {
			candles = append(candles, buffer[i].Candle(symbol, minutes))
		}
		end = b.first
	}
	slices.Reverse(candles)
	return candles, nil
}

// CandleBatches calls batch with the candles of symbol with the given length that start in [from, to), sorted
// by time, up to two thousand at a time. to is 0 for no end. batch must not keep the slice. If batch returns an
// error, CandleBatches stops and returns it unchanged. It needs little memory and holds no connection while
// batch runs.
func (db *DB) CandleBatches(ctx context.Context, symbol string, minutes int, from, to exchange.Micros, batch func([]exchange.UnitCandle) error) error {
	var buffer []exchange.UnitCandle
	end := cmp.Or(int64(to), math.MaxInt64)
	return db.eachCandleBlock(ctx, candleSeries(symbol, minutes), int64(from), end, func(b candleBlock, from int64) (err error) {
		if buffer, err = b.decode(buffer); err != nil {
			return err
		}
		if page := buffer[countBefore(buffer, from):countBefore(buffer, end)]; len(page) > 0 {
			return batch(page)
		}
		return nil
	})
}

// eachCandleBlock calls visit with each block that reaches into [from, end), in order of time. If visit returns
// an error, eachCandleBlock stops and returns it unchanged. Blocks can be joined meanwhile, so visit gets the
// time from which on it has not seen the candles. It must not keep the block's data.
func (db *DB) eachCandleBlock(ctx context.Context, s series, from, end int64, visit func(b candleBlock, from int64) error) error {
	db.flushCandles(ctx, s.symbol)
	var buffer []byte
	for from < end {
		b, err := s.candleBlockFrom(ctx, db.file, buffer, from)
		if err != nil {
			return fmt.Errorf("read %s candles of %s: %w", s.symbol, human.Count(s.minutes, "minute"), err)
		}
		if b.row == 0 || b.first >= end {
			break
		}
		if err := visit(b, from); err != nil {
			return err
		}
		from, buffer = min(b.last, end-1)+1, b.data
	}
	return nil
}
