package gossip

import (
	"errors"
	"fmt"
	"sync"

	"github.com/hashicorp/memberlist"

	"hedgehog/cluster/peer"
)

var (
	// ErrNameTaken is returned if another living node has this node's name.
	ErrNameTaken = errors.New("another node has this name")
	// ErrOtherCluster is returned if the other node belongs to another cluster.
	ErrOtherCluster = errors.New("the other node belongs to another cluster")
	// ErrOtherProfile is returned if the other node has other timings.
	ErrOtherProfile = errors.New("the other node has another profile")
	// ErrWrongSecret is returned if the other node's messages cannot be decrypted.
	ErrWrongSecret = errors.New("the other node has a different cluster secret")
	// ErrNoGossip is returned if the address answers in another protocol, such as HTTP.
	ErrNoGossip = errors.New("this is not the gossip port of a node")
)

var errGuest = errors.New("this node does not join")

// nameConflict is returned when a member lists this node's name at another address,
// as a node that has not left. That node may be dead without the member knowing, so
// it has to be pinged.
type nameConflict struct {
	name    string
	address string
}

func (c *nameConflict) Error() string {
	return fmt.Sprintf("the name %s is listed at %s", c.name, c.address)
}

// admission implements memberlist's delegates for alive messages, name conflicts and
// merges. They decide which nodes become members.
type admission struct {
	name    string
	address string
	profile string
	guest   bool // see Config
	// conflicts receives a value after another node with this node's name was seen.
	conflicts chan struct{}

	mu        sync.Mutex
	cluster   string // cluster id; empty until this node or one that it met has one
	rejection error  // latest result of NotifyMerge: memberlist returns only its text
}

var (
	_ memberlist.AliveDelegate    = (*admission)(nil)
	_ memberlist.ConflictDelegate = (*admission)(nil)
	_ memberlist.MergeDelegate    = (*admission)(nil)
)

func newAdmission(name, address string, m Meta) *admission {
	return &admission{name: name, address: address, profile: m.Profile, cluster: m.ClusterID, conflicts: make(chan struct{}, 1)}
}

// NotifyMerge accepts or rejects a join. memberlist calls it on both sides, with all
// nodes that the other side knows.
func (a *admission) NotifyMerge(nodes []*memberlist.Node) error {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.rejection = a.admit(nodes)
	return a.rejection
}

// admit returns nil if the nodes may join. If this node has no cluster id yet, it
// takes theirs for later checks.
func (a *admission) admit(nodes []*memberlist.Node) error {
	cluster := a.cluster
	var invalid error
	valid := false
	for _, n := range nodes {
		if n.Name == a.name && n.Address() != a.address && n.State != memberlist.StateLeft {
			return &nameConflict{name: a.name, address: n.Address()}
		}
		living := n.State == memberlist.StateAlive || n.State == memberlist.StateSuspect
		if n.Name == a.name || !living {
			continue
		}
		switch id, err := a.check(n, cluster); {
		case errors.Is(err, ErrOtherCluster), errors.Is(err, ErrOtherProfile):
			return err
		case err != nil:
			invalid = err
		default:
			valid, cluster = true, id
		}
	}
	if !valid {
		return invalid
	}
	a.cluster = cluster
	return nil
}

// NotifyAlive accepts or rejects a node before memberlist adds or updates it.
func (a *admission) NotifyAlive(n *memberlist.Node) error {
	if a.guest {
		return errGuest // otherwise memberlist would announce this node
	}
	if n.Name == a.name {
		return nil // about this node itself, or a name conflict
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	_, err := a.check(n, a.cluster)
	return err
}

// check returns an error if the node has a bad name or metadata, another profile, or belongs to
// another cluster than the given one. It returns the given cluster id, or the node's if that
// is empty.
func (a *admission) check(n *memberlist.Node, cluster string) (string, error) {
	if err := peer.CheckName(n.Name); err != nil {
		return cluster, fmt.Errorf("%w: %w", ErrMeta, err)
	}
	meta, _, err := parseMeta(n.Meta)
	if err != nil {
		return cluster, fmt.Errorf("node %s at %s: %w", n.Name, n.Address(), err)
	}
	switch {
	case meta.Profile != "" && a.profile != "" && meta.Profile != a.profile:
		return cluster, fmt.Errorf("%w: node %s at %s has the profile %s and this node %s: all nodes need the same, and to change it, stop all of them first",
			ErrOtherProfile, n.Name, n.Address(), meta.Profile, a.profile)
	case meta.ClusterID == "":
		return cluster, nil
	case cluster != "" && cluster != meta.ClusterID:
		return cluster, fmt.Errorf("%w: node %s at %s belongs to %s, this node to %s", ErrOtherCluster, n.Name, n.Address(), meta.ClusterID, cluster)
	}
	return meta.ClusterID, nil
}

// NotifyConflict signals conflicts if another node has this node's name. memberlist
// calls it when it hears of a member's name at another address.
func (a *admission) NotifyConflict(existing, _ *memberlist.Node) {
	if existing.Name != a.name {
		return
	}
	select {
	case a.conflicts <- struct{}{}:
	default:
	}
}

// setCluster sets the cluster id, unless it is empty.
func (a *admission) setCluster(id string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if id != "" {
		a.cluster = id
	}
}

func (a *admission) lastRejection() error {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.rejection
}
