package storage_test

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
		db.OnWrite(func(_, _ time.Duration) { <-proceed })
		var writes sync.WaitGroup
		writes.Go(func() { mustWrite(t, db, storage.Batch{Trades: events(1)}) })
		synctest.Wait()
		before := db.Stats().Writes
		concurrent(t, db, &writes)
		synctest.Wait()
		close(proceed)
		writes.Wait()
		transactions = db.Stats().Writes - before
	})
	return transactions
}

func TestConcurrentWritesShareATransaction(t *testing.T) {
	transactions := whileWriting(t, func(t *testing.T, db *storage.DB, writes *sync.WaitGroup) {
		for i := 1; i <= 50; i++ {
			writes.Go(func() {
				traded := event(int64(i))
				traded.Symbol = fmt.Sprintf("S%d", i)
				if w := mustWrite(t, db, storage.Batch{Trades: []*exchange.TradeEvent{traded}}); w.Trades != 1 {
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
		db.OnWrite(func(_, _ time.Duration) { time.Sleep(2 * time.Millisecond) })
		var writes sync.WaitGroup
		for i := 1; i <= 1000; i++ {
			writes.Go(func() { mustWrite(t, db, storage.Batch{Trades: []*exchange.TradeEvent{event(int64(i))}}) })
			time.Sleep(time.Millisecond)
		}
		writes.Wait()
		// A transaction takes 2 ms and the pause after it 8 ms.
		if n := db.Stats().Writes; n > 110 {
			t.Errorf("%d transactions in a second, want about 100", n)
		}
	})
}

func TestInvalidBatchDoesNotHoldUpConcurrentWrites(t *testing.T) {
	whileWriting(t, func(t *testing.T, db *storage.DB, writes *sync.WaitGroup) {
		writes.Go(func() {
			if _, err := db.Write(t.Context(), storage.Batch{Candles: []*exchange.Candle{candle(0, 1, "0")}}); !errors.Is(err, storage.ErrInvalid) {
				t.Errorf("invalid batch: %v, want ErrInvalid", err)
			}
		})
		writes.Go(func() { mustWrite(t, db, storage.Batch{Trades: events(2)}) })
	})
}

func TestWaitingWriteCanBeCanceled(t *testing.T) {
	whileWriting(t, func(t *testing.T, db *storage.DB, _ *sync.WaitGroup) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if _, err := db.Write(ctx, storage.Batch{Trades: events(2)}); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want context.DeadlineExceeded", err)
		}
	})
}
