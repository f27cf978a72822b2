package market

import (
	"cmp"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"slices"
	"strings"

	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/storage/sqlite"
)

// acceptedIn selects the orders of a symbol that were accepted in a period.
const acceptedIn = " WHERE symbol = ?1 AND order_time >= ?2 AND order_time < ?3"

// OrdersIn returns the orders of symbol that were accepted in [from, to) with their fills, oldest first.
func (db *DB) OrdersIn(ctx context.Context, symbol string, from, to exchange.Micros) (updates []*exchange.OrderUpdate, err error) {
	err = db.file.View(ctx, func(q sqlite.Querier) error {
		orders, err := QueryOrders(ctx, q, acceptedIn+" ORDER BY order_time, order_id", symbol, int64(from), int64(to))
		if err != nil {
			return err
		}
		byID := make(map[int64]*exchange.OrderUpdate, len(orders))
		for _, o := range orders {
			byID[o.ID] = &exchange.OrderUpdate{Order: o}
			updates = append(updates, byID[o.ID])
		}
		fills, err := sqlite.Collect(ctx, q, scanFill, selectFills+" WHERE symbol = ?1 AND order_id IN (SELECT order_id FROM orders"+acceptedIn+
			") ORDER BY order_id, trade_id", symbol, int64(from), int64(to))
		for _, f := range fills {
			byID[f.OrderID].Fills = append(byID[f.OrderID].Fills, f)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("read orders of %s: %w", symbol, err)
	}
	return updates, nil
}

// IncompleteOrders returns the orders of symbol that were active in [from, to) and lack fills, oldest first.
func (db *DB) IncompleteOrders(ctx context.Context, symbol string, from, to exchange.Micros) (found []exchange.Order, err error) {
	days, err := db.Digests(ctx, RowSet{Symbol: symbol}, 0, to, exchange.Day)
	for _, d := range days {
		if d.incomplete == 0 {
			continue
		}
		updates, err := db.OrdersIn(ctx, symbol, d.First, d.Last+1)
		if err != nil {
			return nil, err
		}
		for _, u := range updates {
			if u.UpdateTime >= from && quantityOf(u.Fills).LessThan(u.ExecutedQuantity) {
				found = append(found, u.Order)
			}
		}
	}
	return found, err
}

// ValidateOrders returns an error for orders that must not be stored.
func ValidateOrders(symbol string, updates []*exchange.OrderUpdate) error {
	if !exchange.ValidSymbolName(symbol) {
		return fmt.Errorf("invalid symbol %.60q", symbol)
	}
	for _, u := range updates {
		if u == nil || u.Symbol != symbol || u.ID <= 0 || u.Time < 0 || len(u.ClientID) > 100 {
			return fmt.Errorf("not an order of %s", symbol)
		}
		_, side := exchange.ParseSide(string(u.Side))
		_, kind := exchange.ParseOrderType(string(u.Type))
		_, status := exchange.ParseStatus(string(u.Status))
		errs := []error{side, kind, status}
		amounts := []decimal.Decimal{u.Price, u.StopPrice, u.OriginalQuantity, u.ExecutedQuantity, u.QuoteQuantity}
		for _, f := range u.Fills {
			amounts = append(amounts, f.Price, f.Quantity, f.Commission)
			if f.Symbol != symbol || f.OrderID != u.ID {
				errs = append(errs, fmt.Errorf("fill %d is of another order", f.TradeID))
			}
		}
		for _, amount := range amounts {
			errs = append(errs, exchange.CheckAmount("amount", amount))
		}
		if err := errors.Join(errs...); err != nil {
			return fmt.Errorf("order %d: %w", u.ID, err)
		}
	}
	return nil
}

// hashOrders is hashRows for orders. It leaves out their times, which depend on whether they came from a stream or a query.
func (db *DB) hashOrders(ctx context.Context, symbol string, from, to exchange.Micros, visit func(Digest)) error {
	return db.file.EachRaw(ctx, func(row []driver.Value) error {
		at, id, executed := exchange.Micros(row[0].(int64)), row[1].(int64), row[3].(string)
		d := Digest{First: at, Last: at, Rows: 1, Hash: mixText(mixText(mix(0, id), row[2].(string)), executed)}
		missing, err := decimal.NewFromString(executed)
		if err != nil {
			return err
		}
		fills, _ := row[4].(string)
		for fill := range strings.FieldsSeq(fills) {
			_, text, _ := strings.Cut(fill, ":")
			quantity, err := decimal.NewFromString(text)
			if err != nil {
				return err
			}
			missing = missing.Sub(quantity)
			d.Hash += mixText(mix(0, id), fill)
		}
		if missing.IsPositive() {
			d.incomplete = 1
		}
		visit(d)
		return nil
	}, `SELECT order_time, order_id, client_order_id || status, executed_quantity,
		(SELECT group_concat(trade_id || ':' || quantity, ' ') FROM fills WHERE symbol = ?1 AND order_id = orders.order_id)
		FROM orders`+acceptedIn+" ORDER BY order_time", symbol, int64(from), int64(to))
}

// mergeFills returns the fills that an ended order has after an update: normally the stored and the given ones.
//
// With play money, that can count a quantity twice. Each owner of a symbol matches orders itself, so two can fill the same order
// with different trades, and one that lacks an order's earlier fills makes their sum trade -1. Then mergeFills chooses fills that
// add up to the executed quantity, the same on every node.
func mergeFills(o exchange.Order, stored, given []exchange.Fill) []exchange.Fill {
	all := slices.Clone(stored)
	for _, f := range given {
		if i := slices.IndexFunc(all, func(k exchange.Fill) bool { return k.TradeID == f.TradeID }); i < 0 {
			all = append(all, f)
		} else if exchange.IsPerpetual(o.Symbol) && f.Commission.GreaterThan(all[i].Commission) { // see insertFill
			all[i] = f
		}
	}
	if o.ExecutedQuantity.IsZero() || !quantityOf(all).GreaterThan(o.ExecutedQuantity) {
		return all
	}
	complete := func(fills []exchange.Fill) bool { return quantityOf(fills).Equal(o.ExecutedQuantity) }
	traded := slices.DeleteFunc(slices.Clone(all), func(f exchange.Fill) bool { return f.TradeID == -1 })
	switch summed := len(traded) < len(all); {
	case complete(traded):
		return traded
	case complete(stored) && complete(given):
		if slices.CompareFunc(given, stored, func(a, b exchange.Fill) int { return cmp.Compare(a.TradeID, b.TradeID) }) > 0 {
			return given // the later owner's
		}
		return stored
	case summed && complete(stored):
		return stored
	case summed && complete(given):
		return given
	}
	return all
}

func hasTrade(fills []exchange.Fill, id int64) bool {
	return slices.ContainsFunc(fills, func(f exchange.Fill) bool { return f.TradeID == id })
}

func quantityOf(fills []exchange.Fill) (sum decimal.Decimal) {
	for _, f := range fills {
		sum = sum.Add(f.Quantity)
	}
	return sum
}
