package member

import (
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/storage/replicated"
)

// keyedPort and keyedGossip accept all secrets, and firstTerm never has an election.
type (
	keyedPort   struct{ Port }
	keyedGossip struct{ Gossip }
	firstTerm   struct{ Consensus }
)

func (keyedPort) SetIdentities(_, _ []peer.Identity) {}
func (keyedGossip) SetKeys([][]byte) error           { return nil }
func (firstTerm) Term() uint64                       { return 1 }

func TestEachStepOfARotationOutlastsARestart(t *testing.T) {
	old, errOld := peer.NewSecret()
	next, errNext := peer.NewSecret()
	if err := errors.Join(errOld, errNext); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	start := func() *Secrets {
		ss := &Secrets{
			self: "n1", dataDir: dir, now: time.Now, log: slog.New(slog.DiscardHandler), claims: func() peer.Claims { return peer.Claims{} },
			port: keyedPort{}, gossip: keyedGossip{}, raft: firstTerm{},
		}
		if _, err := ss.open(old); err != nil {
			t.Fatal(err)
		}
		return ss
	}
	for i, test := range []struct {
		step string
		err  error
		want []peer.Secret
	}{
		{secretUse, replicated.ErrConflict, []peer.Secret{old}},
		{secretAccept, nil, []peer.Secret{old, next}},
		{secretUse, nil, []peer.Secret{next, old}},
		{secretOnly, nil, []peer.Secret{next}},
	} {
		if err := start().changeSecret(SecretChange{Step: test.step, Term: 1, Secret: next.Text()}); !errors.Is(err, test.err) {
			t.Errorf("step %d: %v, want %v", i, err, test.err)
		}
		if !slices.Equal(start().secrets, test.want) {
			t.Errorf("step %d leaves the wrong secrets", i)
		}
	}
}
