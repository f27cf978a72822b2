package convert

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"hedgehog/exchange"
	"hedgehog/storage/atomicfile"
	"hedgehog/storage/market"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
)

// The databases of release b596399 have another schema. Run writes a new file beside the old one, and renames it when it is
// complete. The old file is not changed, so the conversion can be interrupted at any moment and begins again at the next
// start. It stays as a copy under another name.

const (
	// b596399Suffix is added to the name of the old file.
	b596399Suffix = ".b596399"
	// b596399Page is the number of trades that are converted in a transaction.
	b596399Page = 8 * market.MaxTradeBlock
)

// convertB596399 replaces the database at path, which is closed, with a converted one.
func convertB596399(ctx context.Context, path string, work *tally) error {
	unfinished := path + ".unfinished"
	if err := removeDatabase(unfinished); err != nil {
		return err
	}
	f, err := sqlite.Open(ctx, unfinished, nil)
	if err == nil {
		err = errors.Join(copyB596399(ctx, f, path, work), f.Close())
	}
	if err == nil {
		err = errors.Join(atomicfile.Sync(unfinished), keepCopy(path, path+b596399Suffix))
	}
	if err == nil {
		err = os.Rename(unfinished, path)
	}
	return errors.Join(err, atomicfile.Sync(filepath.Dir(path)), removeDatabase(unfinished))
}

// copyB596399 copies everything from the database at path to f, which is empty.
func copyB596399(ctx context.Context, f *sqlite.File, path string, work *tally) error {
	old, err := f.Attach(ctx, path, "b596399")
	if err != nil {
		return err
	}
	if err := old.Row(ctx, "SELECT count(*) FROM b596399.candles").Scan(&work.total); err != nil {
		return fmt.Errorf("count candles: %w", err)
	}
	if err := copyTradesB596399(ctx, market.New(f), old, work); err != nil {
		return err
	}
	if err := convertCandleRows(ctx, f, "b596399.candles", false, work); err != nil {
		return fmt.Errorf("candles: %w", err)
	}
	return f.Update(ctx, sqlite.SyncFull, func(tx sqlite.Tx) error {
		for _, text := range copiesB596399 {
			if _, err := tx.Exec(ctx, text); err != nil {
				return fmt.Errorf("%.30s: %w", text, err)
			}
		}
		if err := copyRulesB596399(ctx, tx); err != nil {
			return fmt.Errorf("trading rules: %w", err)
		}
		if err := copyBooksB596399(ctx, tx); err != nil {
			return fmt.Errorf("books: %w", err)
		}
		return replicated.MarkConverted(ctx, tx)
	})
}

// copiesB596399 copy what differs in a few columns at most. Nobody owns a symbol in the new cluster, but its epoch
// must not go back.
var copiesB596399 = []string{
	`INSERT INTO imported_dumps (sha256, name, symbol, kind, minutes, first_time)
		SELECT sha256, name, symbol, kind, minutes, first_time FROM b596399.imported_dumps`,
	`INSERT INTO orders (symbol, order_id, client_order_id, order_list_id, side, type, status, price, stop_price,
			original_quantity, executed_quantity, quote_quantity, order_time, update_time)
		SELECT symbol, order_id, client_order_id, -1, side, 'LIMIT', status, price, '0',
			original_quantity, executed_quantity, quote_quantity, order_time, update_time FROM b596399.orders`,
	`INSERT INTO fills (symbol, order_id, trade_id, side, price, quantity, commission, commission_asset, maker, fill_time)
		SELECT symbol, order_id, trade_id, side, price, quantity, commission, commission_asset, maker, fill_time FROM b596399.fills`,
	`INSERT INTO studies (name, symbol, definition, objective, base, changed_time)
		SELECT name, symbol, json_set(definition, '$.strategy', 'naive'), objective,
			json_object('book', 'naive', 'strategy', 'naive', 'status', 'off', 'budget', base -> 'budget', 'params', json_object(
				'chunks', base -> 'chunks', 'buy_down_interval', base -> 'buy_down_interval',
				'profit_target', base -> 'profit_target', 'rebuy_interval', base -> 'rebuy_interval')),
			changed_time FROM b596399.studies`,
	`INSERT INTO trials (study, window, settings, in_sample, out_of_sample)
		SELECT study, window, json_object('book', 'naive', 'strategy', 'naive', 'status', 'off', 'budget', budget, 'params', json_object(
				'chunks', chunks, 'buy_down_interval', buy_down_interval,
				'profit_target', profit_target, 'rebuy_interval', rebuy_interval)),
			in_sample, out_of_sample FROM b596399.trials`,
	`UPDATE replicated SET (applied_index, applied_term) = (SELECT applied_index, applied_term FROM b596399.replicated)`,
	`INSERT INTO streaming_settings (symbol, enabled) SELECT symbol, enabled FROM b596399.streaming_settings`,
	`INSERT INTO aggregating_settings (symbol, enabled) SELECT symbol, enabled FROM b596399.aggregating_settings`,
	`INSERT INTO collecting_settings (symbol, trade_events, orders, ohlc)
		SELECT symbol, trade_events, orders, ohlc FROM b596399.collecting_settings`,
	`INSERT INTO members (name, zone, weight, draining, address, joined_time)
		SELECT name, zone, weight, draining, address, joined_time FROM b596399.members`,
	`INSERT INTO cluster_symbols (symbol, assigned, weight, pin) SELECT symbol, assigned, weight, pin FROM b596399.cluster_symbols`,
	`INSERT INTO assignments (symbol, node, run, epoch, since_time, next)
		SELECT symbol, '', 0, epoch, since_time, '' FROM b596399.assignments`,
	`INSERT INTO watermarks (symbol, trade_id) SELECT symbol, trade_id FROM b596399.watermarks`,
	`INSERT INTO tokens (name, role, hash, created_time, expires_time)
		SELECT name, role, hash, created_time, expires_time FROM b596399.tokens`,
}

// historyB596399 is a table of the old schema with a row for each trade.
type historyB596399 struct {
	table   string
	id      string // the column
	columns string // after id, price, quantity, time and side
}

var historiesB596399 = []historyB596399{
	{"b596399.trade_events", "trade_id", ""},
	{"b596399.agg_trades", "agg_id", ", first_trade_id, last_trade_id"},
}

// copyTradesB596399 copies the trades and aggregate trades, page by page.
func copyTradesB596399(ctx context.Context, db *market.DB, old sqlite.Querier, work *tally) error {
	type part struct {
		historyB596399
		symbol      string
		first, last int64 // ids
	}
	var parts []part
	for _, h := range historiesB596399 {
		for symbol := ""; ; {
			p := part{historyB596399: h}
			err := old.Row(ctx, "SELECT symbol, "+h.id+" FROM "+h.table+" WHERE symbol > ? ORDER BY symbol, "+h.id+" LIMIT 1", symbol).Scan(&p.symbol, &p.first)
			if sqlite.IsNoRows(err) {
				break
			}
			if err == nil {
				err = old.Row(ctx, "SELECT max("+h.id+") FROM "+h.table+" WHERE symbol = ?", p.symbol).Scan(&p.last)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", h.table, err)
			}
			symbol = p.symbol
			parts = append(parts, p)
			work.total += p.last - p.first + 1
		}
	}
	for _, p := range parts {
		for next := p.first; next <= p.last; {
			last, err := copyPageB596399(ctx, db, old, p.historyB596399, p.symbol, next)
			if err != nil {
				return fmt.Errorf("%s of %s: %w", p.table, p.symbol, err)
			}
			work.add(last + 1 - next)
			next = last + 1
		}
	}
	return nil
}

// copyPageB596399 copies the next trades of a symbol, from an id on, and returns the id of the last one.
func copyPageB596399(ctx context.Context, db *market.DB, old sqlite.Querier, h historyB596399, symbol string, from int64) (last int64, err error) {
	var trades []exchange.Trade
	var aggregates []exchange.AggTrade
	query := "SELECT " + h.id + ", price, quantity, trade_time, buyer_is_maker" + h.columns + " FROM " + h.table +
		" WHERE symbol = ? AND " + h.id + " >= ? ORDER BY " + h.id + " LIMIT ?"
	err = old.EachRaw(ctx, func(row []driver.Value) error {
		last = row[0].(int64)
		t := exchange.Trade{ID: last, Time: exchange.Micros(row[3].(int64)), BuyerIsMaker: row[4].(int64) == 1}
		err := errors.Join(t.Price.Scan(row[1]), t.Quantity.Scan(row[2]))
		if len(row) > 5 {
			aggregates = append(aggregates, exchange.AggTrade{Trade: t, FirstID: row[5].(int64), LastID: row[6].(int64)})
		} else {
			trades = append(trades, t)
		}
		return err
	}, query, symbol, from, int64(b596399Page))
	switch {
	case err != nil:
	case aggregates != nil:
		_, err = db.PutAggTrades(ctx, symbol, aggregates)
	default:
		_, err = db.PutTrades(ctx, symbol, trades)
	}
	return last, err
}
