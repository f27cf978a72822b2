package market

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// TradeSpan describes stored trades with consecutive ids.
type TradeSpan struct {
	exchange.IDRun
	From exchange.Micros `json:"from"` // time of the first trade
	To   exchange.Micros `json:"to"`   // time of the last trade
}

// Inventory describes the stored trades of a symbol.
type Inventory struct {
	Stored    exchange.IDSet
	Imported  exchange.IDSet // also those that a download has not stored yet
	Collected []TradeSpan    // the stored trades that are not imported, in order
}

// Inventory describes the stored trades of symbol. Spans are split at the given times, unless the block there is damaged.
func (db *DB) Inventory(ctx context.Context, symbol string, splits ...exchange.Micros) (inv Inventory, err error) {
	db.flushToRead(ctx, symbol)
	s := tradeSeries(symbol)
	err = db.file.View(ctx, func(q sqlite.Querier) error {
		spans, err := db.tradeSpans(ctx, q, s)
		if err != nil {
			return err
		}
		if inv.Imported, err = s.kept(ctx, q); err != nil {
			return err
		}
		for _, p := range spans {
			inv.Stored = append(inv.Stored, p.IDRun)
			for _, ids := range (exchange.IDSet{p.IDRun}).Without(inv.Imported) {
				part, err := s.subspan(ctx, q, p, ids)
				if err != nil {
					return err
				}
				inv.Collected = append(inv.Collected, part)
			}
		}
		for _, at := range splits {
			if inv.Collected, err = s.split(ctx, q, inv.Collected, at); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return Inventory{}, fmt.Errorf("list the trades of %s: %w", symbol, err)
	}
	return inv, nil
}

// MissingTrades returns those of the ids that are not stored. It reads a row for each block with some of them. It flushes
// only if some are not in the file, because each report of watermarks calls it for all symbols.
func (db *DB) MissingTrades(ctx context.Context, symbol string, ids exchange.IDRun) (exchange.IDSet, error) {
	if missing, err := db.missingInFile(ctx, symbol, ids); err != nil || len(missing) == 0 {
		return missing, err
	}
	if err := db.writeBuffer(ctx, symbol); err != nil {
		return nil, err
	}
	return db.missingInFile(ctx, symbol, ids)
}

func (db *DB) missingInFile(ctx context.Context, symbol string, ids exchange.IDRun) (exchange.IDSet, error) {
	spans, err := tradeSeries(symbol).appendSpans(ctx, db.file, nil, ids)
	if err != nil {
		return nil, fmt.Errorf("find missing trades of %s: %w", symbol, err)
	}
	var stored exchange.IDSet
	for _, p := range spans {
		stored = append(stored, p.IDRun)
	}
	return exchange.IDs(ids.First, ids.End).Without(stored), nil
}

// tradeSpans returns all spans of a series. Usually there is one, or trades have only been appended since the last call.
// The number of stored trades shows both, and then older blocks are not read.
func (db *DB) tradeSpans(ctx context.Context, q sqlite.Querier, s series) (spans []TradeSpan, err error) {
	all, ok, err := s.extent(ctx, q)
	if err != nil || !ok {
		return nil, err
	}
	var count int64
	if err := q.Row(ctx, "SELECT count FROM history_counts WHERE symbol = ? AND kind = ? AND minutes = 0", s.args()...).Scan(&count); err != nil {
		return nil, err
	}
	if count == all.last-all.first+1 {
		return []TradeSpan{{exchange.IDRun{First: all.first, End: all.last + 1}, all.firstTime, all.lastTime}}, nil
	}
	if cached, ok := db.spans.Load(s); ok {
		spans = slices.Clone(cached.([]TradeSpan))
		if spans, err = s.appendSpans(ctx, q, spans, exchange.IDRun{First: spans[len(spans)-1].End, End: math.MaxInt64}); err != nil {
			return nil, err
		}
	}
	for _, p := range spans {
		count -= p.End - p.First
	}
	if count != 0 || len(spans) == 0 || spans[0].First != all.first {
		if spans, err = s.appendSpans(ctx, q, nil, exchange.IDRun{End: math.MaxInt64}); err != nil || len(spans) == 0 {
			return nil, err
		}
	}
	db.spans.Store(s, spans)
	return spans, nil
}

// appendSpans extends spans by the blocks that have some of the ids.
func (s series) appendSpans(ctx context.Context, q sqlite.Querier, spans []TradeSpan, ids exchange.IDRun) ([]TradeSpan, error) {
	err := q.Each(ctx, func(row sqlite.Scanner) error {
		p, err := scanSpan(row)
		if last := len(spans) - 1; last >= 0 && p.first <= spans[last].End {
			spans[last].End, spans[last].To = p.last+1, p.lastTime
		} else {
			spans = append(spans, TradeSpan{exchange.IDRun{First: p.first, End: p.last + 1}, p.firstTime, p.lastTime})
		}
		return err
	}, s.spans()+" AND last_id >= ?3 AND last_id < ?4 + ?5 AND first_id < ?4"+s.order(), s.args(ids.First, ids.End, MaxTradeBlock)...)
	return spans, err
}

// split divides the span that has trades both before a time and from it on.
func (s series) split(ctx context.Context, q sqlite.Querier, spans []TradeSpan, at exchange.Micros) ([]TradeSpan, error) {
	i := slices.IndexFunc(spans, func(p TradeSpan) bool { return p.From < at && at <= p.To })
	if i < 0 {
		return spans, nil
	}
	p := spans[i]
	id, err := s.keyAtTime(ctx, q, at)
	if err != nil && !errors.Is(err, sqlite.ErrCorrupt) {
		return nil, err
	}
	if id <= p.First || id >= p.End {
		return spans, nil
	}
	before, err := s.subspan(ctx, q, p, exchange.IDRun{First: p.First, End: id})
	if err != nil {
		return nil, err
	}
	after, err := s.subspan(ctx, q, p, exchange.IDRun{First: id, End: p.End})
	return slices.Replace(spans, i, i+1, before, after), err
}

// subspan returns the part of p that has the ids. An end in a damaged block keeps the time of p.
func (s series) subspan(ctx context.Context, q sqlite.Querier, p TradeSpan, ids exchange.IDRun) (_ TradeSpan, err error) {
	readTime := func(id int64, into *exchange.Micros) error {
		b, err := s.blockFrom(ctx, q, id)
		if trades, damaged := b.decodeTrades(nil); err == nil && damaged == nil && b.first <= id {
			*into = trades[id-b.first].Time
		}
		return err
	}
	if ids.First > p.First {
		err = readTime(ids.First, &p.From)
	}
	if ids.End < p.End && err == nil {
		err = readTime(ids.End-1, &p.To)
	}
	p.IDRun = ids
	return p, err
}
