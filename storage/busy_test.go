package storage_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/storage/sqlite"
	"hedgehog/storage/storagetest"
)

func TestWritesWaitForAnotherProgramsLock(t *testing.T) {
	for held, want := range map[time.Duration]error{30 * time.Second: nil, time.Minute: sqlite.ErrWriteLocked} {
		synctest.Test(t, func(t *testing.T) {
			f, began := storagetest.New(t).File, time.Now()
			time.AfterFunc(held, storagetest.Lock(t, f.Path()))
			if err := f.CheckWritable(t.Context()); !errors.Is(err, want) || time.Since(began) < 30*time.Second {
				t.Errorf("lock of %s: error %v after %s, want %v", held, err, time.Since(began), want)
			}
			time.Sleep(held)
			if err := f.CheckWritable(t.Context()); err != nil || f.LockedFor() != 0 {
				t.Errorf("after a lock of %s: error %v, locked for %s", held, err, f.LockedFor())
			}
		})
	}
}
