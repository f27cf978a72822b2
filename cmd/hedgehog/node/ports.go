package node

import (
	"context"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command/local"
	"hedgehog/node"
	"hedgehog/node/member"
)

const (
	defaultHTTPPort   = 8080
	defaultGossipPort = 7946
	// portsTried is how many ports a node tries, from the default upwards.
	portsTried = 500
)

// portOf returns the port of an address, 0 if it has none.
func portOf(address string) uint16 {
	_, text, _ := net.SplitHostPort(address)
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return 0
	}
	return uint16(port)
}

// useKeptPorts sets the addresses that no setting names to those of the node's last run.
func useKeptPorts(c *cli.Context, config *node.Config) {
	kept := local.PortsOf(config.DataDir, config.Name)
	if kept.HTTP != 0 && !c.IsSet("http") {
		config.HTTP = local.Loopback(kept.HTTP)
	}
	if kept.Gossip != 0 && !c.IsSet("bind") {
		config.Bind = local.Loopback(kept.Gossip)
	}
}

// reservation keeps other nodes that start at the same moment from choosing the same ports. A node uses its HTTP port
// and its TLS port only for TCP, so the UDP ports with these numbers serve as locks until it has opened them.
type reservation struct {
	ports local.Ports
	locks []io.Closer
}

// choosePorts sets the addresses in config that no setting names, and reserves them. The node gets the port of its last
// run if that is free, and otherwise the first free one from the default upwards. Only a joining node changes its HTTP port.
// early is the result of startsEarly. The caller releases the reservation, also after an error.
func (r *reservation) choosePorts(c *cli.Context, config *node.Config, early bool) error {
	r.ports = local.PortsOf(config.DataDir, config.Name)
	joining := c.IsSet("join") || config.LoopbackOnly && len(config.Join) > 0
	taken := append(joinedPorts(c), portOf(config.SignalHTTP), portOf(config.Peer))
	if joining {
		taken = append(taken, neighborPorts(config.Name)...)
	}
	if cluster, _ := member.ClusterOf(config.DataDir); early && cluster == "" {
		taken = append(taken, defaultHTTPPort)
	}
	if !c.IsSet("http") {
		reserve := func(port uint16) bool { return r.reserve(c.Context, port) }
		if !joining {
			r.ports.HTTP = portOf(config.HTTP)
			reserve(r.ports.HTTP) // if it is in use, the node says so
		} else if r.ports.HTTP = firstPort(r.ports.HTTP, defaultHTTPPort, 1, taken, reserve); r.ports.HTTP == 0 {
			return fmt.Errorf("%d ports from %s upwards are in use: choose one with --http", portsTried, local.Loopback(defaultHTTPPort))
		}
		config.HTTP = local.Loopback(r.ports.HTTP)
	}
	if !c.IsSet("bind") {
		http := portOf(config.HTTP)
		r.ports.Gossip = firstPort(r.ports.Gossip, defaultGossipPort, 2, taken, func(port uint16) bool {
			return port != http && port+1 != http && r.reserve(c.Context, port+1, port)
		})
		if r.ports.Gossip == 0 {
			return fmt.Errorf("%d ports from %s upwards are in use: choose one with --bind", portsTried, local.Loopback(defaultGossipPort))
		}
		config.Bind = local.Loopback(r.ports.Gossip)
	}
	return nil
}

// firstPort returns the first port that reserve accepts, 0 if there is none. It tries kept, and then those from usual
// upwards that are not taken.
func firstPort(kept, usual, step uint16, taken []uint16, reserve func(port uint16) bool) uint16 {
	if kept != 0 && reserve(kept) {
		return kept
	}
	for port := usual; port < usual+portsTried; port += step {
		if !slices.Contains(taken, port) && reserve(port) {
			return port
		}
	}
	return 0
}

// neighborPorts returns the ports that other nodes with a default data directory will use again, also if they are down.
func neighborPorts(name string) (ports []uint16) {
	dirs, _ := filepath.Glob(node.DefaultConfig().DataDir + "*") // the pattern is valid
	for _, dir := range dirs {
		if p := local.ReadPorts(dir); p.Node != name {
			ports = append(ports, p.HTTP, p.Gossip)
		}
	}
	return ports
}

// reserve reserves a TCP port, together with ports for both TCP and UDP. It reports whether all of them are free.
func (r *reservation) reserve(ctx context.Context, port uint16, both ...uint16) bool {
	lock, err := new(net.ListenConfig).ListenPacket(ctx, "udp", local.Loopback(port))
	if err != nil {
		return false
	}
	if !isFreeTCP(ctx, port) || slices.ContainsFunc(both, func(p uint16) bool { return !isFreeTCP(ctx, p) || !isFreeUDP(ctx, p) }) {
		_ = lock.Close()
		return false
	}
	r.locks = append(r.locks, lock)
	return true
}

func (r *reservation) release() {
	for _, lock := range r.locks {
		_ = lock.Close()
	}
	r.locks = nil
}

func isFreeTCP(ctx context.Context, port uint16) bool {
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", local.Loopback(port))
	return err == nil && l.Close() == nil
}

func isFreeUDP(ctx context.Context, port uint16) bool {
	l, err := new(net.ListenConfig).ListenPacket(ctx, "udp", local.Loopback(port))
	return err == nil && l.Close() == nil
}
