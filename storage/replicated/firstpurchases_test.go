package replicated_test

import (
	"fmt"
	"os"
	"testing"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// Position 0 is filled never or last, and position 2 is filled before position 1.
func TestFirstPurchasesDoNotReadTheHistory(t *testing.T) {
	t.Run("never", func(t *testing.T) { checkFirstPurchase(t, 0) })
	t.Run("last", func(t *testing.T) { checkFirstPurchase(t, 100_000) })
}

func checkFirstPurchase(t *testing.T, oldestFill exchange.Micros) {
	db, ctx := storagetest.New(t), t.Context()
	err := db.File.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		err := replicated.PutBookState(ctx, tx, strategy.BookState{Symbol: "XRPUSDT", Book: "grid", Epoch: 1, Revision: 1})
		for i := exchange.Micros(0); i < 5000 && err == nil; i++ {
			p := strategy.Position{Symbol: "XRPUSDT", Book: "grid", Number: int64(i), Start: 10*i + 1, Since: 10*i + 2, End: 10*i + 50}
			if i < 2 {
				p.Since = []exchange.Micros{oldestFill, 45}[i]
			}
			err = replicated.PutPosition(ctx, tx, &p, true)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	bytesRead := func() (n int) {
		text, err := os.ReadFile("/proc/self/io")
		if err == nil {
			_, err = fmt.Sscanf(string(text), "rchar: %d", &n)
		}
		if err != nil {
			t.Skipf("needs Linux: %v", err)
		}
		return n
	}
	before := bytesRead()
	first, err := db.Replicated.FirstPurchases(ctx, "XRPUSDT")
	if read := bytesRead() - before; err != nil || first["grid"] == nil || first["grid"].Number != 2 || read > 120<<10 {
		t.Errorf("%v, %v after %d bytes; want position 2 after at most 120 kB", first, err, read)
	}
}
