package market_test

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"slices"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// A block with a correct checksum and any content is either rejected or readable.
func FuzzPutTradeBlocks(f *testing.F) {
	blocks, err := market.PackTrades("A", trades(5, 6, 7))
	if err != nil {
		f.Fatal(err)
	}
	content := blocks[0].Data[:len(blocks[0].Data)-4]
	for _, end := range []int64{-1, 5, 7, 8, 9, 1 << 62} {
		f.Add(int64(5), end, content)
	}
	f.Add(int64(5), int64(6), []byte{1, 1, 1, 1, 0, 1, 0}) // a price of 0
	db := storagetest.New(f).Market
	f.Fuzz(func(t *testing.T, first, end int64, content []byte) {
		data := binary.LittleEndian.AppendUint32(slices.Clone(content), crc32.Update(uint32(first), crc32.MakeTable(crc32.Castagnoli), content))
		written, err := db.PutTradeBlocks(t.Context(), "A", 0, []market.TradeBlock{{IDRun: exchange.IDRun{First: first, End: end}, Data: data}})
		if err != nil && !errors.Is(err, sqlite.ErrInvalid) || err == nil && written != end-first {
			t.Fatalf("%d trades written, error %v", written, err)
		}
		for trade, err := range db.Trades(t.Context(), "A", market.TradeRange{}) {
			if err != nil || trade.Price <= 0 || trade.Quantity <= 0 {
				t.Fatalf("stored %+v, error %v", trade, err)
			}
		}
		if deleted, err := db.DeleteTrades(t.Context(), "A"); err != nil || deleted != written {
			t.Fatalf("%d trades were stored, want %d; error %v", deleted, written, err)
		}
	})
}

func TestRestartOfIDsDeletesCollectedTradesOnce(t *testing.T) {
	db, ctx := storagetest.New(t), t.Context()
	mustPutTrades(t, db, "A", trades(1, 2, 3, 4, 5))
	blocks, err := market.PackTrades("A", trades(7, 8))
	if err := errors.Join(err, db.Market.KeepTrades(ctx, "A", exchange.IDRun{First: 2, End: 4}), db.Market.SetIDRestarts(ctx, "A", 1)); err != nil {
		t.Fatal(err)
	}
	if _, err := db.Market.PutTradeBlocks(ctx, "A", 0, blocks); !errors.Is(err, market.ErrIDsRestarted) {
		t.Errorf("a copy that began before the restart: error %v, want ErrIDsRestarted", err)
	}
	_, err = db.Market.PutTradeBlocks(ctx, "A", 1, blocks)
	if err := errors.Join(err, db.Market.SetIDRestarts(ctx, "A", 1)); err != nil {
		t.Fatal(err)
	}
	ids := storagetest.Select(t, db.Market.Trades(ctx, "A", market.TradeRange{}), func(t exchange.TradeEvent) int64 { return t.ID })
	if want := []int64{2, 3, 7, 8}; !slices.Equal(ids, want) {
		t.Errorf("stored %v, want %v", ids, want)
	}
}
