package member

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/storage/replicated"
)

// leading is the log of a leader whose proposals are answered by propose.
type leading struct {
	Consensus
	propose func(replicated.Command) replicated.Result
}

func (l leading) Leader() (consensus.Server, bool) { return consensus.Server{Name: "n1"}, true }

func (l leading) Propose(_ context.Context, data []byte) (any, error) {
	c, err := replicated.DecodeCommand(data)
	if err != nil {
		return nil, err
	}
	return l.propose(c), nil
}

type noPeers struct{ Gossip }

func (noPeers) Members() []gossip.Member { return nil }

func (noPeers) Address() string { return "" }

// The symbol used to stay where the controller had put it, although the command succeeded.
func TestAHandOverIsRepeatedWhenTheSymbolHasGotAnOwnerMeanwhile(t *testing.T) {
	m := New(Config{Name: "n1", Timings: Profiles()["local"]}, Environment{Now: time.Now}, nil, slog.New(slog.DiscardHandler))
	var proposed []replicated.Assignment
	m.gossip = noPeers{}
	m.controller = cluster.NewController(cluster.ControllerConfig{Timing: m.config.Timings.Lease, Now: time.Now}, leaderLog{m}, m.State, m.Peers, m.log)
	m.consensus = leading{propose: func(c replicated.Command) replicated.Result {
		proposed = append(proposed, c.Assign...)
		if len(proposed) > 1 {
			return replicated.Result{Applied: len(c.Assign)}
		}
		m.state.Store(&cluster.State{Assignments: map[string]cluster.Assignment{"BTCUSDT": {Symbol: "BTCUSDT", Node: "n3", Epoch: 1}}})
		m.changed.Notify()
		return replicated.Result{}
	}}
	if _, err := m.HandOver(t.Context(), map[string]string{"BTCUSDT": "n2"}); err != nil {
		t.Fatal(err)
	}
	want := replicated.Assignment{Symbol: "BTCUSDT", Node: "n3", Epoch: 1, Next: "n2"}
	if len(proposed) != 2 || !slices.Contains(proposed, want) {
		t.Errorf("proposed %+v, want %+v after the first was refused", proposed, want)
	}
}
