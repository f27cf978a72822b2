package member

import (
	"fmt"
	"slices"
	"sync"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/cluster/forward"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/lease"
	"hedgehog/node/api"
	"hedgehog/storage/replicated"
)

// Name returns the node's name.
func (m *Member) Name() string { return m.config.Name }

// Cluster returns the id of the cluster, "" before the node has joined one, and the generation of its
// state: see replicated.ClusterState.
func (m *Member) Cluster() (id string, generation int64) {
	return m.identity.Load().cluster, m.generation.Load()
}

// Address returns the gossip address, at which other nodes can join this one.
func (m *Member) Address() string { return m.gossip.Address() }

// PeerAddress returns the address of the TLS port that other nodes know.
func (m *Member) PeerAddress() string { return m.config.advertised(m.port.Addr()) }

// State returns the latest replicated state, which must not be changed.
func (m *Member) State() *cluster.State { return m.state.Load() }

// Owns reports whether the symbol is assigned to this node.
func (m *Member) Owns(symbol string) bool { return m.State().Assignments[symbol].Node == m.config.Name }

// Owned returns the symbols that are assigned to this run of the node, sorted.
func (m *Member) Owned() []string {
	var symbols []string
	for symbol, a := range m.State().Assignments {
		if a.Node == m.config.Name && a.Incarnation == m.incarnation {
			symbols = append(symbols, symbol)
		}
	}
	slices.Sort(symbols)
	return symbols
}

// Guard returns the node's leases.
func (m *Member) Guard() *lease.Guard { return m.guard }

// Contacts returns what the node knows about the links and disks of all nodes.
func (m *Member) Contacts() *Contacts { return m.contacts }

// Replicas returns the comparison of the nodes' states.
func (m *Member) Replicas() *Replicas { return m.replicas }

// Differs returns the parts of the state in which this node has differed from a majority of the voters, nil if none.
func (m *Member) Differs() []string { return m.replicas.Differs() }

// Halts returns what the node knows of halts.
func (m *Member) Halts() *Halts { return m.halts }

// Secrets returns the cluster's secrets and the node's invitations.
func (m *Member) Secrets() *Secrets { return m.secrets }

// Forwarder returns the forwarder of events between nodes.
func (m *Member) Forwarder() *forward.Forwarder { return m.forwarder }

// Changed returns a channel that is closed with the next change of the cluster's state,
// members or leader.
func (m *Member) Changed() <-chan struct{} { return m.changed.Wait() }

// Events returns up to limit of the latest events in the cluster, oldest first.
func (m *Member) Events(limit int) []api.ClusterEvent { return m.events.latest(limit) }

// EventsSince returns the events after the first seen ones, oldest first, and how many
// there have been in all. Of those, up to MaxEvents are kept.
func (m *Member) EventsSince(seen uint64) (events []api.ClusterEvent, total uint64) {
	return m.events.since(seen)
}

// Raft is the state of the replicated log as one node sees it.
type Raft struct {
	Leader  string // empty: none is known
	Term    uint64
	Quorum  bool // reports whether a majority of the voters can be reached
	Servers []consensus.Server
}

// Raft returns the current state of the replicated log.
func (m *Member) Raft() Raft {
	leader, _ := m.consensus.Leader()
	return Raft{Leader: leader.Name, Term: m.consensus.Term(), Quorum: m.consensus.HasQuorum(), Servers: m.consensus.Servers()}
}

// Installing reports whether the node installs a snapshot from a leader that it still hears.
func (m *Member) Installing() bool { return m.consensus.Installing() }

// seen returns what gossip last knew of a node.
func (m *Member) seen(name string) (gossip.Member, bool) { return findMember(m.gossip.Members(), name) }

func findMember(members []gossip.Member, name string) (gossip.Member, bool) {
	for _, member := range members {
		if member.Name == name {
			return member, true
		}
	}
	return gossip.Member{}, false
}

// peerAddress returns the latest address of a node's TLS port that gossip knows, or else that in the Raft group.
func (m *Member) peerAddress(name string) (string, error) {
	if member, ok := m.seen(name); ok {
		return member.Meta.Peer, nil
	}
	for _, s := range m.consensus.Servers() {
		if s.Name == name {
			return s.Address, nil
		}
	}
	return "", fmt.Errorf("%w: %q", replicated.ErrUnknownNode, name)
}

// Broadcast tells any number of goroutines that something has changed. Its zero value is
// ready for use.
type Broadcast struct {
	mu   sync.Mutex
	next chan struct{} // closed with the next change; nil while nobody waits; guarded by mu
}

// Notify wakes all goroutines that wait.
func (b *Broadcast) Notify() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		close(b.next)
		b.next = nil
	}
}

// Wait returns a channel that is closed by the next Notify.
func (b *Broadcast) Wait() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next == nil {
		b.next = make(chan struct{})
	}
	return b.next
}
