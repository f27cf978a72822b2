package member

import (
	"cmp"
	"context"
	"slices"

	"hedgehog/cluster"
)

// Health returns the health of the nodes that have faults or are held back, by name. That of other nodes is from the
// leader's latest answer to this one. The caller may modify the map.
func (m *Member) Health() map[string]cluster.Health { return m.agent.Health() }

// RankedPeers returns the peers that may own symbols with the ranks of their health, for cluster.Plan.
func (m *Member) RankedPeers() []cluster.Peer {
	peers, health := m.trustedPeers(), m.Health()
	for i, p := range peers {
		peers[i].Rank = health[p.Name].Rank()
	}
	return peers
}

// DiskProblem returns the text of the fault cluster.FaultStalled, or "" if the node does not have it.
func (m *Member) DiskProblem() string {
	if m.consensus.Stalled() {
		return "its disk hangs, or is too slow for the replicated log"
	}
	return ""
}

// PingRaft returns an error if Raft's main loop does not respond before ctx ends.
func (m *Member) PingRaft(ctx context.Context) error { return m.consensus.Ping(ctx) }

// CheckData returns an error if the replica is unreadable, or a file of the Raft log is missing.
func (m *Member) CheckData() error {
	return cmp.Or(m.replicas.CheckReadable(), m.consensus.CheckFiles())
}

// HasSuccessor reports whether a healthier node can take over this node's symbols.
func (m *Member) HasSuccessor() bool {
	view, own := m.contacts.View(), m.Health()[m.config.Name].Rank()
	leader := view.Reports[m.config.Name].Leader
	return view.Works() && slices.ContainsFunc(m.RankedPeers(), func(p cluster.Peer) bool {
		return p.Rank < own && !view.Reports[p.Name].NoOrders && !view.Stalled(p.Name) && view.Linked(p.Name, leader)
	})
}
