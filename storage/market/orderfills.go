package market

import (
	"context"
	"iter"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// OrderFill is a fill with the client id of its order.
type OrderFill struct {
	exchange.Fill
	ClientID string
}

// FilledSymbols returns the symbols that have stored fills, sorted.
func (db *DB) FilledSymbols(ctx context.Context) ([]string, error) {
	return db.selectedSymbols(ctx, sqlite.Selection{}, "fills")
}

// OrderedSymbols returns the symbols that have stored orders, sorted.
func (db *DB) OrderedSymbols(ctx context.Context) ([]string, error) {
	return db.selectedSymbols(ctx, sqlite.Selection{}, "orders")
}

// SelectOrderFills returns an iterator over the selected fills, sorted by time. It holds a connection until the loop ends.
func (db *DB) SelectOrderFills(ctx context.Context, s sqlite.Selection) iter.Seq2[OrderFill, error] {
	where, args := s.Where("fill_time")
	scan := func(row sqlite.Scanner) (f OrderFill, err error) {
		err = row.Scan(&f.Symbol, &f.OrderID, &f.TradeID, &f.Side, &f.Price, &f.Quantity, &f.Commission, &f.CommissionAsset,
			&f.Maker, &f.Time, &f.ClientID)
		return f, err
	}
	return sqlite.Stream(ctx, db.file, "fills", scan, "SELECT f.*, coalesce(client_order_id, '') FROM ("+selectFills+where+
		") f LEFT JOIN orders USING (symbol, order_id) ORDER BY fill_time, symbol, trade_id, order_id", args...)
}
