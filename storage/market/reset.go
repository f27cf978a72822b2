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
	s := tradeSeries(symbol)
	if err = db.deleteOpenOrders(ctx, symbol); err == nil {
		err = db.file.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error { return s.forgetKept(ctx, tx, math.MaxInt64) })
	}
	for n := int64(rowsPerPrune); err == nil && n >= rowsPerPrune; trades += n {
		n, err = db.deleteFirst(ctx, s, keys{0, math.MaxInt64})
	}
	if err != nil {
		return trades, fmt.Errorf("delete trades of %s after a reset: %w", symbol, err)
	}
	return trades, nil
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
