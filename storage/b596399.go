package storage

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"hedgehog/exchange"
)

// The databases of release b596399 have another schema, whose last version is 8; therefore the migrations of today's
// schema continue with 9. Open converts them: it writes a new file beside the old one, and renames it when it is
// complete. The old file is not changed, so the conversion can be interrupted at any moment and begins again at the next
// start. It stays as a copy under another name.
//
// The applied index of a converted database refers to a log that cannot be read any more. The database is marked until its
// replicated state is that of a new cluster or was replaced: see IsConverted.

const (
	b596399Version = 8
	// b596399Suffix is added to the name of the old file.
	b596399Suffix = ".b596399"
	// b596399Mark is SQLite's application id of a marked database. Others have 0.
	b596399Mark = 0xb596399
	// b596399Page is the number of trades that are converted in a transaction.
	b596399Page = 8 * maxBlock
)

var errB596399 = fmt.Errorf("%w: it is from release b596399: open it once with this release's hedgehog node", ErrOlderVersion)

// convertB596399 replaces the database at path, which is open in former, with a converted one.
func convertB596399(ctx context.Context, former *pool, path string, progress func(done float64)) error {
	var mode string
	err := former.row(ctx, "PRAGMA journal_mode = DELETE").Scan(&mode) // completes the file
	if err == nil && mode != "delete" {
		err = fmt.Errorf("%w: end the commands that read it", ErrLocked)
	}
	if err := errors.Join(err, former.close()); err != nil {
		return err
	}
	unfinished := path + ".unfinished"
	if err := removeDatabase(unfinished); err != nil {
		return err
	}
	db, err := Open(ctx, unfinished)
	if err == nil {
		err = errors.Join(db.copyB596399(ctx, path, progress), db.Close())
	}
	if err == nil {
		err = errors.Join(keepOwner(path, unfinished), syncFile(unfinished), keepCopy(path, path+b596399Suffix))
	}
	if err == nil {
		err = os.Rename(unfinished, path)
	}
	return errors.Join(err, syncFile(filepath.Dir(path)), removeDatabase(unfinished))
}

// removeDatabase removes the files of a database.
func removeDatabase(path string) error {
	for _, suffix := range []string{"", "-wal", "-shm", ".lock"} {
		if err := os.Remove(path + suffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// keepOwner gives the file to the owner of the one at path: an administrator may convert the data of a node that runs as
// another user.
func keepOwner(path, file string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if owner, ok := info.Sys().(*syscall.Stat_t); ok && os.Geteuid() == 0 {
		return os.Chown(file, int(owner.Uid), int(owner.Gid))
	}
	return nil
}

// keepCopy replaces the file to with the one at path, without moving that.
func keepCopy(path, to string) error {
	if err := os.Remove(to); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if os.Link(path, to) == nil {
		return nil
	}
	from, err := os.Open(path) // the file system has no links
	if err != nil {
		return err
	}
	defer from.Close()
	f, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Sync(), f.Close())
}

func syncFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// copyB596399 copies everything from the database at path to db, which is empty.
func (db *DB) copyB596399(ctx context.Context, path string, progress func(done float64)) error {
	c, err := db.writer.acquire(ctx)
	if err != nil {
		return err
	}
	_, err = c.exec(ctx, "ATTACH DATABASE ? AS b596399", path)
	db.writer.release(c) // the only one
	if err != nil {
		return classify(err)
	}
	work := &tally{report: progress}
	if err := db.writer.row(ctx, "SELECT count(*) FROM b596399.candles").Scan(&work.total); err != nil {
		return fmt.Errorf("count candles: %w", err)
	}
	if err := db.copyTradesB596399(ctx, work); err != nil {
		return err
	}
	if err := db.convertCandleRows(ctx, "b596399.candles", false, work); err != nil {
		return fmt.Errorf("candles: %w", err)
	}
	return db.update(ctx, syncFull, func(tx writeTx) error {
		for _, text := range copiesB596399 {
			if _, err := tx.exec(ctx, text); err != nil {
				return fmt.Errorf("%.30s: %w", text, err)
			}
		}
		if err := copyRulesB596399(ctx, tx); err != nil {
			return fmt.Errorf("trading rules: %w", err)
		}
		if err := copyBooksB596399(ctx, tx); err != nil {
			return fmt.Errorf("books: %w", err)
		}
		return setMark(ctx, tx, b596399Mark)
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

// historyB596399 is a table of the old schema with a row for each trade, and the series that it becomes.
type historyB596399 struct {
	series  func(symbol string) series
	table   string
	id      string // the column
	columns string // after id, price, quantity, time and side
}

var historiesB596399 = []historyB596399{
	{tradeSeries, "b596399.trade_events", "trade_id", ""},
	{aggTradeSeries, "b596399.agg_trades", "agg_id", ", first_trade_id, last_trade_id"},
}

// copyTradesB596399 copies the trades and aggregate trades, page by page.
func (db *DB) copyTradesB596399(ctx context.Context, work *tally) error {
	type part struct {
		historyB596399
		symbol      string
		first, last int64 // ids
	}
	var parts []part
	for _, h := range historiesB596399 {
		for symbol := ""; ; {
			p := part{historyB596399: h}
			err := db.writer.row(ctx, "SELECT symbol, "+h.id+" FROM "+h.table+" WHERE symbol > ? ORDER BY symbol, "+h.id+" LIMIT 1", symbol).Scan(&p.symbol, &p.first)
			if isNoRows(err) {
				break
			}
			if err == nil {
				err = db.writer.row(ctx, "SELECT max("+h.id+") FROM "+h.table+" WHERE symbol = ?", p.symbol).Scan(&p.last)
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
			last, err := db.copyPageB596399(ctx, p.historyB596399, p.symbol, next)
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
func (db *DB) copyPageB596399(ctx context.Context, h historyB596399, symbol string, from int64) (last int64, err error) {
	var page tradeList
	query := "SELECT " + h.id + ", price, quantity, trade_time, buyer_is_maker" + h.columns + " FROM " + h.table +
		" WHERE symbol = ? AND " + h.id + " >= ? ORDER BY " + h.id + " LIMIT ?"
	return last, db.update(ctx, syncNormal, func(tx writeTx) error {
		err := tx.conn.eachRaw(ctx, func(row []driver.Value) error {
			last = row[0].(int64)
			t := exchange.Trade{ID: last, Time: exchange.Micros(row[3].(int64)), BuyerIsMaker: row[4].(int64) == 1}
			if len(row) > 5 {
				page.parts = append(page.parts, idRange{row[5].(int64), row[6].(int64)})
			}
			err := errors.Join(t.Price.Scan(row[1]), t.Quantity.Scan(row[2]))
			page.trades = append(page.trades, t)
			return err
		}, query, symbol, from, int64(b596399Page))
		if err == nil {
			_, err = h.series(symbol).put(ctx, tx, page, false)
		}
		return err
	})
}

// IsConverted reports whether the replicated state comes from a release whose log this one cannot read. Either a new
// cluster begins with it, or the node joins another one, whose state replaces it.
func (db *DB) IsConverted(ctx context.Context) (bool, error) {
	converted, err := isConverted(ctx, db.reader)
	if err != nil {
		return false, fmt.Errorf("read application id: %w", err)
	}
	return converted, nil
}

// StartLog sets the applied index of a converted state: 1 if a new cluster begins with it, 0 if the node joins another
// cluster.
func (db *DB) StartLog(ctx context.Context, index int) error {
	err := db.update(ctx, syncFull, func(tx writeTx) error {
		_, err := tx.exec(ctx, "UPDATE replicated SET applied_index = ?1, applied_term = ?1", index)
		return err
	})
	if err != nil {
		return fmt.Errorf("start log: %w", err)
	}
	return nil
}

// EndConversion reports that a new cluster has begun with the replicated state.
func (db *DB) EndConversion(ctx context.Context) error {
	err := db.update(ctx, syncFull, func(tx writeTx) error { return setMark(ctx, tx, 0) })
	if err != nil {
		return fmt.Errorf("end conversion: %w", err)
	}
	return nil
}

// dropConverted deletes a converted state before the first entry of another cluster's log is applied.
func dropConverted(ctx context.Context, tx writeTx) error {
	converted, err := isConverted(ctx, tx)
	if err != nil || !converted {
		return err
	}
	return deleteState(ctx, tx)
}

func isConverted(ctx context.Context, q rowQuerier) (bool, error) {
	var mark int64
	err := q.row(ctx, "PRAGMA application_id").Scan(&mark)
	return mark == b596399Mark, err
}

func setMark(ctx context.Context, tx writeTx, mark int) error {
	_, err := tx.exec(ctx, fmt.Sprint("PRAGMA application_id = ", mark))
	return err
}
