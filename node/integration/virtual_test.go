package integration_test

import (
	"context"
	"log/slog"
	"net"
	"net/http"
	"runtime"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/cluster/networktest"
	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// virtualNetwork is the network of a test that runs in virtual time.
type virtualNetwork struct {
	networktest.Network
	packets sync.Map // the channel of each gossip address
}

// networks has the *virtualNetwork of each such test.
var networks sync.Map

// inVirtualTime runs a test in which time passes only while all its goroutines wait. So no lease expires and no
// node counts as failed because the machine is busy. The nodes have their own gossip, Raft and TLS, on a network
// within the process. The test must not use sockets or processes: time stands still while it waits for them.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	parallelIfThreads(t)
	synctest.Test(t, func(t *testing.T) {
		networks.Store(t, new(virtualNetwork))
		t.Cleanup(func() {
			networks.Delete(t)
			time.Sleep(time.Minute) // memberlist does not wait for its probes
		})
		test(t)
	})
}

// parallelIfThreads is t.Parallel for tests in virtual time, which never wait. On a single thread, as in make race, they
// would stall the real-time tests beside them for seconds.
func parallelIfThreads(t *testing.T) {
	if runtime.GOMAXPROCS(0) > 1 {
		t.Parallel()
	}
}

// network opens the ports and connections of a test.
type network interface {
	Listen(ctx context.Context, address string) (net.Listener, error)
	Dial(ctx context.Context, network, address string) (net.Conn, error)
}

func networkOf(t testing.TB) network {
	if n, virtual := networks.Load(t); virtual {
		return n.(network)
	}
	return systemNetwork{}
}

type systemNetwork struct{}

func (systemNetwork) Listen(ctx context.Context, address string) (net.Listener, error) {
	return new(net.ListenConfig).Listen(ctx, "tcp", address)
}

func (systemNetwork) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, network, address)
}

// httpClient returns a client on the test's network.
func httpClient(t testing.TB) *http.Client {
	return &http.Client{Transport: &http.Transport{DialContext: networkOf(t).Dial, DisableKeepAlives: true}}
}

// clientAt returns a client of the API at the address.
func clientAt(t testing.TB, address string) *api.Client {
	t.Helper()
	c, err := api.NewClient(address)
	if err != nil {
		t.Fatal(err)
	}
	c.SetDial(networkOf(t).Dial)
	return c
}

// environment returns the environment of a node on the test's network.
func environment(t testing.TB) node.Environment {
	env := node.DefaultEnvironment()
	n, virtual := networkOf(t).(*virtualNetwork)
	if !virtual {
		return env
	}
	env.ListenAPI = n.Listen
	env.Exchange = func(c *exchange.Config) { c.Dial = n.Dial }
	env.OpenPort = func(ctx context.Context, c member.Config, now time.Time, log *slog.Logger) (member.Port, error) {
		id, err := peer.NewIdentity(c.Secret, c.Name, now)
		if err != nil {
			return nil, err
		}
		l, err := n.Listen(ctx, c.Peer)
		if err != nil {
			return nil, err
		}
		return peer.NewPort(l, n.Dial, id, log), nil
	}
	env.OpenGossip = func(c gossip.Config, log *slog.Logger) (member.Gossip, error) {
		l, err := n.Listen(context.Background(), c.Bind)
		if err != nil {
			return nil, err
		}
		c.Bind, c.Transport = l.Addr().String(), newGossipTransport(n, l)
		return gossip.New(c, log)
	}
	return env
}
