package node

import (
	"bytes"
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/exchange"
	"hedgehog/node/process/health"
	"hedgehog/storage/replicated"
	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

// largeSnapshot returns the lines of a snapshot with 500 positions.
func largeSnapshot(t *testing.T) [][]byte {
	t.Helper()
	db, ctx := storagetest.New(t), t.Context()
	err := db.File.Update(ctx, sqlite.SyncNormal, func(tx sqlite.Tx) error {
		err := replicated.PutBookState(ctx, tx, strategy.BookState{Symbol: "A", Book: "grid", NextNumber: 500})
		for i := int64(0); i < 500 && err == nil; i++ {
			err = replicated.PutPosition(ctx, tx, &strategy.Position{Symbol: "A", Book: "grid", Number: i, Start: 1, End: exchange.Day}, true)
		}
		return err
	})
	var snapshot bytes.Buffer
	if err == nil {
		err = db.Replicated.SnapshotState(ctx, &snapshot)
	}
	if err != nil {
		t.Fatal(err)
	}
	return bytes.SplitAfter(snapshot.Bytes(), []byte("\n"))
}

// A snapshot is installed in one transaction, behind which the probes wait.
func TestInstallingASnapshotCountedAsAHangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		lines := largeSnapshot(t)
		p := &components{resources: resources{db: storagetest.New(t)}, monitor: health.New(health.Config{Now: time.Now}, nil)}
		from, disk := io.Pipe()
		go func() { // five rows a second, with a minute in which the disk hangs
			defer func() { _ = disk.Close() }()
			for i, line := range lines {
				if i == 250 {
					time.Sleep(time.Minute)
				}
				time.Sleep(200 * time.Millisecond)
				_, _ = disk.Write(line) // RestoreState reports what is missing
			}
		}()
		began, restored := time.Now(), make(chan error)
		go func() { restored <- p.db.Replicated.RestoreState(t.Context(), from) }()

		for _, phase := range []struct {
			from    time.Duration
			healthy bool
		}{{time.Second, true}, {55 * time.Second, false}, {115 * time.Second, true}} {
			time.Sleep(time.Until(began.Add(phase.from)))
			for _, check := range []struct {
				name    string
				timeout time.Duration
				try     func(context.Context) error
			}{{"the disk's probe", probeDatabaseTimeout, p.probeWrite}, {"the watchdog's check", 15 * time.Second, p.checkAlive}} {
				ctx, cancel := context.WithTimeout(t.Context(), check.timeout)
				if err := check.try(ctx); (err == nil) != phase.healthy {
					t.Errorf("after %s, %s returns %v; want healthy: %t", phase.from, check.name, err, phase.healthy)
				}
				cancel()
			}
		}
		if err := <-restored; err != nil {
			t.Error(err)
		}
	})
}
