package reports

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/market"
)

// PastCandles is the part of an exchange that reports need.
type PastCandles interface {
	// CandlesBefore is that of exchange.Exchange.
	CandlesBefore(ctx context.Context, symbol string, minutes int, before exchange.Micros) ([]exchange.Candle, error)
}

// candleReader reads stored candles, and asks the exchange for those that are missing. So a node needs no history of its own.
type candleReader struct {
	stored *market.DB
	source PastCandles
	now    exchange.Micros
}

// read returns the candles that start in [from, to), oldest first. With an error, it returns those that it has found.
func (r candleReader) read(ctx context.Context, symbol string, minutes int, from, to exchange.Micros) ([]exchange.UnitCandle, error) {
	length, current := exchange.Minutes(minutes), exchange.CandleStart(r.now, minutes)
	from, to = max(from, 0), min(to, current+1)
	if from >= to {
		return nil, nil
	}
	var stored, fetched []exchange.UnitCandle
	err := r.stored.CandleBatches(ctx, symbol, minutes, from, min(to, current), func(batch []exchange.UnitCandle) error {
		stored = append(stored, batch...)
		return nil
	})
	block, covered := exchange.CandlePageSize*length, to+length
	for at := exchange.CandleStart(to-1, minutes); at >= from && err == nil; at -= length {
		if _, found := slices.BinarySearchFunc(stored, at, startsAt); found {
			continue
		}
		before := at + length
		if end := at - at%block + block; end < min(covered, to) { // the next report can find the same page in the cache
			before = end
		}
		var page []exchange.Candle
		page, err = r.source.CandlesBefore(ctx, symbol, minutes, before)
		if len(page) == 0 || page[0].StartTime >= before {
			break
		}
		for i := range page {
			if c := &page[i]; from <= c.StartTime && c.StartTime < to {
				fetched = append(fetched, c.InUnits())
			}
		}
		at, covered = min(at+length, page[0].StartTime), before
	}
	all := append(fetched, stored...)
	slices.SortStableFunc(all, func(a, b exchange.UnitCandle) int { return startsAt(a, b.StartTime) })
	return slices.CompactFunc(all, func(a, b exchange.UnitCandle) bool { return a.StartTime == b.StartTime }), err
}

func startsAt(c exchange.UnitCandle, t exchange.Micros) int { return cmp.Compare(c.StartTime, t) }

// shortestCandle returns the shortest timeframe with at most count candles in a span of time, or else a day.
func shortestCandle(span exchange.Micros, count int) (minutes int) {
	for _, minutes = range exchange.CandleMinutes {
		if span < exchange.Minutes(minutes*(count-1)) {
			break
		}
	}
	return minutes
}

func inDecimals(candles []exchange.UnitCandle, symbol string, minutes int) []exchange.Candle {
	all := make([]exchange.Candle, len(candles))
	for i := range candles {
		all[i] = candles[i].Candle(symbol, minutes)
	}
	return all
}
