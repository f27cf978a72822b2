package market

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// kindImported is the kind of the rows of deleted_history that have the result of ImportedUntil.
const kindImported = "imported"

// Generated recognizes the generated prices of a symbol. Rows do not record their origin.
type Generated interface {
	IsTrade(exchange.Trade) bool
	IsCandle(minutes int, c *exchange.UnitCandle) bool
	IsFundingRate(exchange.FundingRate) bool
}

// ImportedUntil returns the time at which the imports of symbol end, or 0. It is recorded only in the database of a node with
// a simulated exchange. Earlier candles are imported, and Write leaves them alone. Later ones are generated.
func (db *DB) ImportedUntil(ctx context.Context, symbol string) (exchange.Micros, error) {
	return importedUntil(ctx, db.file, symbol)
}

// SetImportedUntil raises the result of ImportedUntil.
func (db *DB) SetImportedUntil(ctx context.Context, symbol string, end exchange.Micros) error {
	return db.MarkPruned(ctx, symbol, kindImported, 0, int64(end))
}

func importedUntil(ctx context.Context, q sqlite.Querier, symbol string) (end exchange.Micros, err error) {
	err = q.Row(ctx, "SELECT pruned_before FROM deleted_history WHERE symbol = ? AND kind = ?", symbol, kindImported).Scan(&end)
	if err != nil && !sqlite.IsNoRows(err) {
		return 0, fmt.Errorf("read where the imports of %s end: %w", symbol, err)
	}
	return end, nil
}

// putRecorded is putCandles without the candles before ImportedUntil.
func (s series) putRecorded(ctx context.Context, tx sqlite.Tx, candles []exchange.UnitCandle, replaces replacementRule) (int64, error) {
	end, err := importedUntil(ctx, tx, s.symbol)
	if err != nil {
		return 0, err
	}
	return s.putCandles(ctx, tx, candles[countBefore(candles, int64(end)):], replaces)
}

// Rows selects trades and candles of a symbol by their time. A block of trades counts as a whole.
type Rows struct {
	Symbol          string
	Trades, Candles bool
	From, To        exchange.Micros // [From, To); a To of 0 is no limit
}

func (r Rows) series() []series {
	return slices.DeleteFunc(allSeries(r.Symbol), func(s series) bool {
		if s.kind == KindCandles {
			return !r.Candles
		}
		return !r.Trades
	})
}

func (r Rows) end() exchange.Micros { return cmp.Or(r.To, math.MaxInt64) }

func (r Rows) has(t exchange.Micros) bool { return r.From <= t && t < r.end() }

// spans returns the spans of a series' blocks that can have such rows, in order.
func (r Rows) spans(ctx context.Context, q sqlite.Querier, s series) ([]span, error) {
	all, err := sqlite.Collect(ctx, q, scanSpan, s.spans()+" AND last_time >= ?3"+s.order(), s.args(int64(r.From))...)
	return slices.DeleteFunc(all, func(p span) bool { return p.firstTime >= r.end() }), err
}

// OthersUntil returns the end of the latest of the rows that is not generated, or 0. Damaged blocks count as not generated.
func (db *DB) OthersUntil(ctx context.Context, r Rows, g Generated) (end exchange.Micros, _ error) {
	db.flushToRead(ctx, r.Symbol)
	for _, s := range r.series() {
		spans, err := r.spans(ctx, db.file, s)
		if err != nil {
			return 0, err
		}
		for _, p := range slices.Backward(spans) {
			last, err := s.othersUntil(ctx, db.file, p, r, g)
			if err != nil {
				return 0, fmt.Errorf("read %s of %s: %w", s.kind, r.Symbol, err)
			}
			if last > 0 {
				end = max(end, last)
				break
			}
		}
	}
	return end, nil
}

// othersUntil is OthersUntil for one block.
func (s series) othersUntil(ctx context.Context, q sqlite.Querier, p span, r Rows, g Generated) (exchange.Micros, error) {
	if s.kind != KindCandles {
		b, err := s.blockFrom(ctx, q, p.last)
		if err != nil || b.row == 0 || b.isGenerated(g) {
			return 0, err
		}
		return p.lastTime + 1, nil
	}
	b, err := s.candleBlockUpTo(ctx, q, p.last)
	if err != nil || b.row == 0 {
		return 0, err
	}
	candles, damaged := b.decode(nil)
	if damaged != nil {
		return p.lastTime + exchange.Minutes(s.minutes), nil
	}
	for i := range slices.Backward(candles) {
		if r.has(candles[i].StartTime) && !g.IsCandle(s.minutes, &candles[i]) {
			return candles[i].StartTime + exchange.Minutes(s.minutes), nil
		}
	}
	return 0, nil
}

// isGenerated reports whether a block has generated trades. Its ids are consecutive, so its ends tell.
func (b block) isGenerated(g Generated) bool {
	trades, damaged := b.decodeTrades(nil)
	return damaged == nil && g.IsTrade(trades[0]) && g.IsTrade(trades[len(trades)-1])
}

// DeleteGenerated deletes those of the rows that g recognizes, and returns their number. It uses many transactions, and can be
// repeated after an interruption.
func (db *DB) DeleteGenerated(ctx context.Context, r Rows, g Generated) (rows int64, _ error) {
	if err := db.Flush(ctx, r.Symbol); err != nil {
		return 0, err
	}
	for _, s := range r.series() {
		n, err := db.deleteGenerated(ctx, s, r, g)
		rows += n
		if err != nil {
			return rows, fmt.Errorf("delete the generated %s of %s: %w", s.kind, r.Symbol, err)
		}
	}
	if rows == 0 || r.From > 0 {
		return rows, nil
	}
	return rows, db.deleteGeneratedRates(ctx, r.Symbol, g)
}

func (db *DB) deleteGenerated(ctx context.Context, s series, r Rows, g Generated) (rows int64, _ error) {
	const blocksPerWrite = 16
	defer db.spans.Delete(s)
	deleteIn := s.deleteGeneratedTrades
	if s.kind == KindCandles {
		deleteIn = s.deleteGeneratedCandles
		defer db.digests.forget(RowSet{s.symbol, s.minutes})
	}
	spans, err := r.spans(ctx, db.file, s)
	if err != nil {
		return 0, err
	}
	for part := range slices.Chunk(spans, blocksPerWrite) {
		err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
			for _, p := range part {
				n, err := deleteIn(ctx, tx, p, r, g)
				if err != nil {
					return err
				}
				rows += n
			}
			return nil
		})
		if err != nil {
			return rows, err
		}
	}
	return rows, nil
}

// deleteGeneratedTrades deletes a block if it is generated. It counts as pruned, so that the node does not fetch it again.
func (s series) deleteGeneratedTrades(ctx context.Context, tx sqlite.Tx, p span, _ Rows, g Generated) (int64, error) {
	b, err := s.blockFrom(ctx, tx, p.last)
	if err != nil || b.row == 0 || !b.isGenerated(g) {
		return 0, err
	}
	if err := markPruned(ctx, tx, s.symbol, s.kind, 0, b.last+1); err != nil {
		return 0, err
	}
	_, err = tx.Exec(ctx, "DELETE FROM kept_ids WHERE symbol = ?1 AND kind = ?2 AND end_id > ?3 AND end_id <= ?4",
		s.args(b.first, b.last+1)...)
	if err != nil {
		return 0, err
	}
	return b.last - b.first + 1, b.delete(ctx, tx)
}

// deleteGeneratedCandles deletes the generated candles of a block that are among the rows.
func (s series) deleteGeneratedCandles(ctx context.Context, tx sqlite.Tx, p span, r Rows, g Generated) (int64, error) {
	b, err := s.candleBlockUpTo(ctx, tx, p.last)
	if err != nil || b.row == 0 {
		return 0, err
	}
	candles, damaged := b.decode(nil)
	candles = slices.DeleteFunc(candles, func(c exchange.UnitCandle) bool { return r.has(c.StartTime) && g.IsCandle(s.minutes, &c) })
	switch {
	case damaged != nil, len(candles) == b.count:
		return 0, nil
	case len(candles) == 0:
		return int64(b.count), b.delete(ctx, tx)
	default:
		return int64(b.count - len(candles)), b.replace(ctx, tx, candles)
	}
}

// deleteGeneratedRates deletes the funding rates of a symbol without imports, if all of them are the generated one.
func (db *DB) deleteGeneratedRates(ctx context.Context, symbol string, g Generated) error {
	files, err := db.ImportedFiles(ctx, symbol)
	if err != nil || len(files) > 0 {
		return err
	}
	rates, err := db.FundingRates(ctx, symbol, 0, 0)
	if err != nil || slices.ContainsFunc(rates, func(f exchange.FundingRate) bool { return !g.IsFundingRate(f) }) {
		return err
	}
	_, err = db.pruneFunding(ctx, symbol, PruneOptions{Before: math.MaxInt64})
	return err
}
