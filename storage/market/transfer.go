package market

import (
	"context"
	"errors"
	"fmt"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// The limits of a transfer of blocks, which is stored in one transaction of a few milliseconds.
const (
	transferBlocks = 128
	transferBytes  = 512 << 10 // the last block may exceed it
)

// ErrIDsRestarted is returned for trades from before a restart of the exchange's ids.
var ErrIDsRestarted = errors.New("the exchange has restarted its trade ids")

// TradeBlock is a compressed block of trades on its way to another database.
type TradeBlock struct {
	exchange.IDRun
	Data []byte
}

// PackTrades returns the blocks of trades with ascending ids.
func PackTrades(symbol string, trades []exchange.Trade) (blocks []TradeBlock, err error) {
	s := tradeSeries(symbol)
	if err := s.validate(tradeList{trades: trades}); err != nil {
		return nil, err
	}
	for len(trades) > 0 {
		n := 1
		for n < min(len(trades), MaxTradeBlock) && trades[n].ID == trades[n-1].ID+1 {
			n++
		}
		blocks, trades = append(blocks, newBlock(s, tradeList{trades: trades[:n]}).transfer()), trades[n:]
	}
	return blocks, nil
}

func (b block) transfer() TradeBlock {
	return TradeBlock{exchange.IDRun{First: b.first, End: b.last + 1}, b.data}
}

// TradeBlocks returns the first of the collected trades with the given ids, about half a megabyte at most. It leaves out
// imported trades and damaged blocks, and decodes only blocks that it has to cut.
func (db *DB) TradeBlocks(ctx context.Context, symbol string, ids exchange.IDRun) (blocks []TradeBlock, err error) {
	db.flushToRead(ctx, symbol)
	s, size := tradeSeries(symbol), 0
	err = db.file.View(ctx, func(q sqlite.Querier) error {
		parts, err := s.notKept(ctx, q, keys{ids.First, ids.End})
		if err != nil {
			return err
		}
		for _, k := range parts {
			for k.from < k.end && len(blocks) < transferBlocks && size < transferBytes {
				b, err := s.blockFrom(ctx, q, k.from)
				if err != nil {
					return err
				}
				if b.row == 0 || b.first >= k.end {
					break
				}
				if part, ok := b.cut(k); ok {
					blocks, size = append(blocks, part.transfer()), size+len(part.data)
				}
				k.from = b.last + 1
			}
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read blocks of %s: %w", symbol, err)
	}
	return blocks, nil
}

// cut returns a block with those trades of b that are in k. ok is false if b is damaged.
func (b block) cut(k keys) (part block, ok bool) {
	if k.from <= b.first && b.last < k.end {
		_, ok = b.columns()
		return b, ok
	}
	t, err := b.decodeList()
	if err != nil {
		return b, false
	}
	return newBlock(b.series, t.slice(int(max(k.from, b.first)-b.first), int(min(k.end, b.last+1)-b.first))), true
}

// PutTradeBlocks stores blocks of symbol in one transaction, and returns the number of new trades. Stored trades stay as
// they are. It returns sqlite.ErrInvalid if a block is damaged or has an impossible trade, and ErrIDsRestarted if restarts
// is lower than in a call of SetIDRestarts. The commit of few trades is deferred, so the caller must not change blocks afterwards.
func (db *DB) PutTradeBlocks(ctx context.Context, symbol string, restarts int64, blocks []TradeBlock) (written int64, err error) {
	s := tradeSeries(symbol)
	spans, err := s.validateBlocks(blocks) // before the transaction, for which other writers wait
	if err == nil {
		written, err = sqlite.Defer(ctx, db.file, func(ctx context.Context, tx sqlite.Tx) (written int64, err error) {
			if stored, err := s.idRestarts(ctx, tx); err != nil {
				return 0, err
			} else if stored > restarts {
				return 0, ErrIDsRestarted
			}
			for i, p := range spans {
				n, err := s.putBlock(ctx, tx, p, blocks[i].Data)
				if err != nil {
					return 0, err
				}
				written += n
			}
			return written, nil
		}, func(written int64) bool { return written > 0 && written < MaxTradeBlock })
	}
	if err != nil {
		return 0, fmt.Errorf("write blocks of %s: %w", symbol, err)
	}
	return written, nil
}

// validateBlocks checks every trade, and returns the span of each block.
func (s series) validateBlocks(blocks []TradeBlock) (spans []span, err error) {
	var trades []exchange.Trade
	size := 0
	for i, given := range blocks {
		if i >= transferBlocks || size >= transferBytes || given.First < 0 || given.End <= given.First {
			return nil, fmt.Errorf("%w: block %d, with ids from %d to before %d, is out of bounds", sqlite.ErrInvalid, i+1, given.First, given.End)
		}
		b := block{series: s, first: given.First, last: given.End - 1, data: given.Data}
		var rest columnReader
		// ErrCorrupt would say that this database is damaged.
		if trades, rest, err = b.decode(trades); err != nil || len(rest.data) > 0 {
			return nil, fmt.Errorf("%w: trades %d to %d are damaged", sqlite.ErrInvalid, b.first, b.last)
		}
		if err := s.validate(tradeList{trades: trades}); err != nil {
			return nil, err
		}
		spans, size = append(spans, span{b.first, b.last, trades[0].Time, trades[len(trades)-1].Time}), size+len(b.data)
	}
	return spans, nil
}

// putBlock stores a valid block: unchanged if it is large and all its trades are new.
func (s series) putBlock(ctx context.Context, tx sqlite.Tx, p span, data []byte) (int64, error) {
	if count := p.last - p.first + 1; count >= MaxTradeBlock/2 {
		stored, err := s.appendSpans(ctx, tx, nil, exchange.IDRun{First: p.first, End: p.last + 1})
		if err != nil {
			return 0, err
		}
		if len(stored) == 0 {
			_, err = tx.Exec(ctx, "INSERT INTO trades (symbol, kind, first_id, last_id, first_time, last_time, data) VALUES (?, ?, ?, ?, ?, ?, ?)",
				s.args(p.first, p.last, int64(p.firstTime), int64(p.lastTime), data)...)
			return count, err
		}
	}
	t, err := block{series: s, first: p.first, last: p.last, data: data}.decodeList()
	if err != nil {
		return 0, err
	}
	return s.put(ctx, tx, t, false)
}
