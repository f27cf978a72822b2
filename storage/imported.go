package storage

import (
	"context"
	"crypto/sha256"
	"fmt"

	"hedgehog/exchange"
)

// The kinds of history in Range, Pruned and ImportedDump.
const (
	KindTrades    = "trades"
	KindAggTrades = "aggTrades"
	KindCandles   = "candles"
)

// PutCandles stores imported candles in one transaction and returns the number of those that are
// new or have replaced an unfinished one. Of two candles with the same start, the one with the greater
// volume is kept, and at equal volumes the one with more trades.
func (db *DB) PutCandles(ctx context.Context, candles []exchange.Candle) (written int64, err error) {
	err = db.update(ctx, syncNormal, func(tx writeTx) (err error) {
		for i := range candles {
			n, err := putCandle(ctx, tx, upsertCandle, &candles[i])
			if err != nil {
				return err
			}
			written += n
		}
		return nil
	})
	if err != nil {
		return 0, fmt.Errorf("write %d candles: %w", len(candles), err)
	}
	return written, nil
}

// ImportedDump is a dump file that was imported completely.
type ImportedDump struct {
	Name      string            // of the file, without its directory
	Sum       [sha256.Size]byte // of the file
	Symbol    string
	Kind      string // KindTrades, KindAggTrades or KindCandles
	Minutes   int    // length of the candles, else 0
	FirstTime exchange.Micros
}

// PutImported records that a dump was imported completely.
func (db *DB) PutImported(ctx context.Context, d ImportedDump) error {
	err := db.update(ctx, syncNormal, func(tx writeTx) error {
		_, err := tx.exec(ctx, `INSERT INTO imported_dumps (sha256, name, symbol, kind, minutes, first_time) VALUES (?, ?, ?, ?, ?, ?)
			ON CONFLICT DO NOTHING`, d.Sum[:], d.Name, d.Symbol, d.Kind, d.Minutes, int64(d.FirstTime))
		return err
	})
	if err != nil {
		return fmt.Errorf("record import of %s: %w", d.Name, err)
	}
	return nil
}

// Imported reports whether the dump with this name and SHA-256 was imported completely and
// none of its data has been pruned.
func (db *DB) Imported(ctx context.Context, name string, sum [sha256.Size]byte) (bool, error) {
	var imported bool
	err := db.reader.row(ctx, "SELECT EXISTS (SELECT 1 FROM imported_dumps WHERE sha256 = ? AND name = ?)", sum[:], name).Scan(&imported)
	if err != nil {
		return false, fmt.Errorf("look up import of %s: %w", name, err)
	}
	return imported, nil
}

// HasImported reports whether the database has imported history of symbol.
func (db *DB) HasImported(ctx context.Context, symbol string) (bool, error) {
	var has bool
	err := db.reader.row(ctx, "SELECT EXISTS (SELECT 1 FROM imported_dumps WHERE symbol = ?)", symbol).Scan(&has)
	if err != nil {
		return false, fmt.Errorf("look up imports of %s: %w", symbol, err)
	}
	return has, nil
}
