package member

import (
	"context"
	"net"
	"sync"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/cluster/invite"
	"hedgehog/node/api"
)

// portTimeout limits the time that Ports waits for a connection.
const portTimeout = 3 * time.Second

// Ports tries the ports of the other nodes, those that have failed among them: TCP and UDP for gossip,
// and the TLS port for all other traffic.
func (m *Member) Ports(ctx context.Context) []api.PortCheck {
	ctx, cancel := context.WithTimeout(ctx, portTimeout)
	defer cancel()
	var checks []api.PortCheck
	var tries []func() (time.Duration, error)
	for _, other := range m.Members() {
		if other.Name == m.config.Name || other.State == gossip.Left || other.Address == "" || other.Meta.Peer == "" {
			continue
		}
		add := func(protocol, address string, try func() (time.Duration, error)) {
			_, port, _ := net.SplitHostPort(address)
			checks = append(checks, api.PortCheck{From: m.config.Name, To: other.Name, Port: protocol + " " + port, Address: address, Profile: m.config.Timings.Profile})
			tries = append(tries, try)
		}
		add("TCP", other.Address, func() (time.Duration, error) { return invite.RoundTrip(ctx, other.Address) })
		add("UDP", other.Address, func() (time.Duration, error) { return 0, m.gossip.Ping(other.Name, other.Address) })
		add("TCP", other.Meta.Peer, func() (time.Duration, error) { return 0, invite.CheckTCP(ctx, other.Meta.Peer) })
	}
	var trying sync.WaitGroup
	for i, try := range tries {
		trying.Go(func() {
			roundTrip, err := try()
			checks[i].Open, checks[i].RoundTripUS = err == nil, roundTrip.Microseconds()
		})
	}
	trying.Wait()
	return checks
}
