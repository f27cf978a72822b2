package member

import (
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/quorum"
)

type withoutQuorum struct{ Consensus }

func (withoutQuorum) HasQuorum() bool { return false }

func (withoutQuorum) Servers() []consensus.Server {
	return []consensus.Server{{Name: "n1", Voter: true}, {Name: "n3", Voter: true}}
}

func TestNodeIsNotIsolatedFromItself(t *testing.T) {
	for reported, want := range map[string]string{"n1": "n1", "n3": ""} {
		cs := &Contacts{
			self: "n3", lease: time.Hour, now: time.Now, raft: withoutQuorum{},
			members: func() []gossip.Member { return nil },
			nodes:   map[string]*contact{"n1": {report: quorum.Report{Leader: reported}, reported: time.Now()}},
		}
		if got := cs.Isolation().Leader; got != want {
			t.Errorf("n1 follows %s: n3 is isolated from %q, want %q", reported, got, want)
		}
	}
}
