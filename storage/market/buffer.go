package market

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"hedgehog/exchange"
)

// maxBuffered is the most trades that wait in memory. It bounds the transaction of Flush, which delays all other writers.
const maxBuffered = 1024

// tradeBuffer holds the trades that WriteBuffered has accepted until they are committed. Only the holder of
// writeGroup.lead removes trades.
type tradeBuffer struct {
	mu       sync.Mutex
	trades   map[string][]*exchange.TradeEvent // by symbol; no empty slices
	count    int                               // of all trades
	writable map[string]bool                   // symbols whose latest write has succeeded
}

// WriteBuffered is Write for the events of one symbol, but it may keep trades in memory until the next Flush: a transaction
// writes three pages even for one trade. Methods of db that read trades flush first. Other processes do not see buffered
// trades, and a crash loses them.
//
// A symbol's first trades are written at once, and so are those after a failure, so that the caller gets the error.
func (db *DB) WriteBuffered(ctx context.Context, symbol string, data Batch) error {
	if len(data.Orders)+len(data.Candles) == 0 && db.buffer.add(symbol, data.Trades) {
		return nil
	}
	if len(data.Trades)+len(data.Candles) > 0 { // they must not appear before earlier trades
		if err := db.writeBuffer(ctx, symbol); err != nil {
			return err
		}
	}
	_, err := db.Write(ctx, data)
	if len(data.Trades) > 0 {
		db.buffer.written(symbol, 0, err)
	}
	return err
}

// Flush commits the buffered trades of symbol, or of all symbols if it is empty, and all deferred writes, so that other processes
// see them. Trades that cannot be written stay in the buffer. Flush does not sync the file.
func (db *DB) Flush(ctx context.Context, symbol string) error {
	return cmp.Or(db.writeBuffer(ctx, symbol), db.file.Commit(ctx))
}

// writeBuffer is Flush without the commit.
func (db *DB) writeBuffer(ctx context.Context, symbol string) (err error) {
	if !db.Buffered(symbol) {
		return nil
	}
	select {
	case db.group.lead <- struct{}{}:
		defer func() { <-db.group.lead }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if !db.Buffered(symbol) {
		return nil // another call has written them
	}
	batches := db.buffer.batches() // other symbols mostly share the pages
	db.writeIndependent(ctx, batches)
	for _, b := range batches {
		s := b.Trades[0].Symbol
		db.buffer.written(s, len(b.Trades), b.err)
		if b.err != nil && (symbol == "" || symbol == s) {
			err = cmp.Or(err, fmt.Errorf("write %d buffered trades: %w", len(b.Trades), b.err))
		}
	}
	return err
}

// Buffered reports whether trades of symbol wait for Flush, or any trades if it is empty.
func (db *DB) Buffered(symbol string) bool {
	db.buffer.mu.Lock()
	defer db.buffer.mu.Unlock()
	return len(db.buffer.trades[symbol]) > 0 || symbol == "" && db.buffer.count > 0
}

// flushToRead is writeBuffer before a query. Stored trades stay readable on a full disk, so it leaves errors to WriteBuffered.
func (db *DB) flushToRead(ctx context.Context, symbol string) { _ = db.writeBuffer(ctx, symbol) }

// add buffers all of the trades or none, and reports which. Invalid trades are left to Write, which rejects them.
func (b *tradeBuffer) add(symbol string, trades []*exchange.TradeEvent) bool {
	invalid := func(t *exchange.TradeEvent) bool { return t.Symbol != symbol || t.ID < 0 || !validTrade(t.Trade()) }
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.writable[symbol] || len(trades) == 0 || b.count+len(trades) > maxBuffered || slices.ContainsFunc(trades, invalid) {
		return false
	}
	b.trades[symbol] = append(b.trades[symbol], trades...)
	b.count += len(trades)
	return true
}

// batches returns the waiting trades, sorted by symbol.
func (b *tradeBuffer) batches() (all []*groupedBatch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, symbol := range slices.Sorted(maps.Keys(b.trades)) {
		all = append(all, &groupedBatch{Batch: Batch{Trades: b.trades[symbol]}})
	}
	return all
}

// written records the outcome of a write that included the symbol's first n buffered trades.
func (b *tradeBuffer) written(symbol string, n int, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.writable[symbol] = err == nil; err != nil {
		return
	}
	b.count -= n
	if b.trades[symbol] = b.trades[symbol][n:]; len(b.trades[symbol]) == 0 {
		delete(b.trades, symbol)
	}
}
