package sqlite

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// occupy takes all connections of a lane until the test ends.
func occupy(t *testing.T, db *File, lane Lane) {
	t.Helper()
	for range laneSizes[lane] {
		tx, err := db.BeginRead(InLane(t.Context(), lane))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(tx.End)
	}
}

func selectOne(ctx context.Context, db *File) error { return db.Row(ctx, "SELECT 1").Scan(new(int)) }

func TestQueryWaitsForNoOtherLane(t *testing.T) {
	for free := range Lane(len(laneSizes)) {
		synctest.Test(t, func(t *testing.T) {
			db := openNew(t)
			for lane := range Lane(len(laneSizes)) {
				if lane != free {
					occupy(t, db, lane)
				}
			}
			ctx, cancel := context.WithTimeout(InLane(t.Context(), free), time.Millisecond)
			defer cancel()
			if err := selectOne(ctx, db); err != nil {
				t.Errorf("lane %d: %v", free, err)
			}
		})
	}
}

func TestSearchesWaitInABoundedQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, began := openNew(t), time.Now()
		occupy(t, db, Searches)
		ctx := InLane(t.Context(), Searches)
		left, leave := context.WithCancel(ctx)
		results := make(chan error)
		go func() { results <- selectOne(left, db) }()
		for range maxWaiting - 1 {
			go func() { results <- selectOne(ctx, db) }()
		}
		synctest.Wait()
		if err := selectOne(ctx, db); !errors.Is(err, ErrBusy) || time.Since(began) > 0 {
			t.Errorf("beyond the queue: %v after %v, want ErrBusy at once", err, time.Since(began))
		}
		if leave(); !errors.Is(<-results, context.Canceled) {
			t.Error("a query stays in the queue after its client has left")
		}
		go func() { results <- selectOne(ctx, db) }() // takes its place
		for range maxWaiting {
			if err := <-results; !errors.Is(err, ErrBusy) || time.Since(began) != 10*time.Second {
				t.Errorf("in the queue: %v after %v, want ErrBusy after ten seconds", err, time.Since(began))
			}
		}
	})
}
