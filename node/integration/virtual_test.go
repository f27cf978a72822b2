package integration_test

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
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
	"hedgehog/strategy/script"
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
// within the process. Time stands still while the test waits for a socket or a process. So it must use no socket, and
// only processes that end by themselves, such as that of a backtest.
func inVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	parallelIfThreads(t)
	aloneInVirtualTime(t, test)
}

// withScriptsInVirtualTime is inVirtualTime for a test in which scripts trade. They run in the test's process.
func withScriptsInVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	script.InProcess = true
	defer func() { script.InProcess = false }()
	aloneInVirtualTime(t, test)
}

// aloneInVirtualTime is inVirtualTime for a test that changes or measures the whole process. Parallel tests wait until it has ended.
func aloneInVirtualTime(t *testing.T, test func(*testing.T)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		networks.Store(t, new(virtualNetwork))
		t.Cleanup(func() {
			networks.Delete(t)
			time.Sleep(time.Minute) // memberlist does not wait for its probes
		})
		test(t)
	})
}

// skipTo2025 advances virtual time, which begins in 2000, for a test with later dates. Call it before anything runs.
func skipTo2025() {
	time.Sleep(time.Until(time.Date(2025, time.January, 1, 12, 0, 0, 0, time.UTC)))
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

// serveHTTP serves a handler on the test's network until the test ends, and returns its URL.
func serveHTTP(t testing.TB, handler http.Handler) string {
	t.Helper()
	l, err := networkOf(t).Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: handler}
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(l) })
	t.Cleanup(func() {
		_ = server.Close()
		serving.Wait()
	})
	return "http://" + l.Addr().String()
}

// proxyTo returns a handler that passes requests on to a URL on the test's network.
func proxyTo(t testing.TB, target string) http.Handler {
	t.Helper()
	address, err := url.Parse(target)
	if err != nil {
		t.Fatal(err)
	}
	proxy := httputil.NewSingleHostReverseProxy(address)
	proxy.Transport = httpClient(t).Transport
	return proxy
}

// handshake makes a TLS handshake with an address on the test's network, and returns its result.
func handshake(t testing.TB, address string, config *tls.Config) tls.ConnectionState {
	t.Helper()
	plain, err := networkOf(t).Dial(t.Context(), "tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	conn := tls.Client(plain, config)
	defer func() { _ = conn.Close() }()
	if err := conn.HandshakeContext(t.Context()); err != nil {
		t.Fatalf("handshake with %s: %v", address, err)
	}
	return conn.ConnectionState()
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
