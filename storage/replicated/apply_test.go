package replicated_test

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"reflect"
	"testing"

	"hedgehog/storage"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

func mustApplyAll(tb testing.TB, db *storage.DB, entries ...replicated.Entry) []replicated.Result {
	tb.Helper()
	results, err := db.Replicated.ApplyEntries(tb.Context(), entries)
	if err != nil {
		tb.Fatal(err)
	}
	return results
}

func TestNewDatabaseHasAppliedNothing(t *testing.T) {
	s := storagetest.State(t, storagetest.New(t))
	if s.Index != 0 || s.Term != 0 || len(s.Members)+len(s.Symbols)+len(s.Assignments)+len(s.Watermarks) != 0 {
		t.Errorf("state %+v, want an empty one", s)
	}
}

func TestRepeatedEntryIsAppliedOnce(t *testing.T) {
	db := storagetest.New(t)
	first, second := storagetest.Entry(t, 3, storagetest.Assign("n1", 1, 1, "")), storagetest.Entry(t, 4, storagetest.Assign("n2", 1, 2, ""))
	second.Term = 2
	if results := mustApplyAll(t, db, first, first, second); results[0].Applied != 1 || !reflect.DeepEqual(results[1], replicated.Result{}) || results[2].Applied != 1 {
		t.Errorf("results %+v, want the second to be empty", results)
	}
	hash := storagetest.Hash(t, db)
	if results := mustApplyAll(t, db, first, second); !reflect.DeepEqual(results, make([]replicated.Result, 2)) {
		t.Errorf("again: %+v, want empty results", results)
	}
	index, term, err := db.Replicated.Applied(t.Context())
	if err != nil || index != 4 || term != 2 || storagetest.Hash(t, db) != hash {
		t.Errorf("applied %d in term %d, %v, state %s; want 4 in 2, state %s", index, term, err, storagetest.Hash(t, db), hash)
	}
}

func TestFailedCommandCountsAsAppliedAndChangesNothing(t *testing.T) {
	tests := map[string]struct {
		data []byte
		want error
	}{
		"a known and an unknown symbol": {storagetest.Entry(t, 1, replicated.Command{Enabled: &replicated.EnabledChange{Symbols: []string{"A", "X"}}}).Data,
			replicated.ErrUnknownSymbol},
		"a conflict":                      {storagetest.Entry(t, 1, settings(replicated.SettingsChange{Symbols: []string{"A"}, Book: "grid", Trading: []byte("{}"), ExpectStatus: "on"})).Data, replicated.ErrConflict},
		"an unknown node":                 {storagetest.Entry(t, 1, replicated.Command{Member: &replicated.MemberChange{Name: "x", Remove: true, Time: 1}}).Data, replicated.ErrUnknownNode},
		"a command that can't be decoded": {[]byte("?"), replicated.ErrInvalid},
		"an empty command":                {nil, replicated.ErrInvalid},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			with, without := storagetest.New(t), storagetest.New(t)
			seed, after := storagetest.Entry(t, 1, replicated.Command{Seed: []string{"A"}}), storagetest.Entry(t, 3, storagetest.Assign("n1", 1, 1, ""))
			results := mustApplyAll(t, with, seed, replicated.Entry{Index: 2, Term: 1, Data: tt.data}, after)
			if !errors.Is(results[1].Err, tt.want) || results[0].Err != nil || results[2].Applied != 1 {
				t.Errorf("results %+v, want %v in between", results, tt.want)
			}
			mustApplyAll(t, without, seed, after)
			if a, b := storagetest.Hash(t, with), storagetest.Hash(t, without); a != b {
				t.Errorf("state %s, and %s without the failed command", a, b)
			}
			failed := mustApplyAll(t, with, replicated.Entry{Index: 4, Term: 1, Data: tt.data})
			if index, _, err := with.Replicated.Applied(t.Context()); err != nil || index != 4 || failed[0].Err == nil {
				t.Errorf("applied %d, %v, %v; want 4 and an error", index, err, failed)
			}
		})
	}
}

func TestNewerCommandStopsTheWholeBatch(t *testing.T) {
	db := storagetest.New(t)
	newer := replicated.Entry{Index: 2, Term: 1, Data: []byte(`{"v":99,"leap":{}}`)}
	if results, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{storagetest.Entry(t, 1, storagetest.Assign("n1", 1, 1, "")), newer}); !errors.Is(err, replicated.ErrNewerPeer) || results != nil {
		t.Errorf("%+v, %v; want only ErrNewerPeer", results, err)
	}
	if s := storagetest.State(t, db); s.Index != 0 || len(s.Assignments) != 0 {
		t.Errorf("state %+v, want an empty one", s)
	}
}

func TestCommandTakesEffectOnlyInItsTerm(t *testing.T) {
	db := storagetest.New(t)
	decided := storagetest.Assign("n1", 1, 1, "")
	decided.Term = 3
	for index, term := range []uint64{2, 4} {
		e := storagetest.Entry(t, uint64(index)+1, decided)
		e.Term = term
		results, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{e})
		if err != nil || !errors.Is(results[0].Err, replicated.ErrConflict) {
			t.Errorf("in term %d: %+v, %v; want ErrConflict", term, results, err)
		}
	}
	if s := storagetest.State(t, db); s.Index != 2 || len(s.Assignments) != 0 {
		t.Errorf("state %+v, want two entries that changed nothing", s)
	}
	e := storagetest.Entry(t, 3, decided)
	e.Term = 3
	if results, err := db.Replicated.ApplyEntries(t.Context(), []replicated.Entry{e}); err != nil || results[0].Err != nil || results[0].Applied != 1 {
		t.Errorf("in its term: %+v, %v; want it applied", results, err)
	}
}

func TestCanceledBatchIsNotApplied(t *testing.T) {
	db := storagetest.New(t)
	stopped := errors.New("stopped")
	ctx, cancel := context.WithCancelCause(t.Context())
	cancel(stopped)
	if _, err := db.Replicated.ApplyEntries(ctx, []replicated.Entry{storagetest.Entry(t, 1, storagetest.Assign("n1", 1, 1, ""))}); err == nil {
		t.Error("no error under a context that has ended")
	}
	if s := storagetest.State(t, db); s.Index != 0 || len(s.Assignments) != 0 {
		t.Errorf("state %+v, want an empty one", s)
	}
}

func TestAppliedStateSurvivesReopening(t *testing.T) {
	path := filepath.Join(t.TempDir(), "hedgehog.db")
	db, err := storage.Open(t.Context(), path)
	if err != nil {
		t.Fatal(err)
	}
	storagetest.Apply(t, db, member("n1"))
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	hash := storagetest.Hash(t, db)
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if again := storagetest.Hash(t, storagetest.Open(t, path)); again != hash {
		t.Errorf("state %s after reopening, %s before", again, hash)
	}
}

func TestSnapshotIncludesEveryReplicatedTable(t *testing.T) {
	db := seeded(t, "A")
	seen := map[string]string{storagetest.Hash(t, db)[len("1:"):]: "seeding"}
	for _, step := range []struct {
		name    string
		command replicated.Command
	}{
		{"a setting", settings(replicated.SettingsChange{Symbols: []string{"A"}, Streaming: new(true)})},
		{"a book", trading("A", `{"budget":"9"}`)},
		{"a member", member("n1")},
		{"a pin", replicated.Command{Pin: &replicated.PinChange{Symbol: "A", Node: "n1"}}},
		{"an assignment", storagetest.Assign("n1", 1, 1, "")},
		{"a step", replicated.Command{Step: new(step(1, 0))}},
		{"a position", replicated.Command{Step: new(step(2, 1, position(0)))}},
		{"a watermark", replicated.Command{Watermarks: &replicated.WatermarksChange{Node: "n1", Epochs: map[string]int64{"A": 1},
			Watermarks: map[string]int64{"A": 4}}}},
		{"a commission", replicated.Command{Commission: new(commission("A", 5))}},
	} {
		storagetest.Apply(t, db, step.command)
		hash := storagetest.Hash(t, db)[len("1:"):]
		if before, ok := seen[hash]; ok {
			t.Errorf("%s has not changed the hash, which is that after %s", step.name, before)
		}
		seen[hash] = step.name
	}
}

func BenchmarkApplyEntries(b *testing.B) {
	for _, size := range []int{1, 16, 256} {
		b.Run(fmt.Sprint("batch of ", size), func(b *testing.B) {
			db := storagetest.New(b)
			storagetest.Apply(b, db, storagetest.Assign("n1", 1, 1, ""))
			index := uint64(1)
			entries := make([]replicated.Entry, size)
			b.ReportAllocs()
			for b.Loop() {
				for i := range entries {
					index++
					entries[i] = storagetest.Entry(b, index, replicated.Command{Step: new(step(int64(index)-1, int64(index), position(int64(index)-1)))})
				}
				mustApplyAll(b, db, entries...)
			}
			b.ReportMetric(float64(size*b.N)/b.Elapsed().Seconds(), "commands/s")
		})
	}
}

// A proposer that does not know the outcome of its command sends it again. This must not
// undo the changes that others have made meanwhile.
func TestRepeatedProposalTakesEffectOnce(t *testing.T) {
	db := seeded(t, "XRPETH")
	budget := func(index uint64, proposal, value string) replicated.Result {
		t.Helper()
		c := trading("XRPETH", `{"budget":"`+value+`"}`)
		c.ProposalID = proposal
		return mustApplyAll(t, db, storagetest.Entry(t, index, c))[0]
	}
	first := budget(10, "n1/1", "100")
	budget(11, "n2/1", "200")
	again := budget(12, "n1/1", "100")
	if again.Settings == nil || storagetest.JSON(t, again.Settings) != storagetest.JSON(t, first.Settings) || again.Applied != 1 {
		t.Errorf("the repeated proposal returned %+v, want %+v", again, first)
	}
	if got := mustSettings(t, db, "XRPETH").Books[0].Budget.String(); got != "200" {
		t.Errorf("budget %s, want 200, which was set last", got)
	}
	budget(10_000, "n2/2", "300")
	if budget(10_001, "n1/1", "100"); mustSettings(t, db, "XRPETH").Books[0].Budget.String() != "100" {
		t.Error("old proposals are not deleted")
	}
}

func TestRepeatedStepReturnsItsRevision(t *testing.T) {
	db := storagetest.New(t)
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	c := replicated.Command{ProposalID: "n1/1", Step: new(step(1, 1, position(0)))}
	for range 2 {
		if r := storagetest.Apply(t, db, c); r.Err != nil || r.Revision != 1 {
			t.Errorf("got %+v, want revision 1", r)
		}
	}
}
