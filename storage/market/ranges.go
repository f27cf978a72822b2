package market

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// maxHoles is the maximum number of holes that a Range lists.
const maxHoles = 100

// Range describes the stored rows of one kind of history of a symbol.
type Range struct {
	Symbol    string          `json:"symbol"`
	Kind      string          `json:"kind"`              // KindTrades, KindAggTrades, KindCandles or KindFunding
	Minutes   int             `json:"minutes,omitempty"` // length of the candles
	Count     int64           `json:"count"`
	FirstID   int64           `json:"first_id,omitempty"` // 0 for candles
	LastID    int64           `json:"last_id,omitempty"`  // 0 for candles
	FirstTime exchange.Micros `json:"first_time"`         // for candles, the start time
	LastTime  exchange.Micros `json:"last_time"`          // for candles, the start time
	Missing   int64           `json:"missing"`            // number of missing rows between the first and the last
	HoleCount int64           `json:"hole_count"`
	Holes     []Hole          `json:"holes"` // the first 100
}

// Hole is a run of missing rows between two stored ones. A hole in candles may be a time
// without trades.
type Hole struct {
	FirstID int64           `json:"first_id,omitempty"` // first missing id; 0 for candles
	LastID  int64           `json:"last_id,omitempty"`  // last missing id; 0 for candles
	Missing int64           `json:"missing"`
	After   exchange.Micros `json:"after"`  // time of the last row before the hole
	Before  exchange.Micros `json:"before"` // time of the first row after the hole
}

// Ranges describes the stored history of symbol: trades, aggregate trades, the candles
// of each length and funding rates, without those that have no rows. It decodes only blocks in which candles
// are missing.
func (db *DB) Ranges(ctx context.Context, symbol string) ([]Range, error) {
	db.flushToRead(ctx, symbol)
	var all []Range
	for _, s := range allSeries(symbol) {
		r, err := db.readRange(ctx, s, func(Hole) bool { return true })
		if err != nil {
			return nil, fmt.Errorf("read ranges of %s: %s: %w", symbol, s.kind, err)
		}
		if r.Count > 0 {
			all = append(all, r)
		}
	}
	r, err := db.fundingRange(ctx, symbol)
	if r.Count > 0 {
		all = append(all, r)
	}
	return all, err
}

// Range is Ranges for the trades, the aggregate trades or the candles of one length. It calls keep for each hole, in order.
// If that returns false, the hole counts only in Missing.
func (db *DB) Range(ctx context.Context, symbol, kind string, minutes int, keep func(Hole) bool) (Range, error) {
	db.flushToRead(ctx, symbol)
	r, err := db.readRange(ctx, series{symbol, kind, minutes, max(1, int64(exchange.Minutes(minutes)))}, keep)
	if err != nil {
		return Range{}, fmt.Errorf("read range of %s: %s: %w", symbol, kind, err)
	}
	return r, nil
}

// Extents is like Ranges for trades and candles, but does not look for the holes, and so reads only the ends of the history.
func (db *DB) Extents(ctx context.Context, symbol string) (all []Range, err error) {
	db.flushToRead(ctx, symbol)
	err = db.file.View(ctx, func(q sqlite.Querier) error {
		for _, s := range allSeries(symbol) {
			r := Range{Symbol: s.symbol, Kind: s.kind, Minutes: s.minutes}
			err := q.Row(ctx, "SELECT count FROM history_counts WHERE symbol = ? AND kind = ? AND minutes = ? AND count > 0", s.symbol, s.kind, s.minutes).Scan(&r.Count)
			if sqlite.IsNoRows(err) {
				continue
			}
			if err != nil {
				return err
			}
			p, _, err := s.extent(ctx, q)
			if err != nil {
				return err
			}
			r.FirstTime, r.LastTime, r.Missing = p.firstTime, p.lastTime, (p.last-p.first)/s.step+1-r.Count
			if s.kind != KindCandles {
				r.FirstID, r.LastID = p.first, p.last
			}
			all = append(all, r)
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read extents of %s: %w", symbol, err)
	}
	return all, nil
}

// TradePeriod returns the times of the first and the last stored trade of symbol. If there are
// no trades, it returns those of the aggregate trades, or 0 and 0 if there are none either.
func (db *DB) TradePeriod(ctx context.Context, symbol string) (first, last exchange.Micros, err error) {
	db.flushToRead(ctx, symbol)
	for _, s := range []series{tradeSeries(symbol), aggTradeSeries(symbol)} {
		all, ok, err := s.extent(ctx, db.file)
		if err != nil {
			return 0, 0, fmt.Errorf("read extent of the %s of %s: %w", s.kind, symbol, err)
		}
		if ok {
			return all.firstTime, all.lastTime, nil
		}
	}
	return 0, 0, nil
}

// HistorySymbols returns the symbols that have stored trades, aggregate trades, candles or funding rates,
// sorted.
func (db *DB) HistorySymbols(ctx context.Context) ([]string, error) {
	all := make(map[string]bool)
	for _, table := range []string{"trades", "candle_blocks", "funding_rates"} {
		symbols, err := db.symbolsIn(ctx, table)
		if err != nil {
			return nil, fmt.Errorf("symbols with history: %w", err)
		}
		for _, symbol := range symbols {
			all[symbol] = true
		}
	}
	return slices.Sorted(maps.Keys(all)), nil
}

// symbolsIn returns the symbols in the table, sorted. It looks up each one through the
// index, because SELECT DISTINCT would read all rows.
func (db *DB) symbolsIn(ctx context.Context, table string) ([]string, error) {
	return sqlite.Collect(ctx, db.file, func(row sqlite.Scanner) (symbol string, err error) { return symbol, row.Scan(&symbol) },
		fmt.Sprintf(`WITH RECURSIVE found(symbol) AS (
			SELECT min(symbol) FROM %[1]s
			UNION ALL
			SELECT (SELECT min(symbol) FROM %[1]s WHERE symbol > found.symbol) FROM found WHERE symbol IS NOT NULL
		) SELECT symbol FROM found WHERE symbol IS NOT NULL`, table))
}

func (db *DB) readRange(ctx context.Context, s series, keep func(Hole) bool) (Range, error) {
	r := Range{Symbol: s.symbol, Kind: s.kind, Minutes: s.minutes, Holes: []Hole{}}
	var last span
	add := func(p span, count int64) {
		if r.Count == 0 {
			r.FirstID, r.FirstTime = p.first, p.firstTime
		} else if p.first > last.last+s.step {
			if h := s.holeBetween(last, p); keep(h) {
				r.addHole(h)
			} else {
				r.Missing += h.Missing
			}
		}
		r.Count += count
		r.LastID, r.LastTime, last = p.last, p.lastTime, p
	}
	if s.kind == KindCandles {
		err := db.eachCandleRun(ctx, s, add)
		r.FirstID, r.LastID = 0, 0
		return r, err
	}
	err := db.file.Each(ctx, func(row sqlite.Scanner) error {
		p, err := scanSpan(row)
		add(p, p.last-p.first+1)
		return err
	}, s.spans()+s.order(), s.args()...)
	return r, err
}

// eachCandleRun calls visit with runs of consecutive candles and their number, in order of time. A damaged
// block counts as one run.
func (db *DB) eachCandleRun(ctx context.Context, s series, visit func(p span, count int64)) error {
	var buffer []exchange.UnitCandle
	return db.file.Each(ctx, func(row sqlite.Scanner) (err error) {
		b := candleBlock{block: block{series: s}}
		if err := row.Scan(&b.first, &b.last, &b.count, &b.data); err != nil {
			return err
		}
		if b.data != nil {
			buffer, err = b.decode(buffer)
		}
		if b.data == nil || err != nil {
			visit(span{b.first, b.last, exchange.Micros(b.first), exchange.Micros(b.last)}, int64(b.count))
			return nil
		}
		for _, c := range buffer {
			visit(span{int64(c.StartTime), int64(c.StartTime), c.StartTime, c.StartTime}, 1)
		}
		return nil
	}, `SELECT first_time, last_time, count, iif(last_time - first_time = (count - 1) * ?3, NULL, data)
		FROM candle_blocks WHERE symbol = ?1 AND minutes = ?2 ORDER BY first_time`, s.args(s.step)...)
}

func (s series) holeBetween(before, after span) Hole {
	h := Hole{Missing: (after.first-before.last)/s.step - 1, After: before.lastTime, Before: after.firstTime}
	if s.kind != KindCandles {
		h.FirstID, h.LastID = before.last+1, after.first-1
	}
	return h
}

// addHole counts a hole, and lists it unless the list is full.
func (r *Range) addHole(h Hole) {
	r.HoleCount++
	r.Missing += h.Missing
	if len(r.Holes) < maxHoles {
		r.Holes = append(r.Holes, h)
	}
}

// TradeRuns calls visit with runs of consecutive trades of symbol, in order of their ids, from
// the given id on. damaged trades are stored but cannot be read. If visit returns an error,
// TradeRuns stops and returns it.
func (db *DB) TradeRuns(ctx context.Context, symbol string, from int64, visit func(first, last int64, damaged bool) error) error {
	return db.eachBlock(ctx, tradeSeries(symbol), TradeRange{FromID: from}, func(b block, first, end int64) error {
		_, ok := b.columns()
		return visit(first, end-1, !ok)
	})
}
