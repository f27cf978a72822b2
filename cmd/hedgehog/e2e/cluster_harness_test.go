package e2e_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange/exchangetest"
	"hedgehog/node/api"
	"hedgehog/node/checkertest"
	"hedgehog/strategy/risk"
)

// cluster is a simulated exchange and the nodes of a cluster. Each runs in its own process.
type cluster struct {
	t        testing.TB
	dir      string // contains the data directories, the journal and the secret
	journal  string // path of the exchange's journal
	market   exchangeProcess
	symbols  []string
	more     []string           // additional commands that start trading, run with all symbols
	naive    string             // flags of the strategy naive, which always trades
	exchange string             // URL of the exchange that the nodes use
	okx      bool               // the nodes use OKX's protocol
	profile  string             // of all nodes
	members  map[string]*member // all nodes that were ever started, by name
	tap      *wiretap           // between the nodes; nil for none
	// placeNode sets the addresses and the environment of a new node. If it is nil, the node binds to a free
	// address of this machine.
	placeNode func(*member)
	verifier  verifier
	destroyed []checkertest.Database // what the test has deleted, as it was before
}

// member is a node of the cluster.
type member struct {
	nodeProcess
	name, dir, bind string
	advertise       string // address that other nodes use to join and reach it
	http            string // listen address of its API
	proxyURL        string // URL at which the test reaches the API; empty if that is the node's own URL
	at              environment
	ahead           time.Duration // how far the node's clock is ahead; negative if it is behind
	down            bool          // killed, stopped, paused or disconnected
	failing         bool          // the process may exit by itself
}

// openMarket starts a simulated exchange whose prices cross nearby limit orders within seconds. No node is started yet.
func openMarket(t testing.TB, symbols []string) *cluster {
	t.Helper()
	return newCluster(t, symbols, zigzag(t, symbols...))
}

// openRandomMarket is openMarket with a random walk, which has past candles and no end. It passes the additional arguments to the
// exchange. These prices depend on the clock, so a test must not wait for them to fill a limit order.
func openRandomMarket(t testing.TB, symbols []string, more ...string) *cluster {
	t.Helper()
	return newCluster(t, symbols, append([]string{"--rate", "10", "--symbols", strings.Join(symbols, ",")}, more...))
}

func newCluster(t testing.TB, symbols, exchangeFlags []string) *cluster {
	t.Helper()
	dir := t.TempDir()
	c := &cluster{
		t: t, dir: dir, journal: filepath.Join(dir, "journal.jsonl"), symbols: symbols, profile: "local",
		members: make(map[string]*member),
	}
	// All nodes have the same IP address and share its rate limits, so the limits are high.
	c.market = launchExchange(t, append([]string{"--listen", "127.0.0.1:0", "--journal", c.journal,
		"--commission", commission, "--weight-limit", "1000000", "--order-limit", "100000"}, exchangeFlags...)...)
	c.exchange = c.market.url
	c.newVerifier(c.market.url)
	must(t, "cluster", "keygen", "--out", c.secret())
	return c
}

func (c *cluster) secret() string { return filepath.Join(c.dir, "secret") }

// startCluster starts nodes that form a cluster.
func (c *cluster) startCluster(names ...string) {
	c.t.Helper()
	for i, name := range names {
		c.start(name)
		if i == 0 { // the others join the first node, so it must be ready
			must(c.t, "status", "--wait", "20s", "--node", c.members[name].url)
		}
	}
	c.awaitMembers(len(names))
}

// start starts a node. A node that ran before keeps its data and address.
func (c *cluster) start(name string) {
	c.t.Helper()
	m := c.members[name]
	if m == nil {
		m = &member{name: name, dir: filepath.Join(c.dir, name), http: "127.0.0.1:0"}
		if c.placeNode != nil {
			c.placeNode(m)
		} else {
			m.bind = commandtest.NodeAddress(c.t)
		}
		m.advertise = m.bind
		if c.tap != nil {
			m.advertise = c.tap.tap(m.bind)
		}
	}
	args := []string{"node", "--name", name, "--data-dir", m.dir, "--exchange", c.exchange, "--http", m.http,
		"--bind", m.bind, "--advertise", m.advertise, "--secret-file", c.secret(), "--profile", c.profile}
	for _, other := range c.members {
		if other != m {
			args = append(args, "--join", other.advertise)
		}
	}
	at := m.at
	if m.ahead != 0 {
		at.env = append(at.env, "HEDGEHOG_TEST_CLOCK="+m.ahead.String())
	}
	d := launchAt(c.t, at, args...)
	url := d.await("node started")["http"].(string)
	if m.proxyURL != "" {
		url = m.proxyURL
	}
	client, err := api.NewClient(url)
	if err != nil {
		c.t.Fatal(err)
	}
	m.nodeProcess, m.down = nodeProcess{d, url, client}, false
	c.members[name] = m
}

// running returns the running nodes, sorted by name.
func (c *cluster) running() []*member {
	var up []*member
	for _, name := range slices.Sorted(maps.Keys(c.members)) {
		if m := c.members[name]; !m.down {
			up = append(up, m)
		}
	}
	return up
}

// others returns the names of all running nodes except one.
func (c *cluster) others(than string) []string {
	var names []string
	for _, m := range c.running() {
		if m.name != than {
			names = append(names, m.name)
		}
	}
	return names
}

// any returns a running node.
func (c *cluster) any() *member { return c.running()[0] }

// command runs a command, which must succeed, on a running node.
func (c *cluster) command(args ...string) string {
	c.t.Helper()
	o := run(c.t, append(args, "--node", c.any().url)...)
	if o.code != 0 {
		c.t.Fatalf("hedgehog %s: exit code %d, errors %q", strings.Join(args, " "), o.code, o.stderr)
	}
	return o.stdout
}

// awaitMembers waits until every running node sees the number of living members and a leader.
func (c *cluster) awaitMembers(count int) {
	c.t.Helper()
	for _, m := range c.running() {
		eventuallyEvery(c.t, 50*time.Millisecond, fmt.Sprintf("%s to see %d nodes", m.name, count), func() bool {
			s, err := m.client.Cluster(c.t.Context())
			if err != nil || !s.Quorum || s.Leader == "" {
				return false
			}
			in := 0
			for _, n := range s.Nodes {
				if n.State == "alive" && n.Role != "none" {
					in++
				}
			}
			return in == count
		})
	}
}

// leader returns the leader.
func (c *cluster) leader() string {
	c.t.Helper()
	var leader string
	eventuallyEvery(c.t, 50*time.Millisecond, "a leader", func() bool {
		s, err := c.any().client.Cluster(c.t.Context())
		leader = s.Leader
		return err == nil && s.Quorum && leader != "" && !c.members[leader].down
	})
	return leader
}

// clusterStatus returns the output of "hedgehog cluster status".
func clusterStatus(t testing.TB, m *member) (s api.ClusterStatus) {
	t.Helper()
	if err := json.Unmarshal([]byte(must(t, "cluster", "status", "--json", "--node", m.url)), &s); err != nil {
		t.Fatal(err)
	}
	return s
}

// owners returns the owner of each symbol, and "" if it has none or is moving. It asks the
// leader, because other nodes can lag behind.
func (c *cluster) owners() map[string]string {
	c.t.Helper()
	symbols, err := c.members[c.leader()].client.ClusterSymbols(c.t.Context(), false)
	if err != nil {
		c.t.Fatal(err)
	}
	owners := make(map[string]string)
	for _, s := range symbols {
		owners[s.Symbol] = s.Node
		if s.Next != "" {
			owners[s.Symbol] = ""
		}
	}
	return owners
}

// symbolsOf returns the symbols that a node owns.
func symbolsOf(owners map[string]string, node string) []string {
	var symbols []string
	for symbol, owner := range owners {
		if owner == node {
			symbols = append(symbols, symbol)
		}
	}
	slices.Sort(symbols)
	return symbols
}

// trade starts collecting, aggregating and trading all symbols, and waits until they are trading.
func (c *cluster) trade() {
	c.t.Helper()
	for _, start := range append([]string{"collect start", "aggregate start",
		"trade start --strategy naive --set profit_target=0.001 --set buy_down_interval=0.0005 " + c.naive}, c.more...) {
		c.command(append(strings.Fields(start), c.symbols...)...)
	}
	c.command(append([]string{"cluster", "assign", "--wait"}, c.symbols...)...)
	c.awaitTrading(c.symbols...)
}

// awaitTrading waits until each symbol is owned by a running node, has positions, and receives
// trades.
func (c *cluster) awaitTrading(symbols ...string) {
	c.t.Helper()
	first := make(map[string]int64)
	going := func(s api.SymbolStatus) bool {
		if owner := c.members[s.Node]; owner == nil || owner.down || s.OpenPositions == 0 && !limited(s) || !s.StreamConnected {
			return false
		}
		if first[s.Symbol] == 0 {
			first[s.Symbol] = s.LastTradeID
		}
		return s.LastTradeID > first[s.Symbol] || c.replayEnded(s)
	}
	var waiting []api.SymbolStatus
	defer func() {
		for _, s := range waiting {
			c.t.Logf("not traded: %+v", s)
		}
	}()
	eventuallyEvery(c.t, 50*time.Millisecond, fmt.Sprintf("%v to be traded", symbols), func() bool {
		status, err := c.any().client.Status(c.t.Context())
		if err != nil {
			return false
		}
		listed := slices.DeleteFunc(status.Symbols, func(s api.SymbolStatus) bool { return !slices.Contains(symbols, s.Symbol) })
		waiting = slices.DeleteFunc(slices.Clone(listed), going)
		return len(listed) == len(symbols) && len(waiting) == 0
	})
}

// limited reports whether the symbol's current trading error is a limit that prevents buying: a risk limit, or that of a
// strategy's unfilled orders, which includes those that a risk limit has refused.
func limited(s api.SymbolStatus) bool {
	_, reason, _ := strings.Cut(s.TradingError(), ": ") // the error begins with the book
	kind, _, _ := strings.Cut(reason, ":")
	return slices.Contains(risk.Kinds(), kind) || strings.Contains(reason, "buy orders of the strategy have ended")
}

// replayEnded reports whether the node has received the last replayed trade of the symbol.
func (c *cluster) replayEnded(s api.SymbolStatus) bool {
	return s.Symbol == symbol && s.LastTradeID >= exchangetest.FirstDayLastID
}

// kill kills a node, as a power failure would.
func (c *cluster) kill(name string) {
	c.t.Helper()
	c.collectOwnership()
	c.members[name].down = true
	c.members[name].nodeProcess.kill()
}

// pause stops a node with SIGSTOP until resume.
func (c *cluster) pause(name string) {
	c.t.Helper()
	c.collectOwnership()
	c.members[name].down = true
	c.signal(name, syscall.SIGSTOP)
}

func (c *cluster) resume(name string) {
	c.t.Helper()
	c.signal(name, syscall.SIGCONT)
	c.members[name].down = false
}

// stop shuts a node down gracefully.
func (c *cluster) stop(name string) {
	c.t.Helper()
	c.collectOwnership()
	c.members[name].down = true
	c.members[name].end(syscall.SIGTERM)
}

func (c *cluster) stopAll() {
	c.t.Helper()
	for _, m := range c.running() {
		c.stop(m.name)
	}
}

func (c *cluster) signal(name string, signal os.Signal) {
	c.t.Helper()
	if err := c.members[name].command.Process.Signal(signal); err != nil {
		c.t.Fatal(err)
	}
}

// finish waits for a full trading cycle, stops the nodes and then the exchange, and checks the stored data.
func (c *cluster) finish() {
	c.t.Helper()
	eventuallyEvery(c.t, 100*time.Millisecond, "a full cycle", func() bool {
		c.checkJournal()
		return c.verifier.Counts().Cycles > 0
	})
	c.checkOrders()
	c.stopAll()
	c.checkBalances()
	c.market.end(syscall.SIGTERM)
	c.checkTrades()
	checkCounts(c.t, c.verifier.Counts())
}
