package integration_test

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"sync"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/gossip"
	"hedgehog/cluster/peer"
	"hedgehog/data/collector"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/member"
	"hedgehog/storage/storagetest"
)

// faultKind is something that can be wrong with a server. Closed ports drop packets, as a firewall does.
type faultKind string

const (
	peerPortClosed    faultKind = "closed peer port"
	peerCallsBlocked  faultKind = "no connections to peer ports"
	gossipPortClosed  faultKind = "closed gossip port"
	gossipSendBlocked faultKind = "no packets to gossip ports"
	gossipBlocked     faultKind = "no gossip"
	linkCut           faultKind = "cut link"
	isolated          faultKind = "no other nodes"
	exchangeLost      faultKind = "no exchange"
	diskHangs         faultKind = "hung disk"
	diskIsSlow        faultKind = "slow disk"
	diskIsFull        faultKind = "full disk"
	powerLost         faultKind = "no power"
)

var faultKinds = []faultKind{
	peerPortClosed, peerCallsBlocked, gossipPortClosed, gossipSendBlocked, gossipBlocked, linkCut, isolated, exchangeLost,
	diskHangs, diskIsSlow, diskIsFull, powerLost,
}

// fault is a fault of a server. other is the far end of a cut link.
type fault struct {
	kind        faultKind
	node, other string
}

func (f fault) String() string {
	if f.kind == linkCut {
		return fmt.Sprintf("%s %s-%s", f.kind, f.node, f.other)
	}
	return fmt.Sprintf("%s at %s", f.kind, f.node)
}

// blocks reports whether the fault drops what one node sends to a port of another, and the answers.
func (f fault) blocks(from, to string, gossip bool) bool {
	either := f.node == from || f.node == to
	return map[faultKind]bool{
		peerPortClosed:    !gossip && f.node == to,
		peerCallsBlocked:  !gossip && f.node == from,
		gossipPortClosed:  gossip && f.node == to,
		gossipSendBlocked: gossip && f.node == from,
		gossipBlocked:     gossip && either,
		linkCut:           either && (f.other == from || f.other == to),
		isolated:          either,
		powerLost:         either,
	}[f.kind]
}

// site is a cluster in virtual time whose servers can have faults. It has the real gossip, Raft and TLS.
type site struct {
	*testCluster
	names  []string
	routes map[string]*exchangeRoute

	mu     sync.Mutex
	faults []fault
	healed chan struct{} // closed when the faults end
	random *rand.Rand
}

// startSite starts the nodes n1, n2 and so on with a profile, on an exchange with threeSymbols.
func startSite(t *testing.T, nodes int, profile string, changes ...func(*site, *node.Config)) *site {
	config := sim.DefaultConfig(exchangetest.RealMarket(t, threeSymbols...))
	config.Journal = filepath.Join(t.TempDir(), "journal")
	s := &site{routes: make(map[string]*exchangeRoute), healed: make(chan struct{}), random: rand.New(rand.NewPCG(1, 2))}
	s.testCluster = startClusterWith(t, serveExchange(t, config), func(c *node.Config) {
		c.Profile, c.Bind = profile, bindOf(c.Name)
		for _, change := range changes {
			change(s, c)
		}
	})
	for i := range nodes {
		name := fmt.Sprint("n", i+1)
		s.names, s.dirs[name], s.routes[name] = append(s.names, name), storagetest.Dir(t), newExchangeRoute(networkOf(t))
		s.env = s.environmentOf(name)
		s.start(name)
	}
	t.Cleanup(func() { s.heal(); s.stopAll() })
	s.waitForVoters(s.names...)
	return s
}

func (s *site) environmentOf(name string) node.Environment {
	env, network := environment(s.t), networkOf(s.t).(*virtualNetwork)
	env.Exchange = s.routes[name].use(name)
	env.Store = func(store collector.Store) collector.Store { return slowStore{store, func() { s.write(name) }} }
	env.DiskSpace = func(string) (free, total int64, err error) {
		if s.has(name, diskIsFull) {
			return 1 << 20, 20 << 30, nil
		}
		return 10 << 30, 20 << 30, nil
	}
	open := env.OpenConsensus
	env.OpenConsensus = func(c consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
		c.BeforeWrite = func() { s.write(name) }
		return open(c, m, l, d, log)
	}
	env.OpenPort = func(ctx context.Context, c member.Config, now time.Time, log *slog.Logger) (member.Port, error) {
		id, err := peer.NewIdentity(c.Secret, c.Name, now)
		if err != nil {
			return nil, err
		}
		l, err := network.Listen(ctx, c.Peer)
		if err != nil {
			return nil, err
		}
		return peer.NewPort(l, func(ctx context.Context, _, address string) (net.Conn, error) { return s.dial(ctx, name, address) }, id, log), nil
	}
	env.OpenGossip = func(c gossip.Config, log *slog.Logger) (member.Gossip, error) {
		l, err := network.Listen(context.Background(), c.Bind)
		if err != nil {
			return nil, err
		}
		c.Transport = filteredGossip{newGossipTransport(network, l), s, name}
		return gossip.New(c, log)
	}
	return env
}

// inject adds faults.
func (s *site) inject(faults ...fault) {
	s.mu.Lock()
	s.faults = append(s.faults, faults...)
	s.mu.Unlock()
	for _, f := range faults {
		s.t.Logf("fault at %s: %v", time.Now().UTC().Format(time.TimeOnly), f)
		if f.kind == exchangeLost || f.kind == powerLost {
			s.routes[f.node].set(routeSilent)
		}
	}
}

// heal ends all faults.
func (s *site) heal() {
	s.mu.Lock()
	defer s.mu.Unlock()
	close(s.healed)
	s.faults, s.healed = nil, make(chan struct{})
	for _, route := range s.routes {
		route.set(routeOpen)
	}
}

// has reports whether a node has a fault of one of the kinds.
func (s *site) has(name string, kinds ...faultKind) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.faults, func(f fault) bool { return f.node == name && slices.Contains(kinds, f.kind) })
}

func (s *site) blocks(from, to string, gossip bool) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.faults, func(f fault) bool { return f.blocks(from, to, gossip) })
}

// drops reports whether what a node sends to an address is lost. It is the inverse of bindOf.
func (s *site) drops(from, address string) bool {
	port := int(netip.MustParseAddrPort(address).Port()) - 500
	return s.blocks(from, fmt.Sprint("n", port/2), port%2 == 0)
}

// write takes as long as a write to the node's disk.
func (s *site) write(name string) {
	s.mu.Lock()
	healed, slow := s.healed, 300*time.Millisecond+time.Duration(s.random.Int64N(int64(time.Second)))
	s.mu.Unlock()
	if s.has(name, diskHangs) {
		<-healed
	} else if s.has(name, diskIsSlow) {
		select {
		case <-time.After(slow):
		case <-healed:
		}
	}
}

func (s *site) dial(ctx context.Context, from, address string) (net.Conn, error) {
	for s.drops(from, address) {
		select {
		case <-time.After(time.Second): // TCP tries again
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
	conn, err := networkOf(s.t).Dial(ctx, "tcp", address)
	if err != nil {
		return nil, err
	}
	return &filteredConn{Conn: conn, drops: func() bool { return s.drops(from, address) }}, nil
}

// filteredConn loses its data while drops returns true. Afterwards, TLS notices the gap and closes it.
type filteredConn struct {
	net.Conn
	drops func() bool
}

func (c *filteredConn) Read(p []byte) (int, error) {
	for {
		if n, err := c.Conn.Read(p); err != nil || !c.drops() {
			return n, err
		}
	}
}

func (c *filteredConn) Write(p []byte) (int, error) {
	if c.drops() {
		return len(p), nil
	}
	return c.Conn.Write(p)
}

type filteredGossip struct {
	*gossipTransport
	site *site
	name string
}

func (g filteredGossip) DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return g.site.dial(ctx, g.name, address)
}

func (g filteredGossip) WriteTo(packet []byte, address string) (time.Time, error) {
	if g.site.drops(g.name, address) {
		return time.Now(), nil
	}
	return g.gossipTransport.WriteTo(packet, address)
}

type slowStore struct {
	collector.Store
	wait func()
}

func (s slowStore) Write(ctx context.Context, b collector.Batch) error {
	s.wait()
	return s.Store.Write(ctx, b)
}
