package member

import "hedgehog/cluster"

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
