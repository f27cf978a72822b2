package member

import (
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"testing"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/cluster/lease"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// idle is the parts of a node that runs none.
type idle struct{ cluster.Parts }

// newReplica returns the state machine of a node whose cluster has settings for n symbols, each with
// an owner. changed is called with every change that the node's other parts are notified of.
func newReplica(tb testing.TB, n int, changed func(replicated.ClusterState)) (r replica, symbols []string) {
	tb.Helper()
	db := storagetest.New(tb)
	log := slog.New(slog.DiscardHandler)
	m := New(Config{Name: "n1"}, Environment{Now: time.Now}, db.Replicated, log)
	m.controller = cluster.NewController(cluster.ControllerConfig{Timing: lease.Local(), Now: time.Now}, leaderLog{m}, m.State, nil, log)
	m.agent = cluster.NewAgent(cluster.AgentConfig{Node: "n1", Now: time.Now}, leaderClient{m}, m.State, m.guard, idle{}, log)
	m.services.StateChanged = func(stored replicated.ClusterState, _, _ *cluster.State) error {
		changed(stored)
		return nil
	}
	var owners []replicated.Assignment
	for i := range n {
		symbols = append(symbols, fmt.Sprintf("S%04dUSDT", i))
		owners = append(owners, replicated.Assignment{Symbol: symbols[i], Node: "n1", Epoch: 1})
	}
	r = replica{StateMachine{db.Replicated}, m}
	mustCommit(tb, r, 1, replicated.Command{Seed: symbols})
	mustCommit(tb, r, 2, replicated.Command{Assign: owners})
	return r, symbols
}

func mustCommit(tb testing.TB, r replica, index uint64, c replicated.Command) {
	tb.Helper()
	data, err := c.Encode()
	if err != nil {
		tb.Fatal(err)
	}
	if result, ok := r.ApplyBatch([]consensus.Command{{Index: index, Term: 1, Data: data}})[0].(replicated.Result); !ok || result.Err != nil {
		tb.Fatalf("entry %d: %+v", index, result)
	}
}

// Every change used to read the settings and assignments of all symbols.
func TestAChangeReadsOnlyItsSymbols(t *testing.T) {
	var last replicated.ClusterState
	r, symbols := newReplica(t, 5, func(s replicated.ClusterState) { last = s })
	on := true
	for i, c := range []replicated.Command{
		{Settings: &replicated.SettingsChange{Symbols: symbols[1:3], Streaming: &on}},
		{Enabled: &replicated.EnabledChange{Symbols: symbols[1:3], Weight: 2}},
		{Assign: []replicated.Assignment{{Symbol: symbols[1], Node: "n2", Epoch: 2}, {Symbol: symbols[2], Node: "n2", Epoch: 2}}},
	} {
		mustCommit(t, r, uint64(3+i), c)
		var read []string
		for _, s := range last.Settings {
			read = append(read, s.Symbol)
		}
		if !slices.Equal(read, symbols[1:3]) || len(last.Assignments) != 2 {
			t.Errorf("change %d: read the settings of %q and %d assignments, want those of %q", i, read, len(last.Assignments), symbols[1:3])
		}
	}
	stored, err := r.DB.ClusterState(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	got, want := r.member.State(), stateOf(stored)
	if got.Index != want.Index || !maps.Equal(got.Symbols, want.Symbols) || !maps.Equal(got.Assignments, want.Assignments) {
		t.Errorf("state %+v, want %+v", got, want)
	}
}

func TestAChangeThatCouldNotBeReadIsReadWithTheNext(t *testing.T) {
	var fail error
	r, symbols := newReplica(t, 3, func(replicated.ClusterState) {})
	r.member.services.StateChanged = func(replicated.ClusterState, *cluster.State, *cluster.State) error { return fail }
	fail = fmt.Errorf("the disk fails")
	mustCommit(t, r, 3, replicated.Command{Assign: []replicated.Assignment{{Symbol: symbols[0], Node: "n2", Epoch: 2}}})
	fail = nil
	mustCommit(t, r, 4, replicated.Command{Assign: []replicated.Assignment{{Symbol: symbols[1], Node: "n2", Epoch: 2}}})
	for _, symbol := range symbols[:2] {
		if owner := r.member.State().Assignments[symbol].Node; owner != "n2" {
			t.Errorf("%s is on %s, want n2", symbol, owner)
		}
	}
}

func BenchmarkChangeOfOneSymbol(b *testing.B) {
	for _, n := range []int{10, 1500} {
		b.Run(fmt.Sprintf("symbols=%d", n), func(b *testing.B) {
			r, symbols := newReplica(b, n, func(replicated.ClusterState) {})
			index, on := uint64(2), false
			b.ReportAllocs()
			for b.Loop() {
				index++
				on = !on
				mustCommit(b, r, index, replicated.Command{Settings: &replicated.SettingsChange{Symbols: symbols[:1], Streaming: &on}})
			}
		})
	}
}

func BenchmarkChangeOf1500Symbols(b *testing.B) {
	r, symbols := newReplica(b, 1500, func(replicated.ClusterState) {})
	index, on := uint64(2), false
	b.ReportAllocs()
	for b.Loop() {
		index++
		on = !on
		mustCommit(b, r, index, replicated.Command{Settings: &replicated.SettingsChange{Symbols: symbols, Streaming: &on}})
	}
}
