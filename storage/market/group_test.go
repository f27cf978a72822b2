package market_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

// whileWriting calls concurrent while another write runs, and then lets that write finish.
func whileWriting(t *testing.T, concurrent func(t *testing.T, db *storage.DB, writes *sync.WaitGroup)) (transactions int64) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		db, err := storage.Open(t.Context(), filepath.Join(t.TempDir(), "hedgehog.db"))
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		proceed := make(chan struct{})
		db.File.OnWrite(func(_, _ time.Duration) { <-proceed })
		var writes sync.WaitGroup
		writes.Go(func() { storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(1)}) })
		synctest.Wait()
		before := db.File.Stats().Writes
		concurrent(t, db, &writes)
		synctest.Wait()
		close(proceed)
		writes.Wait()
		transactions = db.File.Stats().Writes - before
	})
	return transactions
}

func TestConcurrentWritesShareATransaction(t *testing.T) {
	transactions := whileWriting(t, func(t *testing.T, db *storage.DB, writes *sync.WaitGroup) {
		for i := 1; i <= 50; i++ {
			writes.Go(func() {
				traded := storagetest.Event(int64(i))
				traded.Symbol = fmt.Sprintf("S%d", i)
				if w := storagetest.Write(t, db, market.Batch{Trades: []*exchange.TradeEvent{traded}}); w.Trades != 1 {
					t.Errorf("%s: %+v, want one trade", traded.Symbol, w)
				}
			})
		}
	})
	if transactions != 1 {
		t.Errorf("%d transactions, want 1", transactions)
	}
}

func TestFrequentWritesShareFewTransactions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, err := storage.Open(t.Context(), filepath.Join(t.TempDir(), "hedgehog.db"))
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		db.File.OnWrite(func(_, _ time.Duration) { time.Sleep(2 * time.Millisecond) })
		var writes sync.WaitGroup
		for i := 1; i <= 1000; i++ {
			writes.Go(func() {
				storagetest.Write(t, db, market.Batch{Trades: []*exchange.TradeEvent{storagetest.Event(int64(i))}})
			})
			time.Sleep(time.Millisecond)
		}
		writes.Wait()
		// A transaction takes 2 ms and the pause after it 8 ms.
		if n := db.File.Stats().Writes; n > 110 {
			t.Errorf("%d transactions in a second, want about 100", n)
		}
	})
}

func TestInvalidBatchDoesNotHoldUpConcurrentWrites(t *testing.T) {
	whileWriting(t, func(t *testing.T, db *storage.DB, writes *sync.WaitGroup) {
		writes.Go(func() {
			if _, err := db.Market.Write(t.Context(), market.Batch{Candles: []*exchange.Candle{candle(0, 1, "0")}}); !errors.Is(err, sqlite.ErrInvalid) {
				t.Errorf("invalid batch: %v, want ErrInvalid", err)
			}
		})
		writes.Go(func() { storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(2)}) })
	})
}

func TestWaitingWriteCanBeCanceled(t *testing.T) {
	whileWriting(t, func(t *testing.T, db *storage.DB, _ *sync.WaitGroup) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := db.Market.Write(ctx, market.Batch{Trades: storagetest.Events(2)}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want context.DeadlineExceeded", err)
		}
	})
}
