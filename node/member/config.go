package member

import (
	"fmt"
	"net"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/lease"
	"hedgehog/cluster/peer"
)

// Config configures a Member. The node has validated it.
type Config struct {
	Name    string // of the node
	Version string // of the program
	Zone    string // failure zone of the node; may be empty
	DataDir string

	Bind      string // HOST:PORT for gossip
	Peer      string // HOST:PORT of the TLS port, for all other traffic between nodes
	Advertise string // HOST:PORT at which other nodes reach Bind; empty: Bind itself

	Join    []string // gossip addresses of members; empty: start a cluster, or continue in the node's own
	Secret  peer.Secret
	Timings Timings
	// BootstrapExpect is the number of nodes without a cluster, this one included, that have to meet before they found
	// one. 0: a node founds a cluster only if Join is empty.
	BootstrapExpect int
	// LoopbackOnly says that the node only accepts nodes on this machine.
	LoopbackOnly bool
	// Settings are those that all nodes have in common, by the names of their flags. Machines that
	// join with a token get them.
	Settings map[string]string

	// API is the address at which the node's HTTP API listens.
	API net.Addr
}

// Timings are the timings of the protocols between nodes. All nodes of a cluster have to
// use the same.
type Timings struct {
	Profile   string // name in Profiles
	Gossip    gossip.Timing
	Consensus consensus.Timing
	Lease     lease.Timing
}

// Profiles are the timings by name: for nodes on one machine, in one data center, or far
// from each other.
func Profiles() map[string]Timings {
	return map[string]Timings{
		"local": {"local", gossip.LocalTiming(), consensus.LocalTiming(), lease.Local()},
		"lan":   {"lan", gossip.LANTiming(), consensus.LANTiming(), lease.LAN()},
		"wan":   {"wan", gossip.WANTiming(), consensus.WANTiming(), lease.WAN()},
	}
}

// advertised returns where other nodes reach a port that is bound to address: its port at
// the host of Advertise.
func (c Config) advertised(address net.Addr) string {
	host, _, err := net.SplitHostPort(c.Advertise)
	if err != nil {
		return address.String()
	}
	_, port, err := net.SplitHostPort(address.String())
	if err != nil {
		return address.String()
	}
	return net.JoinHostPort(host, port)
}

// advertisedAPI returns where other nodes reach the API, given the advertised address of
// the TLS port: its host replaces an unspecified one such as 0.0.0.0.
func (c Config) advertisedAPI(port string) string {
	listening, ok := c.API.(*net.TCPAddr)
	if !ok || !listening.IP.IsUnspecified() {
		return c.API.String()
	}
	host, _, err := net.SplitHostPort(port)
	if err != nil {
		return c.API.String()
	}
	return net.JoinHostPort(host, fmt.Sprint(listening.Port))
}
