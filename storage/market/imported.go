package market

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"math"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// The kinds of history in Range, Pruned and ImportedDump.
const (
	KindTrades    = "trades"
	KindAggTrades = "aggTrades"
	KindCandles   = "candles"
	KindFunding   = "funding" // not in ImportedDump
)

// ImportedDump is a dump file that was imported completely, or trades of one that are stored.
type ImportedDump struct {
	Name      string            // of the file, without its directory
	Sum       [sha256.Size]byte // of the file
	Symbol    string
	Kind      string // KindTrades, KindAggTrades or KindCandles
	Minutes   int    // length of the candles, else 0
	FirstTime exchange.Micros
	IDs       []exchange.IDRun // of the stored trades, in order; see PruneOptions.KeepImported
}

// PutImported records a dump. If it is recorded already, it adds the ids.
func (db *DB) PutImported(ctx context.Context, d ImportedDump) error {
	err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		var end int64
		if len(d.IDs) > 0 {
			end = d.IDs[len(d.IDs)-1].End
			if err := (series{symbol: d.Symbol, kind: d.Kind}).keep(ctx, tx, d.IDs); err != nil {
				return err
			}
		}
		_, err := tx.Exec(ctx, `INSERT INTO imported_dumps (sha256, name, symbol, kind, minutes, first_time, end_id) VALUES (?, ?, ?, ?, ?, ?, ?)
			ON CONFLICT DO UPDATE SET end_id = max(end_id, excluded.end_id)`, d.Sum[:], d.Name, d.Symbol, d.Kind, d.Minutes, int64(d.FirstTime), end)
		return err
	})
	if err != nil {
		return fmt.Errorf("record import of %s: %w", d.Name, err)
	}
	return nil
}

// Imported reports whether the dump with this name and SHA-256 was imported completely, none of
// its data has been pruned, and none of its candles are damaged.
func (db *DB) Imported(ctx context.Context, name string, sum [sha256.Size]byte) (bool, error) {
	// The end of a dump is not recorded. Those of a month's days can overlap with that of the month.
	const month = 31 * exchange.Day
	var s series
	var from, end int64
	err := db.file.Row(ctx, `SELECT symbol, kind, minutes, first_time, iif(kind <> ?3, 0, (SELECT coalesce(min(first_time), ?5) FROM imported_dumps
			WHERE symbol = d.symbol AND minutes = d.minutes AND first_time >= d.first_time + ?4))
		FROM imported_dumps AS d WHERE sha256 = ?1 AND name = ?2`, sum[:], name, KindCandles, int64(month), int64(math.MaxInt64)).
		Scan(&s.symbol, &s.kind, &s.minutes, &from, &end)
	if err == nil && s.kind == KindCandles {
		err = db.eachCandleBlock(ctx, s, from, end, func(b candleBlock, _ int64) error {
			if _, ok := b.unseal(); !ok {
				return sqlite.ErrStop
			}
			return nil
		})
	}
	if err != nil && !sqlite.IsNoRows(err) && !errors.Is(err, sqlite.ErrStop) {
		return false, fmt.Errorf("look up import of %s: %w", name, err)
	}
	return err == nil, nil
}

// deleteImportRecords deletes the records of dumps with data older than before, so that
// they can be imported again. Records of ids from end on stay, since those trades do.
func (s series) deleteImportRecords(ctx context.Context, tx sqlite.Tx, before exchange.Micros, end int64) error {
	_, err := tx.Exec(ctx, "DELETE FROM imported_dumps WHERE symbol = ? AND kind = ? AND minutes = ? AND first_time < ? AND end_id <= ?",
		s.symbol, s.kind, s.minutes, int64(before), end)
	if err != nil {
		return err
	}
	return s.forgetKept(ctx, tx, end)
}

// HasImported reports whether the database has imported candles of symbol with a length in minutes, or for 0 trades or
// aggregate trades.
func (db *DB) HasImported(ctx context.Context, symbol string, minutes int) (bool, error) {
	var has bool
	err := db.file.Row(ctx, "SELECT EXISTS (SELECT 1 FROM imported_dumps WHERE symbol = ? AND minutes = ?)", symbol, minutes).Scan(&has)
	if err != nil {
		return false, fmt.Errorf("look up imports of %s: %w", symbol, err)
	}
	return has, nil
}

// HasImportedTrades reports whether files with single trades of symbol were imported.
func (db *DB) HasImportedTrades(ctx context.Context, symbol string) (has bool, err error) {
	err = db.file.Row(ctx, "SELECT EXISTS (SELECT 1 FROM imported_dumps WHERE symbol = ? AND kind = ?)", symbol, KindTrades).Scan(&has)
	if err != nil {
		return false, fmt.Errorf("look up imports of %s: %w", symbol, err)
	}
	return has, nil
}

// ImportedFiles returns the sorted names under which imports of symbol are recorded. Each begins with the name of a file.
func (db *DB) ImportedFiles(ctx context.Context, symbol string) ([]string, error) {
	names, err := sqlite.Collect(ctx, db.file, sqlite.ScanText, "SELECT name FROM imported_dumps WHERE symbol = ? ORDER BY name", symbol)
	if err != nil {
		return nil, fmt.Errorf("look up imports of %s: %w", symbol, err)
	}
	return names, nil
}

// ForgetImports deletes the records of a symbol's imports, so that its files can be imported again.
func (db *DB) ForgetImports(ctx context.Context, symbol string) error {
	return db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		_, err := tx.Exec(ctx, "DELETE FROM imported_dumps WHERE symbol = ?", symbol)
		return err
	})
}

// ImportedSymbols returns the sorted symbols of which files were imported.
func (db *DB) ImportedSymbols(ctx context.Context) ([]string, error) {
	symbols, err := sqlite.Collect(ctx, db.file, sqlite.ScanText, "SELECT DISTINCT symbol FROM imported_dumps ORDER BY symbol")
	if err != nil {
		return nil, fmt.Errorf("look up imports: %w", err)
	}
	return symbols, nil
}
