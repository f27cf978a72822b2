package integration_test

import (
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/storage/replicated"
	"hedgehog/storage/storagetest"
)

// newActiveExchange serves an exchange with trades at random-walk prices for the symbols.
func newActiveExchange(t *testing.T, symbols ...string) *testExchange {
	t.Helper()
	return randomWalkExchange(t, exchangetest.RealMarket(t, symbols...), symbols...)
}

// randomWalkExchange serves an exchange with that info, and trades at random-walk prices for
// the symbols.
func randomWalkExchange(t *testing.T, info exchange.ExchangeInfo, symbols ...string) *testExchange {
	t.Helper()
	m := serveExchange(t, sim.DefaultConfig(info))
	m.walk(t, symbols...)
	return m
}

// walk trades at random-walk prices for the symbols until the test ends.
func (m *testExchange) walk(t *testing.T, symbols ...string) {
	t.Helper()
	config := sim.DefaultWalk(symbols)
	config.PerSecond = 20
	m.walkWith(t, config)
}

func (m *testExchange) walkWith(t *testing.T, config sim.WalkConfig) {
	t.Helper()
	walk, err := sim.NewWalk(config, m.engine)
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	ctx := t.Context()
	go func() { ended <- walk.Run(ctx) }()
	t.Cleanup(func() { <-ended }) // t.Context has ended by now
}

// testCluster is a cluster of nodes in this process.
type testCluster struct {
	t        *testing.T
	exchange *testExchange
	secret   peer.Secret
	env      node.Environment
	change   func(*node.Config) // of every node; may be nil
	dirs     map[string]string
	nodes    map[string]*testNode
}

// startCluster starts a cluster with the shortest timeouts, for a test in virtual time.
func startCluster(t *testing.T, m *testExchange, names ...string) *testCluster {
	t.Helper()
	return startClusterWith(t, m, func(*node.Config) {}, names...)
}

// startRealCluster starts a cluster for a test that needs sockets or processes, and so real time. With its long
// timeouts, a busy machine causes no election.
func startRealCluster(t *testing.T, m *testExchange, names ...string) *testCluster {
	t.Helper()
	return startClusterWith(t, m, func(c *node.Config) { c.LoopbackOnly, c.Profile = false, "wan" }, names...)
}

// startClusterWith is startCluster with a change of every node's configuration.
func startClusterWith(t *testing.T, m *testExchange, change func(*node.Config), names ...string) *testCluster {
	t.Helper()
	secret, err := peer.NewSecret()
	if err != nil {
		t.Fatal(err)
	}
	c := &testCluster{t: t, exchange: m, secret: secret, env: environment(t), change: change, dirs: make(map[string]string), nodes: make(map[string]*testNode)}
	c.startAll(names...)
	t.Cleanup(c.stopAll)
	return c
}

// startAll starts the first nodes.
func (c *testCluster) startAll(names ...string) {
	c.t.Helper()
	for _, name := range names {
		c.dirs[name] = storagetest.Dir(c.t)
		c.start(name)
	}
	c.waitForNodes(len(names))
}

// start starts a node that joins the running ones.
func (c *testCluster) start(name string) {
	c.t.Helper()
	c.nodes[name] = startNodeIn(c.t, c.env, func(config *node.Config) {
		config.Name, config.DataDir, config.Exchange, config.Secret = name, c.dirs[name], c.exchange.url, c.secret
		for other, r := range c.nodes {
			if other != name {
				config.Join = append(config.Join, r.node.Gossip())
			}
		}
		if c.change != nil {
			c.change(config)
		}
	})
}

func (c *testCluster) stop(name string) {
	c.t.Helper()
	r := c.nodes[name]
	delete(c.nodes, name)
	if err := r.stop(); err != nil {
		c.t.Fatalf("stop %s: %v", name, err)
	}
}

// stopAll stops all nodes at the same time. One after the other, the last one would wait for a leader.
func (c *testCluster) stopAll() {
	var stopping sync.WaitGroup
	for name, r := range c.nodes {
		stopping.Go(func() {
			if err := r.stop(); err != nil {
				c.t.Errorf("stop %s: %v", name, err)
			}
		})
	}
	stopping.Wait()
}

// any returns one of the running nodes.
func (c *testCluster) any() *testNode {
	for _, r := range c.nodes {
		return r
	}
	c.t.Fatal("no node runs")
	return nil
}

// waitForNodes waits until every node sees a leader and count nodes that are alive and members
// of the Raft group.
func (c *testCluster) waitForNodes(count int) {
	c.t.Helper()
	for name, r := range c.nodes {
		waitFor(c.t, fmt.Sprintf("%s to see %d nodes", name, count), func() (api.ClusterStatus, bool) {
			s, err := r.Cluster(c.t.Context())
			alive := 0
			for _, n := range s.Nodes {
				if n.State == "alive" && n.Role != "none" {
					alive++
				}
			}
			return s, err == nil && s.Leader != "" && s.Quorum && alive == count
		})
	}
}

// owners returns the owner of each symbol.
func (c *testCluster) owners() map[string]string {
	c.t.Helper()
	symbols, err := c.any().ClusterSymbols(c.t.Context(), false)
	if err != nil {
		c.t.Fatal(err)
	}
	owners := make(map[string]string)
	for _, s := range symbols {
		owners[s.Symbol] = s.Node
	}
	return owners
}

// waitForTrading waits until a running node owns each symbol and has open positions of it.
func (c *testCluster) waitForTrading(symbols ...string) {
	c.t.Helper()
	for _, symbol := range symbols {
		waitFor(c.t, symbol+" to be traded", func() (api.SymbolStatus, bool) {
			status, err := c.any().Status(c.t.Context())
			if err != nil {
				return api.SymbolStatus{}, false
			}
			for _, s := range status.Symbols {
				if s.Symbol == symbol {
					_, running := c.nodes[s.Node]
					return s, running && s.OpenPositions > 0 && s.StreamConnected
				}
			}
			return api.SymbolStatus{}, false
		})
	}
}

// startTrading has the symbols traded, and waits until each node has its share of them. A node that has just joined
// gets its share only when it has announced its account, so symbols can move until then.
func (c *testCluster) startTrading(symbols ...string) {
	c.t.Helper()
	c.turnOn(symbols...)
	c.waitForTrading(symbols...)
	for _, r := range c.nodes {
		waitFor(c.t, "each node to have its share", func() ([]api.ClusterSymbol, bool) {
			all, err := r.ClusterSymbols(c.t.Context(), false)
			loads := make(map[string]int)
			for name := range c.nodes {
				loads[name] = 0
			}
			for _, s := range all {
				loads[s.Node]++
			}
			moving := slices.ContainsFunc(all, func(s api.ClusterSymbol) bool { return s.Node == "" || s.Next != "" })
			sorted := slices.Sorted(maps.Values(loads))
			return all, err == nil && len(all) >= len(symbols) && !moving && sorted[len(sorted)-1]-sorted[0] <= 1
		})
	}
	c.waitForTrading(symbols...)
}

// turnOn turns on all parts of the symbols, with a grid that trades often.
func (c *testCluster) turnOn(symbols ...string) {
	c.t.Helper()
	for _, symbol := range symbols {
		c.any().mustChange(c.t, symbol, allPartsWith(`"params":{"buy_down_interval":"0.0005","profit_target":"0.001"}`))
	}
}

var sixSymbols = []string{"BTCUSDT", "ETHUSDT", "XRPUSDT", "LTCUSDT", "BNBUSDT", "SOLUSDT"}

func TestSymbolsAreDistributedAndMoveWhenANodeLeaves(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, sixSymbols...), "n1", "n2", "n3")
		c.startTrading(sixSymbols...)
		before := c.owners()
		c.stop("n2")
		c.waitForTrading(sixSymbols...)
		for symbol, node := range c.owners() {
			if before[symbol] != "n2" && before[symbol] != node {
				t.Errorf("%s moved from %s to %s, but its owner still runs", symbol, before[symbol], node)
			}
		}
		c.start("n2")
		c.waitForNodes(3)
	})
}

func TestEveryNodeStoresTheOrdersOfTradedSymbolsOnly(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		m := newActiveExchange(t, "BTCUSDT", "XRPUSDT")
		c := startCluster(t, m, "n1", "n2")
		c.startTrading("BTCUSDT")
		account, placed := sim.NewClient(m.engine, "hedgehog", "test"), 0
		for name, dir := range c.dirs {
			stored := waitFor(t, "an order in the database of "+name, func() ([]exchange.Order, bool) {
				placed++
				for _, o := range []exchange.OrderRequest{ // by hand; their updates arrive in this order
					{Symbol: "XRPUSDT", Price: decimal.New(4, -1), Quantity: decimal.New(20, 0)},
					{Symbol: "BTCUSDT", Price: decimal.New(50_000, 0), Quantity: decimal.New(2, -4)},
				} {
					o.ClientID, o.Side, o.Type = fmt.Sprint("hand", o.Symbol, placed), exchange.Buy, exchange.Limit
					u, err := account.PlaceOrder(t.Context(), o)
					if err != nil {
						t.Fatal(err)
					}
					_, _ = account.CancelOrder(t.Context(), exchange.OrderRef{Symbol: o.Symbol, ID: u.ID}) // it may have filled
				}
				db, err := checkertest.ReadDatabase(t.Context(), name, filepath.Join(dir, "hedgehog.db"))
				return db.Orders, err == nil && slices.ContainsFunc(db.Orders, func(o exchange.Order) bool { return strings.HasPrefix(o.ClientID, "hand") })
			})
			if slices.ContainsFunc(stored, func(o exchange.Order) bool { return o.Symbol != "BTCUSDT" }) {
				t.Errorf("%s has stored orders of a symbol that is not traded: %v", name, stored)
			}
		}
	})
}

func TestEveryNodeReportsTheOwnersLease(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, sixSymbols...), "n1", "n2")
		c.startTrading("XRPUSDT")
		for name, r := range c.nodes {
			// A status can be older than the lease.
			waitFor(t, "a lease in the status of "+name, func() (api.Status, bool) {
				s, err := r.Status(t.Context())
				return s, err == nil && len(s.Symbols) == 1 && s.Symbols[0].LeaseMS > 0 && s.Symbols[0].LeaseMS <= 60_000
			})
		}
		if _, err := c.any().Assign(t.Context(), api.AssignRequest{Symbols: []string{"XRPUSDT"}, Unassign: true}); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "the lease to end with the assignment", func() (api.Status, bool) {
			s, err := c.any().Status(t.Context())
			return s, err == nil && len(s.Symbols) == 1 && s.Symbols[0].Node == "" && s.Symbols[0].LeaseMS == 0
		})
	})
}

func TestDrainedNodeHandsOverItsSymbols(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, sixSymbols...), "n1", "n2", "n3")
		c.startTrading(sixSymbols...)
		if _, err := c.any().ChangeNode(t.Context(), "drain", api.NodeRequest{Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		waitFor(t, "n3 to own nothing", func() (map[string]string, bool) {
			owners := c.owners()
			for _, node := range owners {
				if node == "n3" || node == "" {
					return owners, false
				}
			}
			return owners, len(owners) == len(sixSymbols)
		})
		c.waitForTrading(sixSymbols...)
		if _, err := c.any().Pin(t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: "n3"}); statusOf(t, err) != 409 {
			t.Errorf("a pin to a drained node: %v, want a conflict", err)
		}
	})
}

func TestRemovedNodeCannotJoinUntilItIsReadmitted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, sixSymbols...), "n1", "n2", "n3")
		c.startTrading(sixSymbols...)
		c.stop("n3")
		c.waitForNodes(2) // a node that others take for alive cannot be removed
		if _, err := c.any().ChangeNode(t.Context(), "remove", api.NodeRequest{Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		for name, dir := range map[string]string{"its data": c.dirs["n3"], "an empty data directory": t.TempDir()} {
			err := startError(t, func(config *node.Config) {
				config.Name, config.DataDir, config.Exchange, config.Secret = "n3", dir, c.exchange.url, c.secret
				config.Join = []string{c.nodes["n1"].node.Gossip(), c.nodes["n2"].node.Gossip()}
			})
			if !strings.Contains(err.Error(), "hedgehog cluster readmit n3") || !strings.Contains(err.Error(), "--name") {
				t.Errorf("removed node with %s: %v; want an error that suggests readmit or --name", name, err)
			}
		}
		c.waitForNodes(2)
		for symbol, owner := range c.owners() {
			if owner == "n3" {
				t.Errorf("the removed node owns %s", symbol)
			}
		}
		if _, err := c.any().ChangeNode(t.Context(), "readmit", api.NodeRequest{Node: "n4"}); statusOf(t, err) != 404 || !strings.Contains(err.Error(), "[n3]") {
			t.Errorf("readmit a node that was not removed: %v, want a 404 with the removed nodes", err)
		}
		if _, err := c.any().ChangeNode(t.Context(), "readmit", api.NodeRequest{Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		c.start("n3")
		c.waitForNodes(3)
	})
}

func TestRemovedNodeCanJoinUnderAnotherName(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1", "n2", "n3")
		c.stop("n3")
		c.waitForNodes(2)
		if _, err := c.any().ChangeNode(t.Context(), "remove", api.NodeRequest{Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		c.dirs["n4"] = c.dirs["n3"]
		c.start("n4")
		c.waitForNodes(3)
	})
}

func TestWatchStreamsEventsOfAnotherNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, sixSymbols...), "n1", "n2", "n3")
		c.startTrading("XRPUSDT")
		owner := c.owners()["XRPUSDT"]
		for name, r := range c.nodes {
			if name == owner {
				continue
			}
			seen := 0
			enough := fmt.Errorf("seen enough")
			err := r.Watch(t.Context(), "TRADE_EVENTS:XRPUSDT", func([]byte) error {
				if seen++; seen == 5 {
					return enough
				}
				return nil
			})
			if err != enough {
				t.Errorf("%s: watch returned %v after %d trades", name, err, seen)
			}
		}
	})
}

// postAs calls n1 as a node with the identity would, and returns the status of the answer.
func (c *testCluster) postAs(id peer.Identity, path, body string) (status int, err error) {
	t := c.t
	listener, err := networkOf(t).Listen(t.Context(), "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	port := peer.NewPort(listener, networkOf(t).Dial, id, discardLog())
	defer port.Close()
	address := c.nodes["n1"].clusterStatus(t).Nodes[0].Peer
	client := &http.Client{Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return port.Dial(ctx, peer.Call, address, "n1")
	}}}
	defer client.CloseIdleConnections()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, "http://n1"+path, strings.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	answer, err := client.Do(r)
	if err != nil {
		return 0, err
	}
	return answer.StatusCode, answer.Body.Close()
}

// ofThisRelease holds the claims of a current node that has not joined a cluster yet.
var ofThisRelease = peer.Claims{Commands: int(replicated.CommandVersion)}

func TestNodeCannotRenewTheLeaseOfAnother(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1")
		id, err := peer.NewMemberIdentity(c.secret, "n2", time.Now(), ofThisRelease, nil)
		if err != nil {
			t.Fatal(err)
		}
		if status, err := c.postAs(id, "/renew", `{"node":"n1","run":1}`); err != nil || status != http.StatusForbidden {
			t.Errorf("status %d, %v; want 403", status, err)
		}
	})
}

// A node answers a change when it has applied it. Followers would otherwise wait for the leader's next regular message.
func TestFollowersApplyAChangeAtOnce(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1", "n2", "n3")
		for name, r := range c.nodes {
			for _, on := range []bool{true, false, true, false} {
				time.Sleep(time.Second)
				began := time.Now()
				r.mustChange(t, "XRPUSDT", api.Change{Aggregating: &on})
				if took := time.Since(began); took > consensus.LocalTiming().Commit/10 {
					t.Errorf("a change at %s took %v", name, took)
				}
			}
		}
	})
}
