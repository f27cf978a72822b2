package optimize

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"sort"
	"time"
	"unsafe"

	"hedgehog/exchange"
)

// ErrMemory is returned when trades exceed the memory limit.
var ErrMemory = errors.New("the trades exceed the memory limit")

const (
	// tradeBytes is the size of a trade in memory, in bytes.
	tradeBytes = int64(unsafe.Sizeof(exchange.Trade{}))
	// blockLength is the number of trades per allocation. Blocks are never copied when the collection
	// grows.
	blockLength = 1 << 16
)

// Trades holds past trades of one symbol in memory, with 40 bytes for each. It is safe for concurrent use
// after the last call to Add.
type Trades struct {
	blocks [][]exchange.Trade // all but the last one have blockLength trades
	count  int64
	limit  int64 // maximum number of trades
}

// NewTrades returns an empty collection that holds as many trades as fit into the given number of bytes.
func NewTrades(memory int64) *Trades { return &Trades{limit: memory / tradeBytes} }

// Count returns the number of trades.
func (t *Trades) Count() int64 { return t.count }

// Size returns the size of the trades in bytes.
func (t *Trades) Size() int64 { return t.count * tradeBytes }

// First returns the first trade. It panics if there are no trades.
func (t *Trades) First() exchange.Trade { return t.blocks[0][0] }

// Last returns the last trade. It panics if there are no trades.
func (t *Trades) Last() exchange.Trade {
	block := t.blocks[len(t.blocks)-1]
	return block[len(block)-1]
}

// Add appends copies of the trades. Their ids must increase and their times must not decrease. Add returns
// ErrMemory if the trades exceed the memory limit. The error names the time of the last trade that fits,
// if any.
func (t *Trades) Add(trades []exchange.Trade) error {
	for len(trades) > 0 {
		if len(t.blocks) == 0 || len(t.blocks[len(t.blocks)-1]) == blockLength {
			t.blocks = append(t.blocks, make([]exchange.Trade, 0, blockLength))
		}
		block := &t.blocks[len(t.blocks)-1]
		n := min(len(trades), blockLength-len(*block))
		for i := range trades[:n] {
			if err := t.add(block, &trades[i]); err != nil {
				return err
			}
		}
		trades = trades[n:]
	}
	return nil
}

func (t *Trades) add(block *[]exchange.Trade, trade *exchange.Trade) error {
	if t.count > 0 {
		switch last := t.lastOf(block); {
		case t.count == t.limit:
			return fmt.Errorf("%w: %d bytes hold %d trades, those up to %s", ErrMemory, t.limit*tradeBytes, t.limit,
				last.Time.Time().UTC().Format(time.RFC3339))
		case trade.ID <= last.ID:
			return fmt.Errorf("trade %d comes after trade %d: ids must rise", trade.ID, last.ID)
		case trade.Time < last.Time:
			return fmt.Errorf("trade %d is of an earlier time than trade %d before it", trade.ID, last.ID)
		}
	} else if t.limit == 0 {
		return fmt.Errorf("%w: not one fits", ErrMemory)
	}
	*block = append(*block, *trade)
	t.count++
	return nil
}

// lastOf returns the last trade. block must be the last block, which may be empty.
func (t *Trades) lastOf(block *[]exchange.Trade) *exchange.Trade {
	if n := len(*block); n > 0 {
		return &(*block)[n-1]
	}
	return &t.blocks[len(t.blocks)-2][blockLength-1]
}

// Between returns the trades from from (inclusive) to to (exclusive), in batches that are not empty.
func (t *Trades) Between(from, to exchange.Micros) [][]exchange.Trade {
	var batches [][]exchange.Trade
	for _, block := range t.blocks {
		if block = block[indexAt(block, from):indexAt(block, to)]; len(block) > 0 {
			batches = append(batches, block)
		}
	}
	return batches
}

// before returns the last trade before the given time, or the first trade if there is none.
func (t *Trades) before(at exchange.Micros) exchange.Trade {
	n := sort.Search(len(t.blocks), func(i int) bool { return t.blocks[i][0].Time >= at })
	if n == 0 {
		return t.First()
	}
	block := t.blocks[n-1]
	return block[indexAt(block, at)-1]
}

// indexAt returns the index of the first trade in block at or after the given time.
func indexAt(block []exchange.Trade, at exchange.Micros) int {
	n, _ := slices.BinarySearchFunc(block, at, func(t exchange.Trade, at exchange.Micros) int { return cmp.Compare(t.Time, at) })
	return n
}

// recordSize is the size of a trade as encoded by appendRecord, in bytes.
const recordSize = 33

// appendRecord appends an encoding of the trade that is the same on every machine.
func appendRecord(to []byte, t *exchange.Trade) []byte {
	to = binary.LittleEndian.AppendUint64(to, uint64(t.ID))
	to = binary.LittleEndian.AppendUint64(to, uint64(t.Time))
	to = binary.LittleEndian.AppendUint64(to, uint64(t.Price))
	to = binary.LittleEndian.AppendUint64(to, uint64(t.Quantity))
	if t.BuyerIsMaker {
		return append(to, 1)
	}
	return append(to, 0)
}

// Digest returns the SHA-256 of all fields of all trades, in hexadecimal digits. If ctx is canceled, it
// returns the cause.
func (t *Trades) Digest(ctx context.Context) (string, error) {
	sum, buffer := sha256.New(), make([]byte, 0, recordSize*blockLength)
	for _, block := range t.blocks {
		if ctx.Err() != nil {
			return "", context.Cause(ctx)
		}
		buffer = buffer[:0]
		for i := range block {
			buffer = appendRecord(buffer, &block[i])
		}
		sum.Write(buffer) // never fails
	}
	return hex.EncodeToString(sum.Sum(nil)), nil
}
