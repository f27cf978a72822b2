package member

import (
	"errors"
	"strings"
	"testing"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/peer"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// fixedGossip knows these nodes.
type fixedGossip struct {
	Gossip
	members []gossip.Member
}

func (g fixedGossip) Members() []gossip.Member { return g.members }

func TestUpgradedClusterDoesNotWaitForAMemberThatIsDown(t *testing.T) {
	m := &Member{gossip: fixedGossip{}}
	m.state.Store(&cluster.State{Members: map[string]cluster.Member{"n2": {}}})
	m.version.Store(4)
	if err := m.checkKnown(4); err != nil {
		t.Error(err)
	}
}

func TestNewCommandsWaitForTheOldestMember(t *testing.T) {
	knows := func(name string, version int) gossip.Member {
		return gossip.Member{Name: name, Meta: gossip.Meta{Commands: version}}
	}
	for _, test := range []struct {
		name    string
		version strategy.ClusterVersion
		members []gossip.Member
		older   string // the member that is named; "" if the command is allowed
	}{
		{"all are new", 2, []gossip.Member{knows("n1", 2), knows("n2", 3)}, ""},
		{"one is old", 2, []gossip.Member{knows("n1", 2), knows("n2", 1)}, "n2"},
		{"one does not say", 2, []gossip.Member{knows("n1", 0), knows("n2", 2)}, "n1"},
		{"one was not seen", 2, []gossip.Member{knows("n1", 2)}, "n2"},
		{"strangers do not count", 2, []gossip.Member{knows("n1", 2), knows("n2", 2), knows("n3", 1)}, ""},
		{"the first version", 1, nil, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := &Member{gossip: fixedGossip{members: test.members}}
			m.state.Store(&cluster.State{Members: map[string]cluster.Member{"n1": {}, "n2": {}}})
			err := m.checkKnown(test.version)
			if allowed := test.older == ""; allowed != (err == nil) || !allowed && (!errors.Is(err, replicated.ErrOlderPeer) || !strings.Contains(err.Error(), "upgrade node "+test.older)) {
				t.Errorf("got %v, want an error about %q", err, test.older)
			}
		})
	}
}

func TestNodesThatCannotApplyTheLogAreNotAdmitted(t *testing.T) {
	for _, test := range []struct {
		node, cluster strategy.ClusterVersion
		want          error
	}{
		{strategy.V05, strategy.V07, errOlderRelease},
		{strategy.V06, strategy.V07, errOlderRelease},
		{strategy.V06, strategy.V06, nil},
		{strategy.V07, strategy.V06, nil},
	} {
		node := gossip.Member{Meta: gossip.Meta{Commands: int(test.node)}}
		if err := judgeSeen(peer.Claims{}, test.cluster, node); !errors.Is(err, test.want) {
			t.Errorf("a node of version %d in a cluster of version %d: %v, want %v", test.node, test.cluster, err, test.want)
		}
	}
}
