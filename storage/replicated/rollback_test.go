package replicated_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
)

func TestRollbackStartsOneGeneration(t *testing.T) {
	db := storagetest.New(t)
	storagetest.Apply(t, db, replicated.Command{Seed: []string{"A"}})
	storagetest.Apply(t, db, replicated.Command{Member: &replicated.MemberChange{Name: "n1", Address: "a:1", Weight: 1}})
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	storagetest.Apply(t, db, storagetest.Assign("n1", 2, 2, ""))
	noticed := replicated.Rollback{Time: exchange.MicrosOf(time.Date(2025, 1, 1, 1, 40, 0, 0, time.UTC)), Symbol: "A", Order: "k3f9a-1-x-0-0-b0-1"}
	for i, tt := range []struct {
		name              string
		epoch, generation int64
		err               error
		want              int64
	}{
		{"former owner", 1, 1, replicated.ErrConflict, 1},
		{"owner", 2, 1, nil, 100},
		{"another trader at the same time", 2, 1, nil, 100},
		{"again within the minute", 2, 100, nil, 101},
	} {
		c := replicated.Command{Rollback: &replicated.RollbackChange{Rollback: noticed, Node: "n1", Epoch: tt.epoch, Generation: tt.generation}}
		if c.Version() != strategy.V06 {
			t.Fatalf("version %d, which release 0.5 would try to apply", c.Version())
		}
		r := mustApplyAll(t, db, storagetest.Entry(t, uint64(100+i), c))[0]
		if s := storagetest.State(t, db); !errors.Is(r.Err, tt.err) || s.Generation != tt.want || s.Origin != 1 {
			t.Errorf("%s: %v, generation %d of origin %d; want %v, %d of 1", tt.name, r.Err, s.Generation, s.Origin, tt.err, tt.want)
		}
	}

	copied := storagetest.New(t)
	if err := copied.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, db))); err != nil {
		t.Fatal(err)
	}
	if got, err := copied.Replicated.Rollback(t.Context()); err != nil || got != noticed || storagetest.State(t, copied).Origin != 1 {
		t.Errorf("the snapshot has %+v, %v; want %+v and the origin 1", got, err, noticed)
	}
	if s := storagetest.State(t, restored(t, copied)); s.Generation != 102 || s.Origin != 102 {
		t.Errorf("after a restore: generation %d of origin %d, want 102 for both", s.Generation, s.Origin)
	}
}
