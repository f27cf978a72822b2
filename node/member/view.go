package member

import (
	"errors"
	"maps"
	"slices"

	"hedgehog/cluster"
	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
)

// Node is a member of the cluster, or a node that is joining it.
type Node struct {
	// Member is what gossip knows. A member that gossip does not know counts as failed since this node started.
	gossip.Member
	// Server is the node's entry in the Raft group; zero if it has none.
	Server consensus.Server
	// Heard is set if the node has reported to this one since gossip has declared it failed.
	Heard bool
	// Refused is why this node does not talk to it although it is alive; nil if it does.
	Refused error
	// Differs has the parts of the replicated state in which the node has differed from a majority of the voters.
	Differs []string
}

// Replaced reports whether the node is alive with another data directory than that of its Raft server.
func (n Node) Replaced() bool {
	return n.State == gossip.Alive && n.Server.Name != "" && n.Server.Directory != n.Meta.Directory
}

// Members returns the nodes of the cluster, sorted by name: the replicated members until they are removed, whether alive
// or not, and living nodes that are not members yet.
func (m *Member) Members() []Node {
	state := m.State()
	nodes := make(map[string]Node)
	addresses := m.secrets.stored().Members
	unseen := func(name string, s consensus.Server) Node {
		meta := gossip.Meta{Peer: s.Address, Directory: s.Directory, Zone: state.Members[name].Zone}
		return Node{Member: gossip.Member{Name: name, Address: addresses[name], State: gossip.Failed, Since: m.started, Meta: meta}, Server: s}
	}
	for name := range state.Members {
		nodes[name] = unseen(name, consensus.Server{})
	}
	for _, s := range m.consensus.Servers() {
		nodes[s.Name] = unseen(s.Name, s)
	}
	mine, version := m.claims(), m.Version()
	for _, seen := range m.gossip.Members() {
		n, member := nodes[seen.Name]
		if seen.State == gossip.Alive {
			n.Refused = judge(mine, version, claimsOf(seen))
		} else if !member {
			continue
		}
		n.Member = seen
		nodes[seen.Name] = n
	}
	var list []Node
	for _, name := range slices.Sorted(maps.Keys(nodes)) {
		if n := nodes[name]; !state.Removed[name] || n.Server.Name != "" { // its vote counts until Raft has removed it too
			n.Differs = m.replicas.differences(name, n.Meta.Directory)
			n.Heard = m.contacts.isHeard(n.Member, m.contacts.of(name))
			list = append(list, n)
		}
	}
	return list
}

// OlderMajority returns the living voters that this node refuses for their release, if they are a majority. They continue
// without this node, whose state is then outdated.
func (m *Member) OlderMajority() (names []string) {
	voters := 0
	for _, n := range m.Members() {
		if !n.Server.Voter {
			continue
		}
		if voters++; errors.Is(n.Refused, errOlderRelease) {
			names = append(names, n.Name)
		}
	}
	if 2*len(names) <= voters {
		return nil
	}
	return names
}

// workingNodes returns the living nodes of the cluster that this one talks to, itself among them.
func (m *Member) workingNodes() []gossip.Member {
	removed, mine, version := m.State().Removed, m.claims(), m.Version()
	return slices.DeleteFunc(m.livingNodes(), func(n gossip.Member) bool {
		return removed[n.Name] || judge(mine, version, claimsOf(n)) != nil
	})
}

// Peers returns the living nodes of the cluster, this one among them, without removed and refused ones.
func (m *Member) Peers() []cluster.Peer { return peersOf(m.workingNodes()) }

// trustedPeers returns the Peers that may have a lease: those whose state has not differed from the majority's, and that
// gossip does not keep losing.
func (m *Member) trustedPeers() []cluster.Peer {
	return peersOf(slices.DeleteFunc(m.workingNodes(), func(n gossip.Member) bool {
		return len(m.replicas.differences(n.Name, n.Meta.Directory)) > 0 || m.contacts.flaps(n)
	}))
}

func peersOf(nodes []gossip.Member) (peers []cluster.Peer) {
	for _, n := range nodes {
		peers = append(peers, cluster.Peer{Name: n.Name, Address: n.Meta.Peer, Zone: n.Meta.Zone, Incarnation: n.Meta.Started})
	}
	return peers
}

// chooseServers returns the servers that the Raft group should have.
func (m *Member) chooseServers() []consensus.Server {
	state, current := m.State(), m.consensus.Servers()
	var online []consensus.Node
	for _, n := range m.workingNodes() {
		if n.Meta.ClusterID != "" { // otherwise it has not chosen its directory id yet
			online = append(online, consensus.Node{
				Name: n.Name, Directory: n.Meta.Directory, Address: n.Meta.Peer, Zone: n.Meta.Zone,
				Draining: state.Members[n.Name].Draining, Ineligible: len(m.replicas.differences(n.Name, n.Meta.Directory)) > 0,
			})
		}
	}
	gone := make(map[string]bool)
	for _, s := range current {
		_, member := state.Members[s.Name]
		gone[s.Name] = !member && !slices.ContainsFunc(online, func(n consensus.Node) bool { return n.Name == s.Name })
	}
	return consensus.ChooseServers(current, online, gone, m.config.Name)
}

// unseenAddresses returns the last known gossip addresses of the members that gossip does not know, or has forgotten.
func (m *Member) unseenAddresses() (addresses []string) {
	known := m.gossip.Members()
	for _, n := range m.Members() {
		if n.Address != "" && !slices.ContainsFunc(known, func(k gossip.Member) bool { return k.Name == n.Name }) {
			addresses = append(addresses, n.Address)
		}
	}
	return addresses
}
