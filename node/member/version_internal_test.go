package member

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/peer"
	"hedgehog/storage/replicated"
	"hedgehog/strategy"
)

// next is a version that not every admitted node knows.
const next = strategy.Oldest + 1

// fixedGossip knows these nodes.
type fixedGossip struct {
	Gossip
	members []gossip.Member
}

func (g fixedGossip) Members() []gossip.Member { return g.members }
func (g fixedGossip) Address() string          { return "" }

func knows(name string, version strategy.ClusterVersion) gossip.Member {
	return gossip.Member{Name: name, Meta: gossip.Meta{Commands: int(version)}}
}

func TestUpgradedClusterDoesNotWaitForAMemberThatIsDown(t *testing.T) {
	m := &Member{gossip: fixedGossip{}}
	m.state.Store(&cluster.State{Members: map[string]cluster.Member{"n2": {}}})
	m.version.Store(int64(next))
	if err := m.CheckKnown(next); err != nil {
		t.Error(err)
	}
}

func TestNewCommandsWaitForTheOldestMember(t *testing.T) {
	for _, test := range []struct {
		name    string
		version strategy.ClusterVersion
		members []gossip.Member
		older   string // the member that is named; "" if the command is allowed
	}{
		{"all are new", next, []gossip.Member{knows("n1", next), knows("n2", next+1)}, ""},
		{"one is old", next, []gossip.Member{knows("n1", next), knows("n2", strategy.Oldest)}, "n2"},
		{"one does not say", next, []gossip.Member{knows("n1", 0), knows("n2", next)}, "n1"},
		{"one was not seen", next, []gossip.Member{knows("n1", next)}, "n2"},
		{"strangers do not count", next, []gossip.Member{knows("n1", next), knows("n2", next), knows("n3", strategy.Oldest)}, ""},
		{"the first version", strategy.V02, nil, ""},
		{"refused members do not count", strategy.Oldest, []gossip.Member{knows("n1", strategy.Oldest), knows("n2", strategy.Oldest-1)}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := &Member{gossip: fixedGossip{members: test.members}}
			m.state.Store(&cluster.State{Members: map[string]cluster.Member{"n1": {}, "n2": {}}})
			err := m.CheckKnown(test.version)
			if allowed := test.older == ""; allowed != (err == nil) || !allowed && (!errors.Is(err, replicated.ErrOlderPeer) || !strings.Contains(err.Error(), "upgrade node "+test.older)) {
				t.Errorf("got %v, want an error about %q", err, test.older)
			}
		})
	}
}

func TestNewCommandsWaitForTheUpgrade(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := New(Config{Name: "n1"}, Environment{Now: time.Now}, nil, nil)
		m.version.Store(int64(strategy.Oldest))
		if err := m.checkInForce(t.Context(), next); !errors.Is(err, replicated.ErrOlderPeer) {
			t.Errorf("while the upgrade waits: %v, want ErrOlderPeer", err)
		}
		time.AfterFunc(100*time.Millisecond, func() {
			m.version.Store(int64(next))
			m.changed.Notify()
		})
		if err := m.checkInForce(t.Context(), next); err != nil {
			t.Errorf("just before the upgrade: %v", err)
		}
	})
}

// With --bootstrap-expect, the founder is a member before the others.
func TestUpgradeWaitsForAnOlderNodeThatIsJoining(t *testing.T) {
	for _, joining := range []strategy.ClusterVersion{strategy.Oldest, replicated.CommandVersion} {
		nodes := []gossip.Member{knows("n1", replicated.CommandVersion), knows("n2", joining)}
		nodes[0].State, nodes[1].State = gossip.Alive, gossip.Alive
		m := New(Config{Name: "n1"}, Environment{Now: time.Now}, nil, nil)
		m.gossip = fixedGossip{members: nodes}
		m.state.Store(&cluster.State{Members: map[string]cluster.Member{"n1": {}}})
		if got := m.commonVersion(); got != joining {
			t.Errorf("version %d while a node of version %d joins", got, joining)
		}
	}
}

func TestNodesThatCannotApplyTheLogAreNotAdmitted(t *testing.T) {
	for _, test := range []struct {
		node, cluster strategy.ClusterVersion
		want          error
	}{
		{strategy.V05, strategy.V05, errOlderRelease},
		{strategy.V05, strategy.Oldest, errOlderRelease},
		{strategy.Oldest - 1, strategy.Oldest - 1, errOlderRelease},
		{strategy.Oldest - 1, strategy.Oldest, errOlderRelease},
		{strategy.Oldest, strategy.Oldest - 1, nil},
		{strategy.Oldest, strategy.Oldest, nil},
		{strategy.Oldest, next, errOlderRelease},
		{next, strategy.Oldest, nil},
	} {
		if err := judge(peer.Claims{}, test.cluster, claimsOf(knows("n2", test.node))); !errors.Is(err, test.want) {
			t.Errorf("a node of version %d in a cluster of version %d: %v, want %v", test.node, test.cluster, err, test.want)
		}
	}
}

func TestConnectionsAreJudgedByTheVersionInTheCertificate(t *testing.T) {
	for _, test := range []struct {
		name        string
		certificate strategy.ClusterVersion
		gossip      []gossip.Member
		want        error
	}{
		{"the previous release", strategy.Oldest, nil, nil},
		{"an older release", 0, []gossip.Member{knows("n2", strategy.Oldest-1)}, errOlderRelease},
		{"an older release, not seen yet", 0, nil, errOlderRelease},
		{"this release, not seen yet", replicated.CommandVersion, nil, nil},
		{"this release, last seen before its upgrade", replicated.CommandVersion, []gossip.Member{knows("n2", strategy.Oldest-1)}, nil},
	} {
		m := New(Config{Name: "n1"}, Environment{Now: time.Now}, nil, nil)
		m.gossip = fixedGossip{members: test.gossip}
		if err := m.meet(peer.Remote{Name: "n2", Claims: &peer.Claims{Commands: int(test.certificate)}}); !errors.Is(err, test.want) {
			t.Errorf("%s: %v, want %v", test.name, err, test.want)
		}
	}
}
