package member

import (
	"context"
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
