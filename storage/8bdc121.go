package storage

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"syscall"

	"modernc.org/sqlite"

	"hedgehog/exchange"
)

// Up to release 8bdc121, the table candles has a row for each candle. Open copies such a database, adds the table
// candle_blocks, moves the candles there, and drops the old table. Each transaction deletes the rows that it has put into
// blocks, so the conversion can be interrupted at any moment and continues at the next start.

const (
	// movingCandlesVersion is the version of the schema that has both tables.
	movingCandlesVersion = 10
	// suffix8bdc121 is added to the name of the copy.
	suffix8bdc121 = ".8bdc121"
	// candleRowsPerPage is the number of candles that are converted in a transaction.
	candleRowsPerPage = 8 * maxCandleBlock
	// pagesPerStep is the number of SQLite's pages that are copied between two reports of progress.
	pagesPerStep = 4096
)

// convert8bdc121 copies the database, which has the given version, calls addTable, and moves the candles.
func (db *DB) convert8bdc121(ctx context.Context, version int64, addTable func() error, progress func(done float64)) error {
	work := &tally{report: progress}
	if err := db.writer.row(ctx, "SELECT count(*) FROM candles").Scan(&work.total); err != nil {
		return err
	}
	if version < movingCandlesVersion {
		if err := db.keepCopy8bdc121(ctx, work); err != nil {
			return fmt.Errorf("copy to %s: %w", db.path+suffix8bdc121, err)
		}
		if err := errors.Join(db.writer.closeIdle(), addTable()); err != nil {
			return err
		}
	}
	return errors.Join(db.convertCandleRows(ctx, "candles", true, work), db.writer.closeIdle())
}

// keepCopy8bdc121 copies the database, unless that takes more than half of the free space: a node must
// start, and have room to go on.
func (db *DB) keepCopy8bdc121(ctx context.Context, work *tally) error {
	unfinished, dir := db.path+".unfinished", filepath.Dir(db.path)
	var disk syscall.Statfs_t
	var pages, pageSize int64
	err := errors.Join(removeDatabase(unfinished), syscall.Statfs(dir, &disk),
		db.writer.row(ctx, "SELECT page_count, page_size FROM pragma_page_count, pragma_page_size").Scan(&pages, &pageSize))
	if err != nil || 2*pages*pageSize > int64(disk.Bavail)*int64(disk.Bsize) {
		return err
	}
	work.total += pages // a page takes about as long as a candle
	if err = prepareFiles(unfinished); err == nil {
		err = db.copyPages(ctx, unfinished, work)
	}
	if err == nil {
		err = errors.Join(keepOwner(db.path, unfinished), syncFile(unfinished))
	}
	if err == nil {
		err = os.Rename(unfinished, db.path+suffix8bdc121)
	}
	return errors.Join(err, syncFile(dir), removeDatabase(unfinished))
}

// copyPages copies the database, with what is in its write-ahead log, to an empty file.
func (db *DB) copyPages(ctx context.Context, to string, work *tally) error {
	c, err := db.writer.acquire(ctx)
	if err != nil {
		return err
	}
	defer db.writer.release(c)
	return c.conn.Raw(func(conn any) error {
		address := url.URL{Scheme: "file", Path: to, RawQuery: "_pragma=journal_mode(OFF)"}
		backup, err := conn.(interface {
			NewBackup(string) (*sqlite.Backup, error)
		}).NewBackup(address.String())
		if err != nil {
			return err
		}
		for more, before := true, work.done; more && err == nil; {
			if more, err = backup.Step(pagesPerStep); err == nil {
				work.add(before + int64(backup.PageCount()-backup.Remaining()) - work.done)
				err = context.Cause(ctx)
			}
		}
		return errors.Join(err, backup.Finish())
	})
}

// convertCandleRows puts the candles of a table that has a row for each into blocks, page by page. If move is
// true, it deletes the rows.
func (db *DB) convertCandleRows(ctx context.Context, table string, move bool, work *tally) error {
	const key = "(symbol, minutes, start_time)"
	var last exchange.Candle
	for {
		var page []*exchange.Candle
		err := db.update(ctx, syncNormal, func(tx writeTx) error {
			err := tx.conn.eachRaw(ctx, func(row []driver.Value) error {
				c, err := candleOfRow(row)
				page = append(page, c)
				return err
			}, "SELECT symbol, minutes, start_time, trades, open, high, low, close, volume FROM "+table+" WHERE "+key+" > (?, ?, ?) ORDER BY symbol, minutes, start_time LIMIT ?",
				last.Symbol, int64(last.Minutes), int64(last.StartTime), int64(candleRowsPerPage))
			if err != nil || len(page) == 0 {
				return err
			}
			last = *page[len(page)-1]
			if _, err = putCandles(ctx, tx, page); err == nil && move {
				_, err = tx.exec(ctx, "DELETE FROM "+table+" WHERE "+key+" <= (?, ?, ?)", last.Symbol, last.Minutes, int64(last.StartTime))
			}
			return err
		})
		if err != nil || len(page) == 0 {
			return err
		}
		work.add(int64(len(page)))
	}
}

// candleOfRow converts a row of the query of convertCandleRows. The table is STRICT, so the types are certain.
func candleOfRow(row []driver.Value) (c *exchange.Candle, err error) {
	c = &exchange.Candle{Symbol: row[0].(string), Minutes: int(row[1].(int64)), StartTime: exchange.Micros(row[2].(int64)), Trades: row[3].(int64)}
	for i, amount := range c.Amounts() {
		if *amount, err = exchange.ParseAmount(row[4+i].(string)); err != nil {
			return nil, fmt.Errorf("%s candle of %d minutes at %d: %q: %w", c.Symbol, c.Minutes, c.StartTime, row[4+i], err)
		}
	}
	return c, nil
}
