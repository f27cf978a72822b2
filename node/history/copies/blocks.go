package copies

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"hedgehog/exchange"
	"hedgehog/node/member"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
)

// blocksQuery asks a node for collected trades.
type blocksQuery struct {
	Symbol   string          `json:"symbol"`
	IDs      exchange.IDRun  `json:"ids"`
	Restarts int64           `json:"restarts,omitempty"`
	Since    exchange.Micros `json:"since,omitempty"` // the caller does not keep earlier trades
}

// blocksAnswer has the first of the trades. It is binary, since JSON would take longer than all the rest of a copy: expired,
// and then each block as a blockHeader and its data, in little-endian order.
type blocksAnswer struct {
	expired int64 // trades below this id are left out, since they are before Since
	blocks  []market.TradeBlock
}

type blockHeader struct{ First, End, Size int64 }

func (t *trades) read(ctx context.Context, q blocksQuery) (member.Bytes, error) {
	if !exchange.ValidSymbolName(q.Symbol) || q.IDs.First < 0 {
		return nil, fmt.Errorf("trades of %.60q from id %d: want a symbol and an id", q.Symbol, q.IDs.First)
	}
	ctx = market.WithoutBuffered(sqlite.OnlyCommitted(ctx)) // the blocks were in a holding, and this node may be storing copies itself
	var a blocksAnswer
	h, err := t.holding(ctx, Want{Symbol: q.Symbol, From: q.Since})
	if err != nil || h.End == 0 || h.Restarts != q.Restarts {
		return a.encode(), err
	}
	for _, p := range h.Spans {
		if p.To < q.Since && p.First <= q.IDs.First && q.IDs.First < p.End {
			a.expired = min(p.End, q.IDs.End)
		}
	}
	a.blocks, err = t.db.Market.TradeBlocks(ctx, q.Symbol, exchange.IDRun{First: max(q.IDs.First, a.expired), End: q.IDs.End})
	return a.encode(), err
}

func (a blocksAnswer) encode() []byte {
	parts := [][]byte{binary.LittleEndian.AppendUint64(nil, uint64(a.expired))}
	for _, b := range a.blocks {
		header, _ := binary.Append(nil, binary.LittleEndian, blockHeader{b.First, b.End, int64(len(b.Data))}) // its size is fixed
		parts = append(parts, header, b.Data)
	}
	return slices.Concat(parts...)
}

var errTruncated = errors.New("the answer is truncated")

// decodeBlocks returns an error unless the answer has only the requested ids, in order. The database validates the data.
func decodeBlocks(data []byte, q blocksQuery) (a blocksAnswer, err error) {
	n, err := binary.Decode(data, binary.LittleEndian, &a.expired)
	if err != nil {
		return a, errTruncated
	}
	if a.expired > q.IDs.End || a.expired != 0 && q.Since == 0 {
		return a, fmt.Errorf("trades before id %d have not expired", a.expired)
	}
	next := max(q.IDs.First, a.expired)
	for data = data[n:]; len(data) > 0; {
		var h blockHeader
		if n, err = binary.Decode(data, binary.LittleEndian, &h); err != nil || h.Size < 0 || h.Size > int64(len(data)-n) {
			return a, errTruncated
		}
		if h.First < next || h.End <= h.First || h.End > q.IDs.End {
			return a, fmt.Errorf("trades %d to %d were not requested", h.First, h.End-1)
		}
		a.blocks = append(a.blocks, market.TradeBlock{IDRun: exchange.IDRun{First: h.First, End: h.End}, Data: data[n:][:h.Size]})
		data, next = data[n:][h.Size:], h.End
	}
	return a, nil
}
