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

const (
	selectOrders = `SELECT symbol, order_id, client_order_id, order_list_id, side, type, status, price, stop_price, original_quantity,
		executed_quantity, quote_quantity, order_time, update_time FROM orders`
	selectOrder = selectOrders + " WHERE symbol = ? AND order_id = ?"

	selectFills = `SELECT symbol, order_id, trade_id, side, price, quantity, commission,
		commission_asset, maker, fill_time FROM fills`

	upsertOrder = `INSERT OR REPLACE INTO orders (symbol, order_id, client_order_id, order_list_id, side, type, status, price, stop_price, original_quantity,
		executed_quantity, quote_quantity, order_time, update_time) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)`

	// updateOrder leaves most indexes alone.
	updateOrder = "UPDATE orders SET status = ?, executed_quantity = ?, quote_quantity = ?, update_time = ? WHERE symbol = ? AND order_id = ?"

	// The commission of a perpetual's fill rises when the exchange lists the fee of its liquidation.
	insertFill = `INSERT INTO fills (symbol, order_id, trade_id, side, price, quantity, commission,
		commission_asset, maker, fill_time) VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
		ON CONFLICT DO UPDATE SET commission = excluded.commission, commission_asset = excluded.commission_asset
		WHERE symbol GLOB '*` + exchange.PerpetualSuffix + `' AND CAST(excluded.commission AS REAL) > CAST(commission AS REAL)`
)

// putOrders stores the updates in order and returns the numbers of orders and fills that it
// added or changed.
func putOrders(ctx context.Context, tx sqlite.Tx, updates []*exchange.OrderUpdate) (orders, fills int64, err error) {
	for _, u := range withoutOutdated(updates) {
		latest, n, err := putOrder(ctx, tx, u.Order)
		orders += n
		if err == nil && len(u.Fills) > 0 && sameOrder(&latest, &u.Order) { // or they are from before a reset
			n, err = putFills(ctx, tx, latest, u.Fills)
			fills += n
		}
		if err != nil {
			return 0, 0, fmt.Errorf("%s order %d: %w", u.Symbol, u.ID, err)
		}
	}
	return orders, fills, nil
}

// sameOrder reports whether two states with one id are of one order. A trader gives a perpetual's forced order another client order id.
func sameOrder(a, b *exchange.Order) bool {
	renamed := exchange.IsPerpetual(a.Symbol) && a.Time == b.Time && a.ExecutedQuantity.Equal(b.ExecutedQuantity)
	return a.ClientID == b.ClientID || renamed || a.Renames(b)
}

// withoutOutdated returns the updates without those that have no fills and that a later one replaces completely.
func withoutOutdated(updates []*exchange.OrderUpdate) (needed []*exchange.OrderUpdate) {
	type key struct {
		symbol string
		id     int64
	}
	next := make(map[key]*exchange.OrderUpdate)
	for _, u := range slices.Backward(updates) {
		k := key{u.Symbol, u.ID}
		if n := next[k]; n == nil || len(u.Fills) > 0 || n.ClientID != u.ClientID || n.Time == 0 || !n.Supersedes(&u.Order) {
			needed, next[k] = append(needed, u), u
		}
	}
	slices.Reverse(needed)
	return needed
}

// putOrder stores o unless the stored order is as recent or newer, and returns the order's latest state.
func putOrder(ctx context.Context, tx sqlite.Tx, o exchange.Order) (latest exchange.Order, written int64, err error) {
	stored, err := scanOrder(tx.Row(ctx, selectOrder, o.Symbol, o.ID))
	switch {
	case sqlite.IsNoRows(err):
	case err != nil:
		return o, 0, err
	case !o.Supersedes(&stored):
		if stored.Time != 0 || o.Time == 0 {
			return stored, 0, nil
		}
		accepted := o.Time
		o = stored
		o.Time = accepted
	case o.Renames(&stored): // the first client order id names its book
		o.ClientID = stored.ClientID
	case o.ClientID != stored.ClientID: // after a reset the exchange assigns the same ids to new orders
		if _, err := tx.Exec(ctx, "DELETE FROM fills WHERE symbol = ? AND order_id = ?", o.Symbol, o.ID); err != nil {
			return o, 0, err
		}
	case o.Time == 0: // not every update has the time of acceptance
		o.Time = stored.Time
	}
	if err == nil && sameTerms(&o, &stored) {
		written, err = tx.Exec(ctx, updateOrder, o.Status, sqlite.AmountText(o.ExecutedQuantity), sqlite.AmountText(o.QuoteQuantity), int64(o.UpdateTime), o.Symbol, o.ID)
		return o, written, err
	}
	written, err = tx.Exec(ctx, upsertOrder, o.Symbol, o.ID, o.ClientID, o.ListID, o.Side, o.Type, o.Status, sqlite.AmountText(o.Price), sqlite.AmountText(o.StopPrice),
		sqlite.AmountText(o.OriginalQuantity), sqlite.AmountText(o.ExecutedQuantity), sqlite.AmountText(o.QuoteQuantity), int64(o.Time), int64(o.UpdateTime))
	return o, written, err
}

// sameTerms reports whether two states of an order differ at most in what updateOrder sets.
func sameTerms(a, b *exchange.Order) bool {
	return a.ClientID == b.ClientID && a.ListID == b.ListID && a.Side == b.Side && a.Type == b.Type && a.Time == b.Time &&
		a.Price.Equal(b.Price) && a.StopPrice.Equal(b.StopPrice) && a.OriginalQuantity.Equal(b.OriginalQuantity)
}

// putFills stores fills of the order o and returns the number of new ones.
func putFills(ctx context.Context, tx sqlite.Tx, o exchange.Order, fills []exchange.Fill) (written int64, err error) {
	if o.Status.Done() {
		stored, err := QueryFills(ctx, tx, o.Symbol, o.ID)
		if err != nil {
			return 0, err
		}
		fills = mergeFills(o, stored, fills)
		for _, f := range stored {
			if hasTrade(fills, f.TradeID) {
				continue
			}
			if _, err := tx.Exec(ctx, "DELETE FROM fills WHERE symbol = ? AND order_id = ? AND trade_id = ?", o.Symbol, o.ID, f.TradeID); err != nil {
				return 0, err
			}
		}
	}
	for _, f := range fills {
		n, err := tx.Exec(ctx, insertFill, f.Symbol, f.OrderID, f.TradeID, f.Side, sqlite.AmountText(f.Price), sqlite.AmountText(f.Quantity),
			sqlite.AmountText(f.Commission), f.CommissionAsset, f.Maker, int64(f.Time))
		if err != nil {
			return 0, fmt.Errorf("fill %d: %w", f.TradeID, err)
		}
		written += n
	}
	return written, nil
}

// OrderFilter selects stored orders. Zero fields select all.
type OrderFilter struct {
	Symbol   string
	OpenOnly bool            // only orders that can still be filled
	Until    exchange.Micros // maximum time of acceptance
	Limit    int             // maximum number of orders; 0: no limit
}

// Orders returns the selected orders in their latest known state, newest first.
func (db *DB) Orders(ctx context.Context, f OrderFilter) ([]exchange.Order, error) {
	where, args := " WHERE order_time <= ?", []any{cmp.Or(int64(f.Until), math.MaxInt64)}
	if f.OpenOnly { // SQLite does not know that this index is so much smaller than the others
		where = " INDEXED BY orders_open" + where + " AND status IN ('NEW', 'PENDING_NEW', 'PARTIALLY_FILLED')"
	}
	if f.Symbol != "" {
		where, args = where+" AND symbol = ?", append(args, f.Symbol)
	}
	orders, err := QueryOrders(ctx, db.file, where+" ORDER BY order_time DESC, order_id DESC, symbol LIMIT ?", append(args, cmp.Or(f.Limit, -1))...)
	if err != nil {
		return nil, fmt.Errorf("read orders: %w", err)
	}
	return orders, nil
}

// Order returns an order in its latest known state; ok is false if it is not stored.
func (db *DB) Order(ctx context.Context, symbol string, id int64) (o exchange.Order, ok bool, err error) {
	o, err = scanOrder(db.file.Row(ctx, selectOrder, symbol, id))
	switch {
	case sqlite.IsNoRows(err):
		return exchange.Order{}, false, nil
	case err != nil:
		return exchange.Order{}, false, fmt.Errorf("read %s order %d: %w", symbol, id, err)
	}
	return o, true, nil
}

// OrderByClientID returns the first order with a client order id, or exchange.ErrUnknownOrder if none is stored.
func (db *DB) OrderByClientID(ctx context.Context, symbol, clientID string) (exchange.Order, error) {
	const where = " INDEXED BY orders_by_client_id WHERE symbol = ? AND client_order_id = ? ORDER BY order_time LIMIT 1"
	o, err := scanOrder(db.file.Row(ctx, selectOrders+where, symbol, clientID))
	if sqlite.IsNoRows(err) {
		err = exchange.ErrUnknownOrder
	}
	if err != nil {
		return exchange.Order{}, fmt.Errorf("read %s order %q: %w", symbol, clientID, err)
	}
	return o, nil
}

// QueryOrders returns the orders that the clauses in where select.
func QueryOrders(ctx context.Context, q sqlite.Querier, where string, args ...any) ([]exchange.Order, error) {
	return sqlite.Collect(ctx, q, scanOrder, selectOrders+where, args...)
}

func scanOrder(row sqlite.Scanner) (o exchange.Order, err error) {
	err = row.Scan(&o.Symbol, &o.ID, &o.ClientID, &o.ListID, &o.Side, &o.Type, &o.Status, &o.Price, &o.StopPrice,
		&o.OriginalQuantity, &o.ExecutedQuantity, &o.QuoteQuantity, &o.Time, &o.UpdateTime)
	return o, err
}

// Fills returns the stored fills of an order, sorted by trade id.
func (db *DB) Fills(ctx context.Context, symbol string, orderID int64) ([]exchange.Fill, error) {
	return QueryFills(ctx, db.file, symbol, orderID)
}

// QueryFills is DB.Fills within a transaction.
func QueryFills(ctx context.Context, q sqlite.Querier, symbol string, orderID int64) ([]exchange.Fill, error) {
	fills, err := sqlite.Collect(ctx, q, scanFill, selectFills+" WHERE symbol = ? AND order_id = ? ORDER BY trade_id", symbol, orderID)
	if err != nil {
		return nil, fmt.Errorf("read fills of %s order %d: %w", symbol, orderID, err)
	}
	return fills, nil
}

// LatestFills returns the latest fills of symbol up to a time, newest first and at most limit. until is 0 for no end.
func (db *DB) LatestFills(ctx context.Context, symbol string, until exchange.Micros, limit int) ([]exchange.Fill, error) {
	fills, err := sqlite.Collect(ctx, db.file, scanFill, selectFills+" WHERE symbol = ? AND fill_time <= ? ORDER BY fill_time DESC, order_id DESC, trade_id DESC LIMIT ?",
		symbol, cmp.Or(int64(until), math.MaxInt64), limit)
	if err != nil {
		return nil, fmt.Errorf("read fills of %s: %w", symbol, err)
	}
	return fills, nil
}

func scanFill(row sqlite.Scanner) (f exchange.Fill, err error) {
	err = row.Scan(&f.Symbol, &f.OrderID, &f.TradeID, &f.Side, &f.Price, &f.Quantity, &f.Commission,
		&f.CommissionAsset, &f.Maker, &f.Time)
	return f, err
}
