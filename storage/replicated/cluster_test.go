package replicated_test

import (
	"bytes"
	"errors"
	"maps"
	"slices"
	"testing"

	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// member returns the command with which a member announces itself.
func member(name string) replicated.Command {
	return replicated.Command{Member: &replicated.MemberChange{Name: name, Address: name + ":7947", Time: 5}}
}

func TestMemberChanges(t *testing.T) {
	db := storagetest.New(t)
	steps := []struct {
		name   string
		change replicated.MemberChange
		err    error
		want   []replicated.Member
	}{
		{"drain an unknown member", replicated.MemberChange{Name: "n1", Draining: new(true)}, replicated.ErrUnknownNode, nil},
		{"remove an unknown member", replicated.MemberChange{Name: "n1", Remove: true, Time: 4}, replicated.ErrUnknownNode, nil},
		{"join", replicated.MemberChange{Name: "n1", Address: "a:1", Zone: "z", Time: 5}, nil,
			[]replicated.Member{{Name: "n1", Zone: "z", Weight: 1, Address: "a:1", Joined: 5}}},
		{"drain", replicated.MemberChange{Name: "n1", Draining: new(true)}, nil,
			[]replicated.Member{{Name: "n1", Zone: "z", Weight: 1, Draining: true, Address: "a:1", Joined: 5}}},
		{"weight", replicated.MemberChange{Name: "n1", Weight: 3}, nil,
			[]replicated.Member{{Name: "n1", Zone: "z", Weight: 3, Draining: true, Address: "a:1", Joined: 5}}},
		{"announce a new address", replicated.MemberChange{Name: "n1", Address: "b:2", Time: 9}, nil,
			[]replicated.Member{{Name: "n1", Weight: 3, Draining: true, Address: "b:2", Joined: 5}}},
		{"undrain", replicated.MemberChange{Name: "n1", Draining: new(false)}, nil,
			[]replicated.Member{{Name: "n1", Weight: 3, Address: "b:2", Joined: 5}}},
		{"readmit a member", replicated.MemberChange{Name: "n1", Readmit: true}, replicated.ErrUnknownNode,
			[]replicated.Member{{Name: "n1", Weight: 3, Address: "b:2", Joined: 5}}},
		{"remove", replicated.MemberChange{Name: "n1", Remove: true, Time: 11}, nil, nil},
		{"join after removal", replicated.MemberChange{Name: "n1", Address: "a:1", Time: 12}, replicated.ErrConflict, nil},
		{"join under another name", replicated.MemberChange{Name: "n2", Address: "a:1", Time: 13}, nil, []replicated.Member{{Name: "n2", Weight: 1, Address: "a:1", Joined: 13}}},
		{"remove that too", replicated.MemberChange{Name: "n2", Remove: true, Time: 14}, nil, nil},
		{"readmit", replicated.MemberChange{Name: "n1", Readmit: true}, nil, nil},
		{"join after readmission", replicated.MemberChange{Name: "n1", Address: "a:1", Time: 15}, nil, []replicated.Member{{Name: "n1", Weight: 1, Address: "a:1", Joined: 15}}},
	}
	for _, s := range steps {
		if r := storagetest.Apply(t, db, replicated.Command{Member: &s.change}); !errors.Is(r.Err, s.err) || (r.Applied == 1) != (s.err == nil) {
			t.Errorf("%s: %+v, want %v", s.name, r, s.err)
		}
		if got := storagetest.State(t, db).Members; !slices.Equal(got, s.want) {
			t.Errorf("%s: members %+v, want %+v", s.name, got, s.want)
		}
	}
	if got := storagetest.State(t, db).Removed; !slices.Equal(got, []string{"n2"}) {
		t.Errorf("removed %q, want n2", got)
	}
}

func TestSymbolsAreAssignedAndUnassigned(t *testing.T) {
	db := seeded(t, "A", "B")
	change := func(assigned bool, weight int, symbols ...string) replicated.Result {
		return storagetest.Apply(t, db, replicated.Command{Enabled: &replicated.EnabledChange{Symbols: symbols, Enabled: assigned, Weight: weight}})
	}
	if r := change(true, 0, "A", "B"); r.Err != nil || r.Applied != 2 {
		t.Errorf("assigning two: %+v", r)
	}
	change(true, 7, "B")
	change(false, 0, "B")
	if r := change(false, 3, "A", "C"); !errors.Is(r.Err, replicated.ErrUnknownSymbol) || r.Applied != 0 {
		t.Errorf("an unknown symbol among them: %+v, want ErrUnknownSymbol", r)
	}
	want := []replicated.ClusterSymbol{{Symbol: "A", Enabled: true, Weight: 1}, {Symbol: "B", Weight: 7}}
	if got := storagetest.State(t, db).Symbols; !slices.Equal(got, want) {
		t.Errorf("symbols %+v, want %+v", got, want)
	}
}

func TestSymbolCannotBePinnedToDrainingMember(t *testing.T) {
	db := seeded(t, "A")
	storagetest.Apply(t, db, member("n1"))
	storagetest.Apply(t, db, member("n2"))
	storagetest.Apply(t, db, replicated.Command{Member: &replicated.MemberChange{Name: "n2", Draining: new(true)}})
	steps := []struct {
		pin  replicated.PinChange
		err  error
		want string // the pin after it
	}{
		{replicated.PinChange{Symbol: "A", Node: "n1"}, nil, "n1"},
		{replicated.PinChange{Symbol: "A", Node: "n2"}, replicated.ErrConflict, "n1"},
		{replicated.PinChange{Symbol: "A", Node: "n3"}, replicated.ErrUnknownNode, "n1"},
		{replicated.PinChange{Symbol: "B", Node: "n1"}, replicated.ErrUnknownSymbol, "n1"},
		{replicated.PinChange{Symbol: "A"}, nil, ""},
	}
	for _, s := range steps {
		if r := storagetest.Apply(t, db, replicated.Command{Pin: &s.pin}); !errors.Is(r.Err, s.err) {
			t.Errorf("%+v: %v, want %v", s.pin, r.Err, s.err)
		}
		want := []replicated.ClusterSymbol{{Symbol: "A", Weight: 1, Pin: s.want}}
		if got := storagetest.State(t, db).Symbols; !slices.Equal(got, want) {
			t.Errorf("%+v: symbols %+v, want %+v", s.pin, got, want)
		}
	}
}

func TestAssignmentIsCompareAndSet(t *testing.T) {
	db := storagetest.New(t)
	steps := []struct {
		name    string
		command replicated.Command
		applied int
		want    replicated.Assignment
	}{
		{"a first epoch of 2", storagetest.Assign("n1", 1, 2, ""), 0, replicated.Assignment{}},
		{"the first", storagetest.Assign("n1", 1, 1, ""), 1, replicated.Assignment{Symbol: "A", Node: "n1", Incarnation: 1, Epoch: 1, Since: 10}},
		{"the first again", storagetest.Assign("n1", 1, 1, ""), 1, replicated.Assignment{Symbol: "A", Node: "n1", Incarnation: 1, Epoch: 1, Since: 10}},
		{"another node in the same epoch", storagetest.Assign("n2", 1, 1, ""), 0, replicated.Assignment{Symbol: "A", Node: "n1", Incarnation: 1, Epoch: 1, Since: 10}},
		{"another run in the same epoch", storagetest.Assign("n1", 2, 1, "n2"), 0, replicated.Assignment{Symbol: "A", Node: "n1", Incarnation: 1, Epoch: 1, Since: 10}},
		{"a skipped epoch", storagetest.Assign("n2", 1, 3, ""), 0, replicated.Assignment{Symbol: "A", Node: "n1", Incarnation: 1, Epoch: 1, Since: 10}},
		{"being handed over", replicated.Command{Assign: []replicated.Assignment{{Symbol: "A", Node: "n1", Incarnation: 1, Epoch: 1, Since: 99, Next: "n2"}}}, 1,
			replicated.Assignment{Symbol: "A", Node: "n1", Incarnation: 1, Epoch: 1, Since: 10, Next: "n2"}},
		{"handed over", storagetest.Assign("n2", 4, 2, ""), 1, replicated.Assignment{Symbol: "A", Node: "n2", Incarnation: 4, Epoch: 2, Since: 20}},
		{"an old epoch", storagetest.Assign("n1", 1, 1, ""), 0, replicated.Assignment{Symbol: "A", Node: "n2", Incarnation: 4, Epoch: 2, Since: 20}},
		{"unassigned", storagetest.Assign("", 0, 3, ""), 1, replicated.Assignment{Symbol: "A", Epoch: 3, Since: 30}},
		{"another incarnation of the node", storagetest.Assign("n2", 5, 4, ""), 1, replicated.Assignment{Symbol: "A", Node: "n2", Incarnation: 5, Epoch: 4, Since: 40}},
	}
	for _, s := range steps {
		if r := storagetest.Apply(t, db, s.command); r.Err != nil || r.Applied != s.applied {
			t.Errorf("%s: %+v, want %d applied", s.name, r, s.applied)
		}
		var got replicated.Assignment
		if all := storagetest.State(t, db).Assignments; len(all) > 0 {
			got = all[0]
		}
		if got != s.want {
			t.Errorf("%s: %+v, want %+v", s.name, got, s.want)
		}
	}
}

func TestStaleAssignmentDoesNotAffectOthers(t *testing.T) {
	db := storagetest.New(t)
	list := []replicated.Assignment{{Symbol: "A", Node: "n1", Epoch: 1}, {Symbol: "B", Node: "n1", Epoch: 7}, {Symbol: "C", Node: "n2", Epoch: 1}}
	if r := storagetest.Apply(t, db, replicated.Command{Assign: list}); r.Err != nil || r.Applied != 2 {
		t.Errorf("%+v, want 2 applied", r)
	}
	if got, want := storagetest.State(t, db).Assignments, []replicated.Assignment{list[0], list[2]}; !slices.Equal(got, want) {
		t.Errorf("assignments %+v, want %+v", got, want)
	}
}

func TestFormerOwnerIsFenced(t *testing.T) {
	tests := map[string]struct {
		node   string
		epoch  int64
		counts bool
	}{
		"the owner":                           {"n2", 2, true},
		"the former owner":                    {"n1", 1, false},
		"the former owner with the new epoch": {"n1", 2, false},
		"the owner with an old epoch":         {"n2", 1, false},
		"the owner with a future epoch":       {"n2", 3, false},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			db := storagetest.New(t)
			storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
			storagetest.Apply(t, db, storagetest.Assign("n2", 1, 2, ""))
			first, opening := step(1, 1, position(0)), replicated.StepChange{Open: true}
			opening.Symbol, opening.Book = first.Symbol, first.Book
			for _, s := range []replicated.StepChange{first, opening} {
				s.Node, s.Epoch = tt.node, tt.epoch
				if r := storagetest.Apply(t, db, replicated.Command{Step: &s}); (r.Err == nil) != tt.counts || !tt.counts && !errors.Is(r.Err, replicated.ErrConflict) {
					t.Errorf("step %+v: %+v, want it applied: %v", s, r, tt.counts)
				}
			}
			w := storagetest.Apply(t, db, replicated.Command{Watermarks: &replicated.WatermarksChange{Node: tt.node, Epochs: map[string]int64{"A": tt.epoch, "B": 1},
				Watermarks: map[string]int64{"A": 7, "B": 8}}}) // B is not assigned
			var count int
			want := map[string]int64{}
			if tt.counts {
				count, want["A"] = 1, 7
			}
			if w.Err != nil || w.Applied != count {
				t.Errorf("watermarks %+v, want %d", w, count)
			}
			if stored := storagetest.Positions(t, db, ""); len(stored) != count {
				t.Errorf("positions %s, want %d", storagetest.JSON(t, stored), count)
			}
			if got := storagetest.State(t, db).Watermarks; !maps.Equal(got, want) {
				t.Errorf("watermarks %v, want %v", got, want)
			}
		})
	}
}

func TestUnassignedSymbolAcceptsNoSteps(t *testing.T) {
	db := storagetest.New(t)
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	storagetest.Apply(t, db, storagetest.Assign("", 0, 2, ""))
	for epoch := range int64(3) {
		s := step(1, 0)
		s.Epoch = 1 + epoch
		if r := storagetest.Apply(t, db, replicated.Command{Step: &s}); !errors.Is(r.Err, replicated.ErrConflict) {
			t.Errorf("epoch %d: %+v, want ErrConflict", s.Epoch, r)
		}
	}
}

func TestWatermarkNeverGoesDown(t *testing.T) {
	db := storagetest.New(t)
	storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
	for _, step := range []struct{ to, want int64 }{{5, 5}, {3, 5}, {5, 5}, {6, 6}, {0, 6}} {
		storagetest.Apply(t, db, replicated.Command{Watermarks: &replicated.WatermarksChange{Node: "n1", Epochs: map[string]int64{"A": 1},
			Watermarks: map[string]int64{"A": step.to}}})
		if got := storagetest.State(t, db).Watermarks["A"]; got != step.want {
			t.Errorf("after %d it is %d, want %d", step.to, got, step.want)
		}
	}
}

func TestGenerationIsPartOfTheState(t *testing.T) {
	from, to := storagetest.New(t), storagetest.New(t)
	for want := int64(1); want <= 3; want++ {
		if got := storagetest.State(t, from).Generation; got != want {
			t.Errorf("generation %d, want %d", got, want)
		}
		if err := from.Replicated.StartGeneration(t.Context(), 0); err != nil {
			t.Fatal(err)
		}
	}
	if err := from.Replicated.StartGeneration(t.Context(), 40); err != nil {
		t.Fatal(err)
	}
	if err := to.Replicated.RestoreState(t.Context(), bytes.NewReader(storagetest.Snapshot(t, from))); err != nil {
		t.Fatal(err)
	}
	if got := storagetest.State(t, to).Generation; got != 40 {
		t.Errorf("generation %d after restoring a snapshot, want 40", got)
	}
}

func TestDeletedMembersCanJoinAgain(t *testing.T) {
	db := fullDB(t)
	if err := db.Replicated.DeleteMembers(t.Context()); err != nil {
		t.Fatal(err)
	}
	if s := storagetest.State(t, db); len(s.Members) > 0 || len(s.Removed) > 0 {
		t.Errorf("members %+v and removed ones %v are left", s.Members, s.Removed)
	}
	for _, name := range []string{"n1", "n3"} {
		if r := storagetest.Apply(t, db, member(name)); r.Err != nil {
			t.Errorf("join %s: %v", name, r.Err)
		}
	}
}

func TestResetDeletesHigherWatermarks(t *testing.T) {
	for _, c := range []struct {
		newest int64
		stays  bool
	}{{4, false}, {5, true}, {6, true}} {
		db := storagetest.New(t)
		storagetest.Apply(t, db, storagetest.Assign("n1", 1, 1, ""))
		tell := func(id int64, reset bool) {
			storagetest.Apply(t, db, replicated.Command{Watermarks: &replicated.WatermarksChange{Reset: reset, Node: "n1", Epochs: map[string]int64{"A": 1},
				Watermarks: map[string]int64{"A": id}}})
		}
		tell(5, false)
		tell(c.newest, true)
		if id, ok := storagetest.State(t, db).Watermarks["A"]; ok != c.stays || ok && id != 5 {
			t.Errorf("newest trade %d: watermark 5 is now %d, %v; want it to stay: %v", c.newest, id, ok, c.stays)
		}
	}
}
