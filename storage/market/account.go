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

// Origin identifies the account of the stored orders, and the source of the stored prices. Each is the time at which the
// cluster switched to it, or 0 for the first one.
type Origin struct{ Account, Prices exchange.Micros }

// Origin returns the origin of the stored data.
func (db *DB) Origin(ctx context.Context) (Origin, error) {
	var account, prices int64
	err := db.file.Row(ctx, `SELECT coalesce(sum(pruned_before * (kind = 'orders')), 0), coalesce(sum(pruned_before * (kind = 'prices')), 0)
		FROM deleted_history WHERE symbol = ''`).Scan(&account, &prices)
	if err != nil {
		return Origin{}, fmt.Errorf("read the origin of the history: %w", err)
	}
	return Origin{exchange.Micros(account), exchange.Micros(prices)}, nil
}

// SetOrigin changes the origin, and deletes nothing.
func (db *DB) SetOrigin(ctx context.Context, o Origin) error {
	return db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error { return o.put(ctx, tx) })
}

func (o Origin) put(ctx context.Context, tx sqlite.Tx) error {
	_, err := tx.Exec(ctx, "INSERT OR REPLACE INTO deleted_history (symbol, kind, minutes, pruned_before) VALUES ('', 'orders', 0, ?), ('', 'prices', 0, ?)",
		int64(o.Account), int64(o.Prices))
	return err
}

// Departure describes the data that a change of the account outdates: all orders and fills, and perhaps prices.
type Departure struct {
	To Origin
	// Prices includes the trades, candles and funding rates that may not be from files.
	Prices bool
}

// notImported selects the blocks of trades in a schema that are not from files. The ids of a block are consecutive, so it has one source.
func notImported(schema string) string {
	return fmt.Sprintf(`%[1]s.trades t WHERE NOT EXISTS (SELECT 1 FROM %[1]s.kept_ids k JOIN %[1]s.imported_dumps d USING (symbol, kind)
		WHERE k.symbol = t.symbol AND k.kind = t.kind AND k.first_id <= t.last_id AND t.first_id < min(k.end_id, d.end_id) AND d.first_time <= t.last_time)`, schema)
}

// Archive copies at least what Depart deletes into an empty database, and returns the number of rows besides trading rules.
// The caller must close the archive without any further write.
func (db *DB) Archive(ctx context.Context, d Departure, archive *DB) (rows int64, err error) {
	if err := db.Flush(ctx, ""); err != nil {
		return 0, err
	}
	origin, err := db.Origin(ctx)
	if err != nil {
		return 0, err
	}
	if err := errors.Join(archive.SetOrigin(ctx, origin), archive.SetImportsReturned(ctx, math.MaxInt64)); err != nil {
		return 0, err
	}
	tables := map[string]string{"orders": "source.orders", "fills": "source.fills"}
	if d.Prices {
		tables["trades"] = notImported("source")
		tables["candle_blocks"] = "source.candle_blocks"
		tables["funding_rates"] = "source.funding_rates"
		tables["imported_dumps"] = "source.imported_dumps WHERE kind = '" + KindCandles + "'"
	}
	// A transaction of Update would also lock the attached database for writing.
	q, err := archive.file.Attach(ctx, db.file.Path(), "source")
	if err != nil {
		return 0, err
	}
	insert := func(table, from string, inserted func(sqlite.Scanner) error) error {
		return q.Each(ctx, inserted, "INSERT INTO main."+table+" SELECT * FROM "+from+" RETURNING 1")
	}
	for table, from := range tables {
		if err := insert(table, from, func(sqlite.Scanner) error { rows++; return nil }); err != nil {
			return 0, fmt.Errorf("copy %s: %w", table, err)
		}
	}
	return rows, insert("symbol_rules", "source.symbol_rules", func(sqlite.Scanner) error { return nil })
}

// Depart deletes the outdated data. It uses many transactions, and the last one changes the origin. So it can be repeated after an
// interruption.
func (db *DB) Depart(ctx context.Context, d Departure) error {
	defer db.spans.Clear()
	defer db.digests.forgetAll()
	if d.Prices {
		if err := db.deleteRecordedTrades(ctx); err != nil {
			return err
		}
	}
	return db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		statements := []string{"DELETE FROM orders", "DELETE FROM fills"}
		if d.Prices {
			// For a symbol that an exchange has listed, a download can extend or overwrite a file's candles and rates without a trace.
			// ReturnImports sorts them.
			const listed = "symbol IN (SELECT symbol FROM symbol_rules)"
			statements = append(statements, "DELETE FROM deleted_history WHERE symbol <> ''",
				"DELETE FROM imported_dumps WHERE kind = '"+KindCandles+"' AND "+listed,
				"DELETE FROM candle_blocks WHERE (symbol, minutes) NOT IN (SELECT symbol, minutes FROM imported_dumps)",
				`DELETE FROM kept_ids AS k WHERE NOT EXISTS (SELECT 1 FROM trades
					WHERE symbol = k.symbol AND kind = k.kind AND last_id >= k.first_id AND first_id < k.end_id)`,
				"DELETE FROM funding_rates WHERE "+listed)
		}
		for _, statement := range statements {
			if _, err := tx.Exec(ctx, statement); err != nil {
				return err
			}
		}
		return d.To.put(ctx, tx)
	})
}

func (db *DB) deleteRecordedTrades(ctx context.Context) error {
	const blocksPerWrite = 500
	rows, err := sqlite.Collect(ctx, db.file, scanNumber, "SELECT rowid FROM "+notImported("main"))
	if err != nil {
		return err
	}
	for part := range slices.Chunk(rows, blocksPerWrite) {
		err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
			for _, row := range part {
				if _, err := tx.Exec(ctx, "DELETE FROM trades WHERE rowid = ?", row); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

func scanNumber(row sqlite.Scanner) (n int64, err error) {
	err = row.Scan(&n)
	return n, err
}
