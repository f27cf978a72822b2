package storage_test

import (
	"bytes"
	"fmt"
	"path/filepath"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/market"
	"hedgehog/storage/storagetest"
)

// watched returns a database and a function that opens a copy of it as it would be after a
// loss of power.
func watched(tb testing.TB) (db *storage.DB, afterPowerLoss func() *storage.DB) {
	dir := tb.TempDir()
	disk := storagetest.NewDisk(tb, dir)
	path := filepath.Join(dir, "hedgehog.db")
	return storagetest.Open(tb, path), func() *storage.DB {
		left := filepath.Join(tb.TempDir(), "hedgehog.db")
		disk.CopyFlushed(tb, path, left)
		return storagetest.Open(tb, left)
	}
}

func mustSync(tb testing.TB, db *storage.DB) {
	tb.Helper()
	if err := db.File.Sync(tb.Context()); err != nil {
		tb.Fatal(err)
	}
}

func mustTradeStats(tb testing.TB, db *storage.DB) market.TradeStats {
	tb.Helper()
	stats, err := db.Market.TradeStats(tb.Context(), "A")
	if err != nil {
		tb.Fatal(err)
	}
	return stats
}

func TestPowerLossDropsUnsyncedWrites(t *testing.T) {
	db, afterPowerLoss := watched(t)
	storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(1, 2, 3)})
	if stats := mustTradeStats(t, afterPowerLoss()); stats.Count != 0 {
		t.Errorf("%+v survived without Sync: the simulated power loss has no effect", stats)
	}
}

func TestSyncedWritesSurvivePowerLoss(t *testing.T) {
	db, afterPowerLoss := watched(t)
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	// Commit often enough for several checkpoints of the write-ahead log.
	for id := int64(1); id <= 1500; id++ {
		storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(id)})
		if id%20 != 0 {
			continue
		}
		mustSync(t, db)
		storagetest.Write(t, db, market.Batch{Trades: storagetest.Events(id + 1)}) // may be lost
		if id%100 != 0 {
			continue
		}
		left := afterPowerLoss()
		if stats := mustTradeStats(t, left); stats.FirstID != 1 || stats.LastID < id || stats.Missing != 0 {
			t.Fatalf("%+v survived, want 1 to %d", stats, id)
		}
		if got := storagetest.State(t, left).Assignments; len(got) != 1 {
			t.Fatalf("assignments %+v survived, want one", got)
		}
	}
}

func TestRestoredSnapshotSurvivesPowerLoss(t *testing.T) {
	from := storagetest.New(t)
	storagetest.Apply(t, from, storagetest.Assign("n1", 1, 1, ""))
	db, afterPowerLoss := watched(t)
	if err := db.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, from))); err != nil {
		t.Fatal(err)
	}
	if got, want := storagetest.Hash(t, afterPowerLoss()), storagetest.Hash(t, from); got != want {
		t.Errorf("state %s survived, want %s", got, want)
	}
}

// BenchmarkSync measures how long a node's writers have to wait once per second.
func BenchmarkSync(b *testing.B) {
	for _, size := range []int64{1, 1000} {
		b.Run(fmt.Sprint("after ", size, " trades"), func(b *testing.B) {
			db, last := storagetest.New(b), int64(0)
			for b.Loop() {
				b.StopTimer()
				batch := market.Batch{}
				for range size {
					last++
					batch.Trades = append(batch.Trades, storagetest.Event(last))
				}
				storagetest.Write(b, db, batch)
				b.StartTimer()
				mustSync(b, db)
			}
			b.ReportMetric(b.Elapsed().Seconds()/float64(b.N)*100, "%-of-a-second")
		})
	}
}
