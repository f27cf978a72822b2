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

// maxBuffered is the most trades and candles that wait in memory. It bounds the transaction of Flush, which delays all other writers.
const maxBuffered = 2048

// tradeBuffer holds the trades and candles that WriteBuffered has accepted until they are committed. Only the holder of
// writeGroup.lead removes them.
type tradeBuffer struct {
	mu       sync.Mutex
	waiting  map[string]Batch // by symbol; none is empty
	count    int              // of all trades and candles
	writable map[string]bool  // symbols whose latest write has succeeded
}

// WriteBuffered is Write for the events of one symbol, but it may keep trades in memory until the next Flush: a transaction
// writes three pages even for one trade. Candles that follow such trades wait with them. Methods of db that read either flush first.
// Other processes do not see what is buffered, and a crash loses it.
//
// A symbol's first trades are written at once, and so are those after a failure, so that the caller gets the error.
func (db *DB) WriteBuffered(ctx context.Context, symbol string, data Batch) error {
	if len(data.Orders) == 0 && db.buffer.add(symbol, data) {
		return nil
	}
	if len(data.Trades)+len(data.Candles) > 0 { // they must not appear before earlier trades
		if err := db.writeBuffer(ctx, symbol); err != nil {
			return err
		}
	}
	_, err := db.Write(ctx, data)
	if len(data.Trades) > 0 {
		db.buffer.written(symbol, Batch{}, err)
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
	symbols, batches := db.buffer.batches() // other symbols mostly share the pages
	db.writeIndependent(ctx, batches)
	for i, b := range batches {
		s := symbols[i]
		db.touchBatch(ctx, b.Batch)
		db.buffer.written(s, b.Batch, b.err)
		if b.err != nil && (symbol == "" || symbol == s) {
			err = cmp.Or(err, fmt.Errorf("write %d buffered trades and %d candles: %w", len(b.Trades), len(b.Candles), b.err))
		}
	}
	return err
}

// Buffered reports whether trades or candles of symbol wait for Flush, or those of any symbol if it is empty.
func (db *DB) Buffered(symbol string) bool {
	db.buffer.mu.Lock()
	defer db.buffer.mu.Unlock()
	_, waits := db.buffer.waiting[symbol]
	return waits || symbol == "" && db.buffer.count > 0
}

type withoutBufferedKey struct{}

// WithoutBuffered returns a context whose queries need not see buffered trades and candles, and so leave them in memory.
func WithoutBuffered(ctx context.Context) context.Context {
	return context.WithValue(ctx, withoutBufferedKey{}, true)
}

// flushToRead is writeBuffer before a query. Stored trades stay readable on a full disk, so it leaves errors to WriteBuffered.
func (db *DB) flushToRead(ctx context.Context, symbol string) {
	if ctx.Value(withoutBufferedKey{}) == nil {
		_ = db.writeBuffer(ctx, symbol)
	}
}

// flushCandles is flushToRead for a query of candles, which leaves trades alone in memory.
func (db *DB) flushCandles(ctx context.Context, symbol string) {
	db.buffer.mu.Lock()
	waits := symbol == "" || len(db.buffer.waiting[symbol].Candles) > 0
	db.buffer.mu.Unlock()
	if waits {
		db.flushToRead(ctx, symbol)
	}
}

// add buffers all of the trades and candles or none, and reports which. Invalid ones are left to Write, which rejects them.
func (b *tradeBuffer) add(symbol string, data Batch) bool {
	invalidTrade := func(t *exchange.TradeEvent) bool { return t.Symbol != symbol || t.ID < 0 || !validTrade(t.Trade()) }
	invalidCandle := func(c *exchange.Candle) bool {
		return c.Symbol != symbol || c.Minutes <= 0 || c.StartTime < 0 || !validCandle(new(c.InUnits()))
	}
	if slices.ContainsFunc(data.Trades, invalidTrade) || slices.ContainsFunc(data.Candles, invalidCandle) {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	w, n := b.waiting[symbol], len(data.Trades)+len(data.Candles)
	if !b.writable[symbol] || len(w.Trades)+len(data.Trades) == 0 || b.count+n > maxBuffered {
		return false
	}
	b.waiting[symbol] = Batch{Trades: append(w.Trades, data.Trades...), Candles: append(w.Candles, data.Candles...)}
	b.count += n
	return true
}

// batches returns the symbols that wait, sorted, and the batch of each.
func (b *tradeBuffer) batches() (symbols []string, all []*groupedBatch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	symbols = slices.Sorted(maps.Keys(b.waiting))
	for _, symbol := range symbols {
		all = append(all, &groupedBatch{Batch: b.waiting[symbol]})
	}
	return symbols, all
}

// written records the outcome of a write that included the first of the symbol's buffered trades and candles.
func (b *tradeBuffer) written(symbol string, first Batch, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.writable[symbol] = err == nil; err != nil {
		return
	}
	b.count -= len(first.Trades) + len(first.Candles)
	w := b.waiting[symbol]
	w.Trades, w.Candles = w.Trades[len(first.Trades):], w.Candles[len(first.Candles):]
	if b.waiting[symbol] = w; len(w.Trades)+len(w.Candles) == 0 {
		delete(b.waiting, symbol)
	}
}
