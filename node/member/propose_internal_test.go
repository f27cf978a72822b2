package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/storage/replicated"
)

// slowLeader is the consensus of a leader that takes a while to apply a command.
type slowLeader struct {
	Consensus
	takes     time.Duration
	proposals int
}

func (*slowLeader) Leader() (consensus.Server, bool) { return consensus.Server{Name: "n1"}, true }

func (l *slowLeader) Propose(ctx context.Context, _ []byte) (any, error) {
	l.proposals++
	if exchange.Sleep(ctx, l.takes) != nil {
		return nil, consensus.ErrUnknownOutcome
	}
	return replicated.Result{Applied: 1}, nil
}

// The leader used to repeat a change that took longer than a lease, until the change failed.
func TestLeaderProposesASlowChangeOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New(Config{Name: "n1", Timings: Profiles()["lan"]}, Environment{Now: time.Now}, nil, slog.New(slog.DiscardHandler))
		leader := &slowLeader{takes: 5 * time.Second}
		m.consensus = leader
		m.version.Store(int64(replicated.CommandVersion))
		ctx, cancel := context.WithTimeout(t.Context(), changeTimeout)
		defer cancel()
		result, err := m.Propose(ctx, replicated.Command{Seed: []string{"XRPETH"}})
		if err != nil || result.Applied != 1 || leader.proposals != 1 {
			t.Errorf("%+v, %v after %d proposals, want success after one", result, err, leader.proposals)
		}
	})
}

// follower is the consensus of a node that another one leads.
type follower struct{ Consensus }

func (follower) Leader() (consensus.Server, bool) { return consensus.Server{Name: "n2"}, true }

// The steps of many books can be too large for one command. They are proposed one by one, once that command has failed.
func TestFollowerRepeatedACommandThatWasTooLargeForever(t *testing.T) {
	m := New(Config{Name: "n1", Timings: Profiles()["lan"]}, Environment{Now: time.Now}, nil, slog.New(slog.DiscardHandler))
	m.consensus = follower{}
	m.version.Store(int64(replicated.CommandVersion))
	var symbols []string
	for i := range consensus.MaxCommandSize / 10 {
		symbols = append(symbols, fmt.Sprintf("S%06dUSDT", i))
	}
	if _, err := m.Propose(t.Context(), replicated.Command{Seed: symbols}); !errors.Is(err, consensus.ErrTooLarge) {
		t.Errorf("%v, want %v", err, consensus.ErrTooLarge)
	}
}
