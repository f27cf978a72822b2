package copies

import (
	"bytes"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/market"
)

func FuzzDecodeBlocks(f *testing.F) {
	q := blocksQuery{IDs: exchange.IDRun{First: 10, End: 20}, Since: 1}
	valid := blocksAnswer{12, []market.TradeBlock{{IDRun: exchange.IDRun{First: 12, End: 15}, Data: []byte("data")}}}.encode()
	for _, n := range []int{0, 8, 20, len(valid) - 1, len(valid)} {
		f.Add(valid[:n])
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		a, err := decodeBlocks(data, q)
		if err != nil {
			return
		}
		if !bytes.Equal(a.encode(), data) {
			t.Errorf("%x was decoded as %+v", data, a)
		}
		for _, b := range a.blocks {
			if b.First < 10 || b.End > 20 {
				t.Errorf("the ids %v were accepted", b.IDRun)
			}
		}
	})
}
