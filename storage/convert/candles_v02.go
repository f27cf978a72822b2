package convert

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"hedgehog/storage/sqlite"

	"hedgehog/exchange"
	"hedgehog/storage/atomicfile"
	"hedgehog/storage/market"
)

// Up to release 8bdc121, the table candles has a row for each candle. Run copies such a database, adds the table
// candle_blocks, moves the candles there, and drops the old table. Each transaction deletes the rows that it has put into
// blocks, so the conversion can be interrupted at any moment and continues at the next start.

const (
	// movingCandlesVersion is the version of the schema that has both tables.
	movingCandlesVersion = 10
	// suffix8bdc121 is added to the name of the copy.
	suffix8bdc121 = ".8bdc121"
	// candleRowsPerPage is the number of candles that are converted in a transaction.
	candleRowsPerPage = 8 * market.MaxCandleBlock
)

// convert8bdc121 copies the database, which has the given version, adds the table of blocks, and moves the candles.
func convert8bdc121(ctx context.Context, f *sqlite.File, version int64, work *tally) error {
	if err := f.Row(ctx, "SELECT count(*) FROM candles").Scan(&work.total); err != nil {
		return err
	}
	if version < movingCandlesVersion {
		if err := keepCopy8bdc121(ctx, f, work); err != nil {
			return fmt.Errorf("copy to %s: %w", f.Path()+suffix8bdc121, err)
		}
		if err := f.MigrateTo(ctx, movingCandlesVersion); err != nil {
			return err
		}
	}
	return convertCandleRows(ctx, f, "candles", true, work)
}

// keepCopy8bdc121 copies the database, unless that takes more than half of the free space: a node must
// start, and have room to go on.
func keepCopy8bdc121(ctx context.Context, f *sqlite.File, work *tally) error {
	unfinished, dir := f.Path()+".unfinished", filepath.Dir(f.Path())
	var disk syscall.Statfs_t
	var pages, pageSize int64
	err := errors.Join(removeDatabase(unfinished), syscall.Statfs(dir, &disk),
		f.Row(ctx, "SELECT page_count, page_size FROM pragma_page_count, pragma_page_size").Scan(&pages, &pageSize))
	if err != nil || 2*pages*pageSize > int64(disk.Bavail)*int64(disk.Bsize) {
		return err
	}
	work.total += pages // a page takes about as long as a candle
	before := work.done
	err = f.CopyTo(ctx, unfinished, func(copied int64) { work.add(before + copied - work.done) })
	if err == nil {
		err = atomicfile.Sync(unfinished)
	}
	if err == nil {
		err = os.Rename(unfinished, f.Path()+suffix8bdc121)
	}
	return errors.Join(err, atomicfile.Sync(dir), removeDatabase(unfinished))
}

// convertCandleRows puts the candles of a table that has a row for each into blocks, page by page. If move is
// true, it deletes the rows.
func convertCandleRows(ctx context.Context, f *sqlite.File, table string, move bool, work *tally) error {
	const key = "(symbol, minutes, start_time)"
	var last exchange.Candle
	for {
		var page []*exchange.Candle
		err := f.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
			err := tx.EachRaw(ctx, func(row []driver.Value) error {
				c, err := candleOfRow(row)
				page = append(page, c)
				return err
			}, "SELECT symbol, minutes, start_time, trades, open, high, low, close, volume FROM "+table+" WHERE "+key+" > (?, ?, ?) ORDER BY symbol, minutes, start_time LIMIT ?",
				last.Symbol, int64(last.Minutes), int64(last.StartTime), int64(candleRowsPerPage))
			if err != nil || len(page) == 0 {
				return err
			}
			last = *page[len(page)-1]
			if _, err = market.WriteCandles(ctx, tx, page); err == nil && move {
				_, err = tx.Exec(ctx, "DELETE FROM "+table+" WHERE "+key+" <= (?, ?, ?)", last.Symbol, last.Minutes, int64(last.StartTime))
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
