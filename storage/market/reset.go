package market

import (
	"context"
	"fmt"
	"math"

	"hedgehog/storage/sqlite"
)

// DeleteTrades deletes the trades and open orders of symbol after the exchange has
// restarted its ids, as testnets do when they are reset: new trades and orders would
// otherwise have the ids of old ones. It keeps candles, finished orders and their fills.
// Like Prune it uses many transactions and deletes the oldest trades first. It returns the
// number of deleted trades.
func (db *DB) DeleteTrades(ctx context.Context, symbol string) (trades int64, err error) {
	if err := db.Flush(ctx, symbol); err != nil { // or old trades would be written afterwards
		return 0, err
	}
	s := tradeSeries(symbol)
	if err = db.deleteOpenOrders(ctx, symbol); err == nil {
		err = db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
			if _, err := tx.Exec(ctx, "UPDATE deleted_history SET pruned_before = 0 WHERE symbol = ? AND kind = ?", s.args()...); err != nil {
				return err
			}
			return s.forgetKept(ctx, tx, math.MaxInt64)
		})
	}
	for n := int64(rowsPerPrune); err == nil && n >= rowsPerPrune; trades += n {
		n, err = db.deleteFirst(ctx, s, keys{0, math.MaxInt64})
	}
	if err != nil {
		return trades, fmt.Errorf("delete trades of %s after a reset: %w", symbol, err)
	}
	return trades, nil
}

// SetIDRestarts records how often the exchange has restarted the trade ids of symbol. If the number has risen, it deletes
// the collected trades, and with them the open orders, as DeleteTrades has done on the symbol's owner. Imports stay.
func (db *DB) SetIDRestarts(ctx context.Context, symbol string, restarts int64) error {
	s := tradeSeries(symbol)
	if stored, err := s.idRestarts(ctx, db.file); err != nil || stored >= restarts {
		return err
	}
	if err := db.Flush(ctx, symbol); err != nil {
		return err
	}
	defer db.spans.Delete(s)
	var deleted int64
	// In one transaction, since another caller stores new trades as soon as it sees the number.
	err := db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		raised, err := tx.Exec(ctx, `INSERT INTO deleted_history (symbol, kind, minutes, id_restarts) VALUES (?1, ?2, 0, ?3)
			ON CONFLICT DO UPDATE SET id_restarts = ?3, pruned_before = 0 WHERE id_restarts < ?3`, s.args(restarts)...)
		if err != nil || raised == 0 {
			return err
		}
		collected, err := s.notKept(ctx, tx, keys{0, math.MaxInt64})
		for _, k := range collected {
			for n := int64(1); err == nil && n > 0; deleted += n {
				n, err = s.deleteFirstTrades(ctx, tx, k)
			}
		}
		return err
	})
	if err == nil && deleted > 0 {
		err = db.deleteOpenOrders(ctx, symbol)
	}
	if err != nil {
		return fmt.Errorf("delete trades of %s after a reset: %w", symbol, err)
	}
	return nil
}

// ForgetIDRestarts undoes the counts of SetIDRestarts, which are valid in one cluster only.
func (db *DB) ForgetIDRestarts(ctx context.Context) error {
	return db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		_, err := tx.Exec(ctx, "UPDATE deleted_history SET id_restarts = 0")
		return err
	})
}

func (s series) idRestarts(ctx context.Context, q sqlite.Querier) (restarts int64, err error) {
	err = q.Row(ctx, "SELECT coalesce(max(id_restarts), 0) FROM deleted_history WHERE symbol = ? AND kind = ?", s.args()...).Scan(&restarts)
	return restarts, err
}

func (db *DB) deleteOpenOrders(ctx context.Context, symbol string) error {
	const open = "orders INDEXED BY orders_open WHERE symbol = ? AND status IN ('NEW', 'PENDING_NEW', 'PARTIALLY_FILLED')"
	defer db.digests.forget(RowSet{Symbol: symbol})
	return db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		_, err := tx.Exec(ctx, "DELETE FROM fills WHERE symbol = ? AND order_id IN (SELECT order_id FROM "+open+")", symbol, symbol)
		if err == nil {
			_, err = tx.Exec(ctx, "DELETE FROM "+open, symbol)
		}
		return err
	})
}
