package consensus_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/networktest"
)

// network connects nodes within the process, so that tests can use virtual time. It can
// break or freeze the connections.
type network struct {
	networktest.Network
	requests atomic.Int64 // number of writes by the dialing ends
	perByte  atomic.Int64 // nanoseconds that these writes take for each byte

	mu     sync.Mutex
	cut    map[[2]string]bool
	conns  map[*link]bool
	at     map[string]string        // node to address
	reads  map[string]chan struct{} // by node: blocks reads on the connections that it has made
	writes map[string]chan struct{} // by node: blocks writes on these connections

	directories map[string]string // by node
	created     int               // number of nodes
	gossip      bool              // whether nodes dial the current address instead of the configured one
}

// link is a connection from one node to another.
type link struct {
	net.Conn
	network  *network
	from, to string
}

func newNetwork() *network {
	return &network{
		cut:    make(map[[2]string]bool),
		conns:  make(map[*link]bool),
		at:     make(map[string]string),
		reads:  make(map[string]chan struct{}),
		writes: make(map[string]chan struct{}),

		directories: make(map[string]string),
	}
}

func (n *network) dial(from string) consensus.Dial {
	return func(ctx context.Context, server consensus.Server) (net.Conn, error) {
		address, to := server.Address, server.Name
		n.mu.Lock()
		directory := n.directories[to]
		broken, at, frozen := n.cut[pair(from, to)], n.at[to], n.reads[to] != nil
		if n.gossip {
			address = at
		}
		n.mu.Unlock()
		if broken || frozen {
			return nil, errors.New("the link is cut")
		}
		if at != address || directory != server.Directory {
			return nil, fmt.Errorf("%s is not %s", address, to)
		}
		conn, err := n.Dial(ctx, "tcp", address)
		if err != nil {
			return nil, err
		}
		l := &link{Conn: conn, network: n, from: from, to: to}
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.cut[pair(from, to)] {
			_ = conn.Close()
			return nil, errors.New("the link is cut")
		}
		n.conns[l] = true
		return l, nil
	}
}

func (l *link) Close() error {
	l.network.mu.Lock()
	delete(l.network.conns, l)
	l.network.mu.Unlock()
	return l.Conn.Close()
}

// Read reads from the connection, and then blocks while reads are frozen.
func (l *link) Read(p []byte) (int, error) {
	n, err := l.Conn.Read(p)
	l.network.wait(l.network.reads, l.from)
	return n, err
}

func (l *link) Write(p []byte) (int, error) {
	l.network.wait(l.network.writes, l.from)
	l.network.requests.Add(1)
	time.Sleep(time.Duration(l.network.perByte.Load() * int64(len(p))))
	return l.Conn.Write(p)
}

func (n *network) wait(gates map[string]chan struct{}, node string) {
	n.mu.Lock()
	gate := gates[node]
	n.mu.Unlock()
	if gate != nil {
		<-gate
	}
}

// freezeReads blocks reads on the connections that the node has made, and closes the
// others, until thaw is called or the test ends.
func (n *network) freezeReads(tb testing.TB, node string) (thaw func()) {
	return n.freeze(tb, n.reads, node)
}

// freezeWrites does the same for writes.
func (n *network) freezeWrites(tb testing.TB, node string) (thaw func()) {
	return n.freeze(tb, n.writes, node)
}

func (n *network) freeze(tb testing.TB, gates map[string]chan struct{}, node string) func() {
	gate := make(chan struct{})
	n.mu.Lock()
	gates[node] = gate
	for l := range n.conns {
		if l.to == node {
			_ = l.Conn.Close()
		}
	}
	n.mu.Unlock()
	thaw := sync.OnceFunc(func() { close(gate) })
	tb.Cleanup(thaw)
	return thaw
}

func pair(a, b string) [2]string { return [2]string{min(a, b), max(a, b)} }

// split breaks all links between the two groups of nodes.
func (n *network) split(one, other []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, a := range one {
		for _, b := range other {
			n.cut[pair(a, b)] = true
		}
	}
	for l := range n.conns {
		if n.cut[pair(l.from, l.to)] {
			_ = l.Conn.Close()
		}
	}
}

func (n *network) heal() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.cut)
}
