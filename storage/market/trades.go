package market

import (
	"cmp"
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"iter"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// PutTrades stores trades of symbol, sorted by id, in one transaction and returns the number
// of new ones. If one is stored already with another price, quantity, time or side, it
// returns ErrContradiction and stores nothing. Times are compared in milliseconds if one of
// them has no microseconds: the exchange's streams have milliseconds, its dumps of the same
// trades microseconds.
func (db *DB) PutTrades(ctx context.Context, symbol string, trades []exchange.Trade) (written int64, err error) {
	return db.importTrades(ctx, tradeSeries(symbol), tradeList{trades: trades})
}

// PutAggTrades is like PutTrades, but for aggregate trades.
func (db *DB) PutAggTrades(ctx context.Context, symbol string, agg []exchange.AggTrade) (written int64, err error) {
	t := tradeList{make([]exchange.Trade, len(agg)), make([]idRange, len(agg))}
	for i, a := range agg {
		t.trades[i], t.parts[i] = a.Trade, idRange{a.FirstID, a.LastID}
	}
	return db.importTrades(ctx, aggTradeSeries(symbol), t)
}

func (db *DB) importTrades(ctx context.Context, s series, t tradeList) (written int64, err error) {
	db.flushToRead(ctx, s.symbol)
	for i := 1; i < len(t.trades) && err == nil; i++ {
		if t.trades[i].ID <= t.trades[i-1].ID {
			err = fmt.Errorf("id %d after %d: ids must be ascending", t.trades[i].ID, t.trades[i-1].ID)
		}
	}
	if err == nil {
		err = db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) (err error) {
			written, err = s.put(ctx, tx, t, true)
			return err
		})
	}
	if err != nil {
		return 0, fmt.Errorf("write %d %s of %s: %w", len(t.trades), s.kind, s.symbol, err)
	}
	return written, nil
}

// putTrades stores those of the collected trades that are not stored yet, and returns their
// number.
func putTrades(ctx context.Context, tx sqlite.Tx, events []*exchange.TradeEvent) (written int64, err error) {
	var trades []exchange.Trade
	for i, t := range events {
		trades = append(trades, t.Trade())
		if i+1 < len(events) && events[i+1].Symbol == t.Symbol {
			continue
		}
		slices.SortStableFunc(trades, func(a, b exchange.Trade) int { return cmp.Compare(a.ID, b.ID) })
		trades = slices.CompactFunc(trades, func(a, b exchange.Trade) bool { return a.ID == b.ID })
		n, err := tradeSeries(t.Symbol).put(ctx, tx, tradeList{trades: trades}, false)
		if err != nil {
			return 0, fmt.Errorf("trades of %s: %w", t.Symbol, err)
		}
		written += n
		trades = trades[:0]
	}
	return written, nil
}

// put stores those of the trades that are not stored yet, and returns their number. If check
// is true, put returns ErrContradiction if a stored trade differs, and deletes damaged blocks
// that the trades are in.
func (s series) put(ctx context.Context, tx sqlite.Tx, t tradeList, check bool) (written int64, err error) {
	if err := s.validate(t); err != nil {
		return 0, err
	}
	for len(t.trades) > 0 {
		first, n := t.trades[0].ID, 1
		before, b, err := s.blocksAround(ctx, tx, first, len(t.trades))
		if b.row != 0 && b.first <= first {
			for n < len(t.trades) && t.trades[n].ID <= b.last {
				n++
			}
			if check {
				if err = b.check(t.slice(0, n)); errors.Is(err, sqlite.ErrCorrupt) {
					n, err = 0, b.delete(ctx, tx)
				}
			}
		} else if err == nil {
			for n < len(t.trades) && t.trades[n].ID == first+int64(n) && !(b.row != 0 && t.trades[n].ID == b.first) {
				n++
			}
			written += int64(n)
			err = s.insert(ctx, tx, before, t.slice(0, n))
		}
		if err != nil {
			return 0, err
		}
		t = t.slice(n, len(t.trades))
	}
	return written, nil
}

// blocksAround returns the block that ends just before id, if up to count trades can be joined
// with it, and the block with id or else the next one.
func (s series) blocksAround(ctx context.Context, tx sqlite.Tx, id int64, count int) (before, next block, err error) {
	err = tx.EachRaw(ctx, func(row []driver.Value) error {
		b := block{series: s, row: row[0].(int64), first: row[1].(int64), last: row[2].(int64)}
		b.data, _ = row[3].([]byte)
		switch {
		case b.last >= id && next.row == 0:
			next = b
		case b.last < id && b.data != nil:
			before = b
		}
		return nil
	}, `SELECT rowid, first_id, last_id, iif(first_id <= ?3 AND (last_id >= ?3 OR last_id - first_id + 1 < ?4), data, NULL)
		FROM trades WHERE symbol = ?1 AND kind = ?2 AND last_id >= ?3 - 1 ORDER BY last_id LIMIT 2`, s.symbol, s.kind, id, joinable(count))
	return before, next, err
}

// joinable returns the size from which on a block is not joined with count trades that follow
// it. So few blocks are small, although most trades arrive one by one, and a trade is rewritten
// only a few times after its block has minBlock trades.
func joinable(count int) int64 { return int64(min(max(2*count, minBlock), MaxTradeBlock)) }

// validate returns ErrInvalid if a trade has an impossible value. Ids are checked by the
// database.
func (s series) validate(t tradeList) error {
	for i := range t.trades {
		if !validTrade(t.trades[i]) || t.parts != nil && (t.parts[i].first < 0 || t.parts[i].last < t.parts[i].first) {
			return fmt.Errorf("%w: %s", sqlite.ErrInvalid, s.describe(t, i))
		}
	}
	return nil
}

func validTrade(t exchange.Trade) bool { return t.Price > 0 && t.Quantity > 0 && t.Time > 0 }

// insert stores trades with consecutive ids, none of which is stored, and joins them with the
// block before, if there is one.
func (s series) insert(ctx context.Context, tx sqlite.Tx, before block, t tradeList) error {
	var joined block
	for before.row != 0 {
		stored, err := before.decodeList()
		if err != nil {
			break // a damaged block stays as it is
		}
		if joined.row != 0 {
			if err := joined.delete(ctx, tx); err != nil {
				return err
			}
		}
		joined, t = before, tradeList{append(stored.trades, t.trades...), append(stored.parts, t.parts...)}
		if len(t.trades) < minBlock {
			break
		}
		before, err = s.block(ctx, tx, "last_id = ?3 AND last_id - first_id + 1 < ?4", joined.first-1, joinable(len(t.trades)))
		if err != nil {
			return err
		}
	}
	for len(t.trades) > 0 {
		n := min(MaxTradeBlock, len(t.trades))
		b := newBlock(s, t.slice(0, n))
		firstTime, lastTime := int64(t.trades[0].Time), int64(t.trades[n-1].Time)
		var err error
		if joined.row != 0 {
			_, err = tx.Exec(ctx, "UPDATE trades SET last_id = ?, last_time = ?, data = ? WHERE rowid = ?", b.last, lastTime, b.data, joined.row)
			joined.row = 0
		} else {
			_, err = tx.Exec(ctx, "INSERT INTO trades (symbol, kind, first_id, last_id, first_time, last_time, data) VALUES (?, ?, ?, ?, ?, ?, ?)",
				s.symbol, s.kind, b.first, b.last, firstTime, lastTime, b.data)
		}
		if err != nil {
			return err
		}
		t = t.slice(n, len(t.trades))
	}
	return nil
}

// block returns the first block that meets the condition. Its row is 0 if there is none. args
// are ?3 and up.
func (s series) block(ctx context.Context, q sqlite.Querier, condition string, args ...any) (b block, err error) {
	b.series = s
	err = q.Row(ctx, "SELECT rowid, first_id, last_id, data FROM trades WHERE symbol = ?1 AND kind = ?2 AND "+condition, s.args(args...)...).
		Scan(&b.row, &b.first, &b.last, &b.data)
	if sqlite.IsNoRows(err) {
		return b, nil
	}
	return b, err
}

// blockFrom returns the block with the given id, or the next one if the trade is not stored.
func (s series) blockFrom(ctx context.Context, q sqlite.Querier, id int64) (block, error) {
	return s.block(ctx, q, "last_id >= ?3 ORDER BY last_id LIMIT 1", id)
}

func (b block) delete(ctx context.Context, tx sqlite.Tx) error {
	_, err := tx.Exec(ctx, "DELETE FROM "+b.table()+" WHERE rowid = ?", b.row)
	return err
}

// check returns ErrContradiction if one of the trades, which must have ids in the block,
// differs from the stored one.
func (b block) check(given tradeList) error {
	stored, err := b.decodeList()
	if err != nil {
		return err
	}
	for i := range given.trades {
		at := int(given.trades[i].ID - b.first)
		if !sameTrade(stored.trades[at], given.trades[i]) || given.parts != nil && stored.parts[at] != given.parts[i] {
			return fmt.Errorf("%w: stored is %s, given is %s", ErrContradiction, b.describe(stored, at), b.describe(given, i))
		}
	}
	return nil
}

func sameTrade(a, b exchange.Trade) bool {
	if a.Time%1000 == 0 || b.Time%1000 == 0 {
		a.Time, b.Time = a.Time/1000, b.Time/1000
	}
	return a == b
}

// describe returns the trade with index i as text, for errors.
func (s series) describe(t tradeList, i int) string {
	trade := t.trades[i]
	text := fmt.Sprintf("%s %d of %s: %s at %s, time %d, buyer is maker: %t", s.kind, trade.ID, s.symbol, trade.Quantity, trade.Price, trade.Time, trade.BuyerIsMaker)
	if t.parts != nil {
		text += fmt.Sprintf(", trades %d to %d", t.parts[i].first, t.parts[i].last)
	}
	return text
}

// LastTradeID returns the highest stored trade id of symbol; ok is false if no trades are
// stored.
func (db *DB) LastTradeID(ctx context.Context, symbol string) (id int64, ok bool, err error) {
	db.flushToRead(ctx, symbol)
	var last sql.NullInt64
	err = db.file.Row(ctx, "SELECT max(last_id) FROM trades WHERE symbol = ? AND kind = ?", symbol, KindTrades).Scan(&last)
	if err != nil {
		return 0, false, fmt.Errorf("last trade of %s: %w", symbol, err)
	}
	return last.Int64, last.Valid, nil
}

// LastTradeBefore returns the id of the last stored trade of symbol before the given time;
// ok is false if there is none.
func (db *DB) LastTradeBefore(ctx context.Context, symbol string, at exchange.Micros) (id int64, ok bool, err error) {
	db.flushToRead(ctx, symbol)
	s := tradeSeries(symbol)
	all, ok, err := s.extent(ctx, db.file)
	if err == nil && ok {
		id, err = s.keyAtTime(ctx, db.file, at)
	}
	if err != nil {
		return 0, false, fmt.Errorf("last trade of %s before %d: %w", symbol, at, err)
	}
	if id <= all.first {
		return 0, false, nil
	}
	return id - 1, true, nil
}

// TradeStats counts the stored trades of a symbol.
type TradeStats struct {
	Count   int64
	FirstID int64 // 0 if Count is 0
	LastID  int64 // 0 if Count is 0
	// Missing is the number of ids between FirstID and LastID that are not stored.
	Missing int64
}

// TradeStats counts the stored trades of symbol.
func (db *DB) TradeStats(ctx context.Context, symbol string) (TradeStats, error) {
	db.flushToRead(ctx, symbol)
	var s TradeStats
	err := db.file.Row(ctx, `SELECT coalesce(sum(last_id - first_id + 1), 0), coalesce(min(first_id), 0), coalesce(max(last_id), 0)
		FROM trades WHERE symbol = ? AND kind = ?`, symbol, KindTrades).Scan(&s.Count, &s.FirstID, &s.LastID)
	if err != nil {
		return TradeStats{}, fmt.Errorf("count trades of %s: %w", symbol, err)
	}
	if s.Count > 0 {
		s.Missing = s.LastID - s.FirstID + 1 - s.Count
	}
	return s, nil
}

// TradeRange selects stored trades of a symbol. Zero fields select all.
type TradeRange struct {
	FromID int64           // minimum id
	From   exchange.Micros // minimum time of the trade
	To     exchange.Micros // time of the trade is before this
	Limit  int             // maximum number of trades
}

// Trades returns an iterator over the selected trades of symbol, sorted by id. Their Source
// is Replay. It reads like TradeBatches and stops after the first error.
func (db *DB) Trades(ctx context.Context, symbol string, r TradeRange) iter.Seq2[exchange.TradeEvent, error] {
	return func(yield func(exchange.TradeEvent, error) bool) {
		err := db.TradeBatches(ctx, symbol, r, func(page []exchange.Trade) error {
			for _, t := range page {
				if !yield(t.Event(symbol), nil) {
					return sqlite.ErrStop
				}
			}
			return nil
		})
		if err != nil {
			yield(exchange.TradeEvent{}, err)
		}
	}
}

// TradeBatches calls batch with the selected trades of symbol, sorted by id, up to several thousand
// at a time. batch must not keep the slice. If batch returns an error, TradeBatches stops and returns
// it unchanged. TradeBatches needs little memory and holds no connection while batch runs.
func (db *DB) TradeBatches(ctx context.Context, symbol string, r TradeRange, batch func([]exchange.Trade) error) error {
	return db.readTrades(ctx, tradeSeries(symbol), r, batch)
}

// AggTradeBatches is like TradeBatches, but for aggregate trades, which have ids of their own.
func (db *DB) AggTradeBatches(ctx context.Context, symbol string, r TradeRange, batch func([]exchange.Trade) error) error {
	return db.readTrades(ctx, aggTradeSeries(symbol), r, batch)
}

func (db *DB) readTrades(ctx context.Context, s series, r TradeRange, batch func([]exchange.Trade) error) error {
	var buffer []exchange.Trade
	limit := r.Limit
	err := db.eachBlock(ctx, s, r, func(b block, from, end int64) (err error) {
		if buffer, err = b.decodeTrades(buffer); err != nil {
			return err
		}
		page := buffer[from-b.first : end-b.first]
		if r.Limit > 0 {
			page = page[:min(limit, len(page))]
			limit -= len(page)
		}
		if err := batch(page); err != nil || r.Limit == 0 || limit > 0 {
			return err
		}
		return sqlite.ErrStop
	})
	if errors.Is(err, sqlite.ErrStop) {
		return nil
	}
	return err
}

// eachBlock calls visit with each block that has trades in r, in order of their ids, which are
// at least from and below end. It ignores r.Limit. If visit returns an error, eachBlock
// stops and returns it unchanged. It holds no connection while visit runs. Blocks can be
// joined meanwhile, so it continues by id.
func (db *DB) eachBlock(ctx context.Context, s series, r TradeRange, visit func(b block, from, end int64) error) error {
	db.flushToRead(ctx, s.symbol)
	next, end, err := db.keyRange(ctx, s, r)
	for err == nil && next < end {
		var b block
		if b, err = s.blockFrom(ctx, db.file, next); err != nil || b.row == 0 || b.first >= end {
			break
		}
		if err := visit(b, max(next, b.first), min(end, b.last+1)); err != nil {
			return err
		}
		next = b.last + 1
	}
	if err != nil {
		return fmt.Errorf("read %s of %s: %w", s.kind, s.symbol, err)
	}
	return nil
}

// keyRange returns the ids of the trades in r, from (inclusive) to end (exclusive).
func (db *DB) keyRange(ctx context.Context, s series, r TradeRange) (from, end int64, err error) {
	from, end = r.FromID, math.MaxInt64
	if r.From > 0 {
		id, err := s.keyAtTime(ctx, db.file, r.From)
		if err != nil {
			return 0, 0, err
		}
		from = max(from, id)
	}
	if r.To > 0 {
		end, err = s.keyAtTime(ctx, db.file, r.To)
	}
	return from, end, err
}

// TradeIDs returns the ids between which the trades of r lie, or 0 and 0 if there are none.
// It ignores r.Limit.
func (db *DB) TradeIDs(ctx context.Context, symbol string, r TradeRange) (first, last int64, err error) {
	return db.tradeIDs(ctx, tradeSeries(symbol), r)
}

// AggTradeIDs is like TradeIDs, but for aggregate trades.
func (db *DB) AggTradeIDs(ctx context.Context, symbol string, r TradeRange) (first, last int64, err error) {
	return db.tradeIDs(ctx, aggTradeSeries(symbol), r)
}

func (db *DB) tradeIDs(ctx context.Context, s series, r TradeRange) (first, last int64, err error) {
	db.flushToRead(ctx, s.symbol)
	all, ok, err := s.extent(ctx, db.file)
	if err == nil {
		first, last, err = db.keyRange(ctx, s, r)
	}
	if err != nil {
		return 0, 0, fmt.Errorf("ids of the %s of %s: %w", s.kind, s.symbol, err)
	}
	if first, last = max(first, all.first), min(last-1, all.last); !ok || first > last {
		return 0, 0, nil
	}
	return first, last, nil
}
