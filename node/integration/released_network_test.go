package integration_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"time"

	"hedgehog/cluster/gossip"
	"hedgehog/cluster/lease"
	"hedgehog/cluster/peer"
	"hedgehog/node/history/copies"
	"hedgehog/node/member"
	"hedgehog/node/trading/check"
)

// pipeListener accepts connections from this process. Unlike a socket, it lets virtual time pass while
// a reader waits for data.
type pipeListener struct {
	port    int
	latency func(sent []byte) time.Duration // nil: 0
	backlog chan net.Conn
	closed  chan struct{}
	once    sync.Once
}

func newPipeListener(port int) *pipeListener {
	return &pipeListener{port: port, backlog: make(chan net.Conn), closed: make(chan struct{})}
}

func (l *pipeListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: l.port} }

func (l *pipeListener) Accept() (net.Conn, error) {
	select {
	case c := <-l.backlog:
		return c, nil
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *pipeListener) Close() error {
	l.once.Do(func() { close(l.closed) })
	return nil
}

var errRefused = errors.New("connection refused")

func (l *pipeListener) dial(ctx context.Context, _, _ string) (net.Conn, error) {
	here, there := net.Pipe()
	select {
	case l.backlog <- localConn{there, l.latency}:
		return localConn{here, l.latency}, nil
	case <-l.closed:
		return nil, errRefused
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// localConn is a connection from this machine.
type localConn struct {
	net.Conn
	latency func(sent []byte) time.Duration
}

func (localConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 40000} }

func (c localConn) Write(p []byte) (int, error) {
	if c.latency != nil {
		time.Sleep(c.latency(p))
	}
	return c.Conn.Write(p)
}

// marketLatency makes the order certain in which things arrive that are sent at the same moment: changes of orders
// and queries at the exchange, then its answers, updates of orders and trades at the node.
func marketLatency(sent []byte) time.Duration {
	for i, start := range []string{"POST ", "DELETE ", "GET ", "HTTP/"} {
		if bytes.HasPrefix(sent, []byte(start)) {
			return time.Duration(i) * time.Millisecond
		}
	}
	if bytes.Contains(sent, []byte("executionReport")) {
		return 5 * time.Millisecond
	}
	return 6 * time.Millisecond
}

// closedPort implements member.Port without other nodes.
type closedPort struct{}

func (closedPort) Addr() net.Addr                                { return newPipeListener(7001).Addr() }
func (closedPort) Listener(string) net.Listener                  { return newPipeListener(7001) }
func (closedPort) SetIdentities(members, guests []peer.Identity) {}
func (closedPort) Run(ctx context.Context) error                 { return untilDone(ctx) }
func (closedPort) Dial(context.Context, string, string, string) (net.Conn, error) {
	return nil, errRefused
}

func untilDone(ctx context.Context) error {
	<-ctx.Done()
	return context.Cause(ctx)
}

// fixedGossip implements member.Gossip with the members that the test adds.
type fixedGossip struct {
	changed chan struct{}
	mu      sync.Mutex
	members []gossip.Member // guarded by mu
}

func (g *fixedGossip) add(name, address string, m gossip.Meta) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members = append(g.members, gossip.Member{Name: name, Address: address, Meta: m, State: gossip.Alive, Since: time.Now()})
	select {
	case g.changed <- struct{}{}:
	default:
	}
}

// join adds n2, which has the same release as n1. Its addresses are invalid. Do not call GET /cluster/ports after
// that: it opens real connections to the addresses of other nodes.
func (g *fixedGossip) join() {
	const nowhere = "127.0.0.1:none"
	m := g.Members()[0].Meta
	m.Peer, m.HTTP, m.Started = nowhere, nowhere, 2
	g.add("n2", nowhere, m)
}

func (g *fixedGossip) Members() []gossip.Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.members)
}

func (g *fixedGossip) Address() string                      { return "127.0.0.1:7000" }
func (g *fixedGossip) Changed() <-chan struct{}             { return g.changed }
func (g *fixedGossip) Join(context.Context, []string) error { return nil }
func (g *fixedGossip) Ping(string, string) error            { return errRefused }
func (g *fixedGossip) Run(ctx context.Context) error        { return untilDone(ctx) }
func (g *fixedGossip) SetKeys([][]byte) error               { return nil }
func (g *fixedGossip) SetMeta(gossip.Meta) error            { return nil }

// peerCalls implements member.Calls. It passes the calls of n2 to the node, and refuses those to n2.
type peerCalls struct {
	ready   chan struct{} // closed when handler is set
	handler http.Handler
	mu      sync.Mutex
	asked   []string // calls to n2; guarded by mu
}

func (c *peerCalls) Serve(ctx context.Context, h http.Handler) error {
	c.handler = h
	close(c.ready)
	return untilDone(ctx)
}

func (c *peerCalls) RoundTrip(r *http.Request) (*http.Response, error) {
	periodic := []string{check.Path, member.ChecksumPath, member.ElectionsPath, member.HaltPath, member.ReportPath, copies.HoldingsPath}
	if slices.Contains(periodic, r.URL.Path) { // asked all the time, also without a request
		return nil, errRefused
	}
	body, err := io.ReadAll(r.Body)
	if err != nil {
		return nil, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	question := r.Method + " " + r.URL.RequestURI()
	if len(body) > 0 {
		question += " " + layOut(parseContent(withoutRun(string(body))), "")
	}
	c.asked = append(c.asked, question)
	return nil, errRefused
}

// renew renews the lease of n2 until ctx ends, so that it can own symbols.
func (c *peerCalls) renew(ctx context.Context) {
	for ; ctx.Err() == nil; time.Sleep(lease.LAN().Renew) {
		r := httptest.NewRequestWithContext(member.WithCaller(ctx, "n2"), http.MethodPost, "/renew", strings.NewReader(`{"node":"n2","run":2,"ready":["XRPUSDT"]}`))
		c.handler.ServeHTTP(httptest.NewRecorder(), r)
	}
}

// takeAsked returns the calls to n2 since the last time, sorted and without repetitions.
func (c *peerCalls) takeAsked() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	asked := c.asked
	c.asked = nil
	slices.Sort(asked)
	return slices.Compact(asked)
}
