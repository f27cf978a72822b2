package gossip_test

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hedgehog/cluster/gossip"
)

// waitLimit is how long a test waits for an event.
const waitLimit = 20 * time.Second

// test is a test, or the name of the one that has started this process.
type test interface{ Name() string }

// keyOf returns the key of a test and its subtests. With one key for all, a node that tries the port of a failed
// member could join the nodes of another test, which have got that port since.
func keyOf(t test) []byte {
	name, _, _ := strings.Cut(t.Name(), "/")
	key := sha256.Sum256([]byte(name))
	return key[:]
}

// newConfig returns the configuration of a node on loopback that reconnects faster than
// usual.
func newConfig(t test, name string) gossip.Config {
	timing := gossip.LocalTiming()
	timing.PushPull, timing.Reconnect = 500*time.Millisecond, 100*time.Millisecond
	timing.Leave = waitLimit // or a node that leaves on a busy machine could be taken for failed
	return gossip.Config{
		Name: name, Bind: "127.0.0.1:0", Key: keyOf(t), Timing: timing,
		Meta: gossip.Meta{Peer: "127.0.0.1:7001", Version: "v1.2.3", Zone: "zone-a", HTTP: "127.0.0.1:8081", Started: 1},
	}
}

// open starts a node whose Run is not called, so that the test can kill it.
func open(tb testing.TB, c gossip.Config) *gossip.Gossip {
	tb.Helper()
	g, err := gossip.New(c, slog.New(slog.DiscardHandler))
	if err != nil {
		tb.Fatal(err)
	}
	return g
}

// The ports of nodes that start again are below those that the system selects for others, so
// that they are still free then. Each is used once. The first is random, for tests that run at
// the same time.
const lowestPort, lowPorts = 30_000, 2_700

var nextPort atomic.Uint32

func init() { nextPort.Store(rand.Uint32N(lowPorts)) }

// openToRestart starts a node as open does, at an address at which it can start again.
func openToRestart(tb testing.TB, c gossip.Config) *gossip.Gossip {
	tb.Helper()
	var err error
	for range 100 {
		c.Bind = fmt.Sprintf("127.0.0.1:%d", lowestPort+nextPort.Add(1)%lowPorts)
		var g *gossip.Gossip
		if g, err = gossip.New(c, slog.New(slog.DiscardHandler)); err == nil {
			return g
		}
	}
	tb.Fatal(err)
	return nil
}

type node struct {
	*gossip.Gossip
	// ended waits until Run returns, and returns its result.
	ended func() error
	// stop cancels Run and returns its result.
	stop func() error
}

func start(tb testing.TB, c gossip.Config) node {
	tb.Helper()
	g := open(tb, c)
	ctx, cancel := context.WithCancel(context.Background())
	result := make(chan error, 1)
	go func() { result <- g.Run(ctx) }()
	ended := sync.OnceValue(func() error { return <-result })
	stop := func() error {
		cancel()
		return ended()
	}
	tb.Cleanup(func() { _ = stop() })
	return node{Gossip: g, ended: ended, stop: stop}
}

func join(tb testing.TB, g *gossip.Gossip, addresses ...string) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), waitLimit)
	defer cancel()
	if err := g.Join(ctx, addresses); err != nil {
		tb.Fatal(err)
	}
}

// await waits until the node's list of members satisfies wanted, and returns it.
func await(tb testing.TB, g *gossip.Gossip, wanted func([]gossip.Member) bool) []gossip.Member {
	tb.Helper()
	ticker := time.NewTicker(10 * time.Millisecond) // members are removed without a signal
	defer ticker.Stop()
	for end := time.After(waitLimit); ; {
		members := g.Members()
		if wanted(members) {
			return members
		}
		select {
		case <-g.Changed():
		case <-ticker.C:
		case <-end:
			tb.Fatalf("the members stay %v", summary(members...))
		}
	}
}

func summary(members ...gossip.Member) string {
	var states []string
	for _, m := range members {
		states = append(states, fmt.Sprintf("%s=%s", m.Name, m.State))
	}
	return strings.Join(states, " ")
}

// sees waits until the node's list of members has the given summary, and returns it.
func sees(tb testing.TB, g *gossip.Gossip, want string) []gossip.Member {
	tb.Helper()
	return await(tb, g, func(members []gossip.Member) bool { return summary(members...) == want })
}

func TestNodesFindEachOtherThroughOneAddress(t *testing.T) {
	t.Parallel()
	n1, n3 := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n3"))
	c := newConfig(t, "n2")
	c.Meta = gossip.Meta{Peer: "peer.example:7002", Version: "v2", Zone: "zone-b", ClusterID: "c", Started: 7}
	n2 := start(t, c)
	join(t, n2.Gossip, n1.Address())
	join(t, n3.Gossip, n2.Address())
	for _, g := range []node{n1, n2, n3} {
		members := sees(t, g.Gossip, "n1=alive n2=alive n3=alive")
		if m := members[1]; m.Meta != c.Meta || m.Address != n2.Address() || m.Since.IsZero() {
			t.Errorf("n2 is seen as %+v", m)
		}
	}
}

func TestNodesThatLeftAreNotListedAsFailed(t *testing.T) {
	t.Parallel()
	n1, n2, n3 := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n2")), open(t, newConfig(t, "n3"))
	join(t, n2.Gossip, n1.Address())
	join(t, n3, n1.Address())
	sees(t, n1.Gossip, "n1=alive n2=alive n3=alive")
	sees(t, n2.Gossip, "n1=alive n2=alive n3=alive")
	if err := n2.stop(); !errors.Is(err, context.Canceled) {
		t.Errorf("Run returned %v", err)
	}
	sees(t, n1.Gossip, "n1=alive n2=left n3=alive")
	n3.Kill()
	sees(t, n1.Gossip, "n1=alive n2=left n3=failed")
}

func TestNodesThatLeftAreRemovedAfterForget(t *testing.T) {
	t.Parallel()
	c := newConfig(t, "n1")
	c.Timing.Forget = 50 * time.Millisecond
	n1, n2 := start(t, c), start(t, newConfig(t, "n2"))
	join(t, n2.Gossip, n1.Address())
	sees(t, n1.Gossip, "n1=alive n2=alive")
	_ = n2.stop()
	sees(t, n1.Gossip, "n1=alive")
}

func TestARestartedNodeReplacesItselfAtOnce(t *testing.T) {
	t.Parallel()
	c := newConfig(t, "n1")
	c.Timing.Suspicion = 1000 // n2 must not count as failed before it is back
	n1, old := start(t, c), openToRestart(t, newConfig(t, "n2"))
	join(t, old, n1.Address())
	sees(t, n1.Gossip, "n1=alive n2=alive")
	old.Kill()
	c = newConfig(t, "n2")
	c.Bind, c.Meta.Started = old.Address(), 2
	n2 := start(t, c)
	join(t, n2.Gossip, n1.Address())
	await(t, n1.Gossip, func(members []gossip.Member) bool {
		if summary(members...) != "n1=alive n2=alive" {
			t.Errorf("before that the members are %v", summary(members...))
		}
		return members[1].Meta.Started == 2
	})
	if got, want := n1.Members()[1].Restarts, (gossip.Restarts{Count: 1, Unplanned: 1}); got != want {
		t.Errorf("restarts %+v, want %+v", got, want)
	}
}

func TestARestartedNodeMayChangeItsAddress(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*gossip.Gossip){
		"after kill -9": func(g *gossip.Gossip) { g.Kill() },
		"after it left": func(g *gossip.Gossip) {
			ctx, cancel := context.WithCancel(context.Background())
			cancel()
			_ = g.Run(ctx)
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n1, n3, old := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n3")), open(t, newConfig(t, "n2"))
			join(t, n3.Gossip, n1.Address())
			join(t, old, n1.Address())
			sees(t, n1.Gossip, "n1=alive n2=alive n3=alive")
			end(old)
			c := newConfig(t, "n2")
			c.Meta.Started = 2
			n2 := start(t, c)
			join(t, n2.Gossip, n1.Address(), n3.Address())
			for _, g := range []node{n1, n2, n3} {
				await(t, g.Gossip, func(members []gossip.Member) bool {
					return summary(members...) == "n1=alive n2=alive n3=alive" && members[1].Address == n2.Address()
				})
			}
		})
	}
}

func TestMetadataChangesReachAllNodes(t *testing.T) {
	t.Parallel()
	n1, n2 := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n2"))
	join(t, n2.Gossip, n1.Address())
	sees(t, n1.Gossip, "n1=alive n2=alive")
	changed := newConfig(t, "n2").Meta
	changed.ClusterID, changed.Peer = "c1", "127.0.0.1:9999"
	if err := n2.SetMeta(changed); err != nil {
		t.Fatal(err)
	}
	for _, g := range []node{n1, n2} {
		await(t, g.Gossip, func(members []gossip.Member) bool { return members[1].Meta == changed })
	}
	if err := n2.SetMeta(gossip.Meta{Peer: "nowhere"}); !errors.Is(err, gossip.ErrMeta) {
		t.Errorf("error %v, want ErrMeta", err)
	}
}

func TestAFailedMemberIsReconnected(t *testing.T) {
	t.Parallel()
	n1, n2, n3 := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n2")), openToRestart(t, newConfig(t, "n3"))
	join(t, n2.Gossip, n1.Address())
	join(t, n3, n1.Address())
	sees(t, n1.Gossip, "n1=alive n2=alive n3=alive")
	n3.Kill()
	sees(t, n1.Gossip, "n1=alive n2=alive n3=failed")
	c := newConfig(t, "n3")
	c.Bind = n3.Address()
	back := start(t, c) // without a call of Join
	for _, g := range []node{n1, n2, back} {
		sees(t, g.Gossip, "n1=alive n2=alive n3=alive")
	}
}

func TestANodeThatLostAllOthersJoinsAgain(t *testing.T) {
	t.Parallel()
	n1, c := openToRestart(t, newConfig(t, "n1")), newConfig(t, "n2")
	c.Timing.Forget = time.Millisecond // so that only the join addresses are left
	n2 := start(t, c)
	join(t, n2.Gossip, n1.Address())
	sees(t, n2.Gossip, "n1=alive n2=alive")
	n1.Kill()
	sees(t, n2.Gossip, "n2=alive")
	c = newConfig(t, "n1")
	c.Bind = n1.Address()
	start(t, c)
	sees(t, n2.Gossip, "n1=alive n2=alive")
}

func TestNewNodesKeepLookingForACluster(t *testing.T) {
	t.Parallel()
	founder := newConfig(t, "n1")
	founder.Meta.ClusterID = "c"
	late := openToRestart(t, founder)
	founder.Bind = late.Address()
	late.Kill() // it starts again later, at the same address
	n2, n3 := start(t, newConfig(t, "n2")), start(t, newConfig(t, "n3"))
	join(t, n2.Gossip, n3.Address(), founder.Bind)
	sees(t, n2.Gossip, "n2=alive n3=alive")
	start(t, founder)
	sees(t, n3.Gossip, "n1=alive n2=alive n3=alive")
}

func TestRunReleasesThePortAndAllGoroutines(t *testing.T) {
	before := runtime.NumGoroutine()
	n1, n2 := start(t, newConfig(t, "n1")), start(t, newConfig(t, "n2"))
	join(t, n2.Gossip, n1.Address())
	for _, g := range []node{n1, n2} {
		sees(t, g.Gossip, "n1=alive n2=alive")
	}
	for _, g := range []node{n1, n2} {
		_ = g.stop()
		l, err := net.Listen("tcp", g.Address())
		if err != nil {
			t.Errorf("the port is still in use: %v", err)
			continue
		}
		_ = l.Close()
		if err := g.Join(t.Context(), []string{n1.Address()}); err == nil {
			t.Error("Join succeeded after Run had returned")
		}
	}
	// memberlist's goroutines end after one probe interval at the latest.
	ticker := time.NewTicker(5 * time.Millisecond)
	defer ticker.Stop()
	for end := time.After(waitLimit); runtime.NumGoroutine() > before; {
		select {
		case <-ticker.C:
		case <-end:
			stacks := make([]byte, 1<<16)
			t.Fatalf("%d goroutines, %d before:\n%s", runtime.NumGoroutine(), before, stacks[:runtime.Stack(stacks, true)])
		}
	}
}

func TestNothingIsLoggedAfterRun(t *testing.T) {
	var out bytes.Buffer
	g, err := gossip.New(newConfig(t, "n1"), logTo(&out))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	_ = g.Run(ctx)
	out.Reset()
	g.ReportFailure("n1") // memberlist does not stop its timers
	if out.Len() > 0 {
		t.Errorf("logged after Run returned: %s", &out)
	}
}

func TestNewValidatesItsConfig(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*gossip.Config){
		"name: node name":                func(c *gossip.Config) { c.Name = "n 1" },
		"key has 0 bytes":                func(c *gossip.Config) { c.Key = nil },
		"meta: bad metadata: peer":       func(c *gossip.Config) { c.Meta.Peer = "" },
		"bind \"here\"":                  func(c *gossip.Config) { c.Bind = "here" },
		"bind \"0.0.0.0:0\" means all":   func(c *gossip.Config) { c.Bind = "0.0.0.0:0" },
		"bind \":0\" means all":          func(c *gossip.Config) { c.Bind = ":0" },
		"advertise \"there\"":            func(c *gossip.Config) { c.Advertise = "there" },
		"advertise \"0.0.0.0:1\": other": func(c *gossip.Config) { c.Advertise = "0.0.0.0:1" },
	} {
		c := newConfig(t, "n1")
		change(&c)
		g, err := gossip.New(c, slog.New(slog.DiscardHandler))
		if err == nil {
			g.Kill()
		}
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}

func TestNewReportsAPortInUse(t *testing.T) {
	t.Parallel()
	n1, c := start(t, newConfig(t, "n1")), newConfig(t, "n2")
	c.Bind = n1.Address()
	if _, err := gossip.New(c, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "address already in use") {
		t.Errorf("error %v", err)
	}
}

func TestMembersHaveTheAdvertisedAddress(t *testing.T) {
	t.Parallel()
	c := newConfig(t, "n1")
	c.Bind, c.Advertise = "0.0.0.0:0", "127.0.0.1:0"
	n1, n2 := start(t, c), start(t, newConfig(t, "n2"))
	join(t, n2.Gossip, n1.Address())
	members := sees(t, n2.Gossip, "n1=alive n2=alive")
	if !strings.HasPrefix(n1.Address(), "127.0.0.1:") || members[0].Address != n1.Address() {
		t.Errorf("n1 has the address %s, and is listed with %s", n1.Address(), members[0].Address)
	}
}

func BenchmarkMembers(b *testing.B) {
	g := open(b, newConfig(b, "n0"))
	defer g.Kill()
	others := make([]*gossip.Gossip, 20)
	for i := range others {
		others[i] = open(b, newConfig(b, fmt.Sprintf("n%d", i+1)))
		defer others[i].Kill()
		join(b, others[i], g.Address())
	}
	b.ReportAllocs()
	for b.Loop() {
		if members := g.Members(); !slices.ContainsFunc(members, func(m gossip.Member) bool { return m.Name == "n0" }) {
			b.Fatal("the node does not list itself")
		}
	}
}
