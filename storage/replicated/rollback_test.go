package replicated_test

import (
	"bytes"
	"errors"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
	"hedgehog/strategy"
	"hedgehog/strategy/trader"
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

// A strategy can wait days for its first signal, so it may have placed all its orders after the backup.
func TestRunningBookWithoutAStepLooksForLostOrders(t *testing.T) {
	rollBack := func(t *testing.T, db *storage.DB) *storage.DB {
		storagetest.Apply(t, db, replicated.Command{Rollback: &replicated.RollbackChange{
			Rollback: replicated.Rollback{Time: second, Symbol: "A", Order: "k3f9a-1-x-0-0-b0-1"}, Node: "n1", Epoch: 1, Generation: 1,
		}})
		return db
	}
	for _, tt := range []struct {
		name    string
		version strategy.ClusterVersion
		start   func(*testing.T, *storage.DB) *storage.DB
		want    bool
	}{
		{"restore", strategy.V10 - 1, restored, true},
		{"rollback", strategy.V10, rollBack, true},
		{"rollback beside nodes of 0.9", strategy.V10 - 1, rollBack, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			db := seeded(t, "A", "B")
			for _, c := range []replicated.Command{
				storagetest.Assign("n1", 1, 1, ""), {Upgrade: &replicated.UpgradeChange{Version: tt.version}},
				trading("A", `{"status":"on","budget":"30"}`), trading("B", `{"budget":"30"}`),
			} {
				if r := storagetest.Apply(t, db, c); r.Err != nil {
					t.Fatal(r.Err)
				}
			}
			db = tt.start(t, db)
			generation := storagetest.State(t, db).Generation
			for symbol, want := range map[string]bool{"A": tt.want, "B": false} {
				state, _, err := db.Replicated.Book(t.Context(), symbol, "grid")
				if got := trader.Recovered(state, generation); err != nil || generation < 2 || got != want {
					t.Errorf("%s in generation %d looks for orders: %t, %v; want %t", symbol, generation, got, err, want)
				}
			}
		})
	}
}
