package market

import (
	"errors"
	"math"
	"reflect"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/sqlite"
)

// sealed returns a block with the given columns and a valid checksum.
func sealed(s series, count int64, columns []byte) block {
	b := block{series: s, first: 5, last: 4 + count}
	b.data = b.seal(columns[:len(columns):len(columns)])
	return b
}

// FuzzDecodeBlock decodes damaged blocks whose checksum is valid by chance.
func FuzzDecodeBlock(f *testing.F) {
	trades := []exchange.Trade{
		{ID: 5, Time: 1570752011620123, Price: 141342, Quantity: 23e8, BuyerIsMaker: true},
		{ID: 6, Time: 1570752011620000, Price: math.MaxInt64, Quantity: 1}, // times can descend
		{ID: 7, Time: math.MaxInt64, Price: 1, Quantity: math.MaxInt64},
	}
	for _, b := range []block{
		newBlock(tradeSeries("A"), tradeList{trades: trades}),
		newBlock(aggTradeSeries("A"), tradeList{trades, []idRange{{9, 12}, {3, 3}, {0, math.MaxInt64}}}),
	} {
		columns, _ := b.columns()
		f.Add(columns, int64(len(trades)), b.kind == KindAggTrades)
	}
	f.Add([]byte("000\xe50001000000000000"), int64(3), true) // a price below 0
	f.Fuzz(func(t *testing.T, columns []byte, count int64, aggregate bool) {
		s := tradeSeries("A")
		if aggregate {
			s = aggTradeSeries("A")
		}
		b := sealed(s, count%(2*MaxTradeBlock), columns)
		decoded, err := b.decodeList()
		if err != nil {
			if !errors.Is(err, sqlite.ErrCorrupt) {
				t.Errorf("error %v, want %v", err, sqlite.ErrCorrupt)
			}
			return
		}
		if s.validate(decoded) != nil {
			return
		}
		if again, err := newBlock(s, decoded).decodeList(); err != nil || !reflect.DeepEqual(again, decoded) {
			t.Errorf("%+v was encoded and decoded as %+v, %v", decoded, again, err)
		}
	})
}

func TestEveryChangedByteIsFound(t *testing.T) {
	b := newBlock(tradeSeries("A"), tradeList{trades: []exchange.Trade{{ID: 5, Time: 7, Price: 8, Quantity: 9}, {ID: 6, Time: 8, Price: 7, Quantity: 9}}})
	for i := range b.data {
		b.data[i] ^= 1
		if _, err := b.decodeList(); !errors.Is(err, sqlite.ErrCorrupt) {
			t.Errorf("byte %d has changed: %v, want %v", i, err, sqlite.ErrCorrupt)
		}
		b.data[i] ^= 1
	}
	b.first, b.last = b.first+1, b.last+1
	if _, err := b.decodeList(); !errors.Is(err, sqlite.ErrCorrupt) {
		t.Errorf("the ids have changed: %v, want %v", err, sqlite.ErrCorrupt)
	}
}
