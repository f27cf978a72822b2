package market

import (
	"context"
	"fmt"
	"math"
	"slices"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// ImportsReturned returns the time of the latest switch whose imports have returned from its archive.
func (db *DB) ImportsReturned(ctx context.Context) (at exchange.Micros, err error) {
	key, err := db.PrunedBefore(ctx, "", "imports", 0)
	return exchange.Micros(key), err
}

// SetImportsReturned raises the result of ImportsReturned.
func (db *DB) SetImportsReturned(ctx context.Context, at exchange.Micros) error {
	return db.MarkPruned(ctx, "", "imports", 0, int64(at))
}

// KnowsOrigin reports whether an archive has its Origin and the records of its imports. Those of release 0.12 have neither.
func (db *DB) KnowsOrigin(ctx context.Context) (bool, error) {
	at, err := db.ImportsReturned(ctx)
	return at == math.MaxInt64, err
}

// SetKnowsOrigin makes KnowsOrigin true.
func (db *DB) SetKnowsOrigin(ctx context.Context) error {
	return db.SetImportsReturned(ctx, math.MaxInt64)
}

// PriceSource describes the exchange whose prices an archive has.
type PriceSource struct {
	// Real is false for a simulated or demo exchange, and for an unknown one.
	Real bool
	// Simulated reports whether the prices are generated, so that their candles can be recognized.
	Simulated bool
	// RecordedFrom has the earliest time at which the cluster can have recorded prices, for each symbol that it has run.
	RecordedFrom map[string]exchange.Micros
}

// ReturnImports copies the imported candles and funding rates that Depart has deleted back from the archive. It replaces nothing,
// and can be repeated.
//
// A candle does not record its source. So a length of candles with imports returns as a whole, except for those candles that
// may be from an exchange without real prices. In an archive of release 0.12, every length counts as having imports,
// so nothing returns from one that may be of a demo account.
func (db *DB) ReturnImports(ctx context.Context, archive *DB, source PriceSource) error {
	known, err := archive.KnowsOrigin(ctx)
	if err != nil {
		return err
	}
	mayBeDemo := !source.Real && !source.Simulated
	if mayBeDemo && !known {
		return nil
	}
	symbols, err := archive.HistorySymbols(ctx)
	if err != nil {
		return err
	}
	for _, symbol := range symbols {
		r := importReturn{to: db, from: archive, symbol: symbol, hasRecords: known, real: source.Real, end: math.MaxInt64}
		if from, recorded := source.RecordedFrom[symbol]; recorded && !source.Real {
			r.end = from
		}
		if err := r.run(ctx); err != nil {
			return fmt.Errorf("copy the imports of %s: %w", symbol, err)
		}
	}
	return nil
}

// importReturn is the work of ReturnImports for one symbol.
type importReturn struct {
	to, from         *DB
	symbol           string
	hasRecords, real bool
	end              exchange.Micros // later prices stay in the archive
}

func (r importReturn) run(ctx context.Context) error {
	if _, listed, err := r.from.Rules(ctx, r.symbol); err != nil || !listed { // Depart has kept its imports
		return err
	}
	lengths, err := sqlite.Collect(ctx, r.from.file, scanNumber, "SELECT DISTINCT minutes FROM candle_blocks WHERE symbol = ?", r.symbol)
	if err != nil {
		return err
	}
	anyGenerated := false
	for _, minutes := range lengths {
		s := candleSeries(r.symbol, int(minutes))
		generated, err := r.generatedTrades(ctx, s)
		if err == nil {
			err = r.copyCandles(ctx, s, generated)
		}
		if err != nil {
			return err
		}
		anyGenerated = anyGenerated || generated > 0
	}
	// A download of generated candles also replaces the funding rates.
	if files, err := r.to.ImportedFiles(ctx, r.symbol); err != nil || len(files) == 0 || anyGenerated {
		return err
	}
	rates, err := r.from.FundingRates(ctx, r.symbol, 0, r.end)
	if err != nil {
		return err
	}
	return r.to.AddFundingRates(ctx, r.symbol, rates)
}

// generatedTrades returns the number of trades in the generated candles of a series, or 0 if it has none. A simulated exchange makes the
// same whole number of trades in every second, which no market does for several candles in a row.
func (r importReturn) generatedTrades(ctx context.Context, s series) (trades int64, err error) {
	if r.real {
		return 0, nil
	}
	const telling = 5
	var previous, repeated int64
	err = r.from.eachIntactCandle(ctx, RowSet{s.symbol, s.minutes}, 0, r.end, func(c *exchange.UnitCandle) {
		if c.Trades != previous {
			previous, repeated = c.Trades, 0
		}
		if repeated++; repeated >= telling && c.Trades > 0 && c.Trades%int64(60*s.minutes) == 0 {
			trades = c.Trades
		}
	})
	return trades, err
}

// copyCandles copies a series if it has imports, without the candles that have the generated number of trades.
func (r importReturn) copyCandles(ctx context.Context, s series, generated int64) error {
	files, err := sqlite.Collect(ctx, r.from.file, func(row sqlite.Scanner) (d ImportedDump, err error) {
		var sum []byte
		err = row.Scan(&d.Name, &sum, &d.FirstTime)
		copy(d.Sum[:], sum)
		return d, err
	}, "SELECT name, sha256, first_time FROM imported_dumps WHERE symbol = ? AND minutes = ?", s.args()...)
	if err != nil || r.hasRecords && len(files) == 0 {
		return err
	}
	defer r.to.spans.Delete(s)
	defer r.to.digests.forget(RowSet{s.symbol, s.minutes})
	first, complete := exchange.Micros(math.MaxInt64), true
	err = r.from.eachCandleBlock(ctx, s, 0, math.MaxInt64, func(b candleBlock, _ int64) error {
		candles, _ := b.decode(nil) // a damaged block has none
		candles = slices.DeleteFunc(candles, func(c exchange.UnitCandle) bool {
			return c.StartTime+exchange.Minutes(s.minutes) > r.end || generated > 0 && c.Trades == generated
		})
		if complete = complete && len(candles) == b.count; len(candles) == 0 {
			return nil
		}
		first = min(first, candles[0].StartTime)
		return r.to.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
			_, err := s.putCandles(ctx, tx, candles, func(_, _ *exchange.UnitCandle) bool { return false })
			return err
		})
	})
	if err != nil || first == math.MaxInt64 {
		return err
	}
	if len(files) == 0 {
		files = []ImportedDump{{Name: s.earlierImports(), FirstTime: first}}
	}
	for _, d := range files {
		d.Symbol, d.Kind = s.symbol, KindCandles
		d.Minutes = s.minutes
		if !complete { // without its checksum, the file can be imported again
			clear(d.Sum[:])
		}
		if err := r.to.PutImported(ctx, d); err != nil {
			return err
		}
	}
	return nil
}

// earlierImports returns the name under which candles from an archive of release 0.12 are recorded.
func (s series) earlierImports() string {
	return fmt.Sprintf("earlier imports: %s %dm", s.symbol, s.minutes)
}

// importRule is the replacementRule of imports and downloads. They replace any candle of a series that has returned from an archive of
// release 0.12, because release 0.13 also returned those of demo accounts.
func (s series) importRule(ctx context.Context, tx sqlite.Tx) (replacementRule, error) {
	var returned bool
	err := tx.Row(ctx, "SELECT EXISTS (SELECT 1 FROM imported_dumps WHERE sha256 = zeroblob(32) AND name = ?)", s.earlierImports()).
		Scan(&returned)
	if returned {
		return differs, err
	}
	return Supersedes, err
}
