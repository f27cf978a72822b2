//go:build linux

package e2e_test

import (
	"flag"
	"fmt"
	"io"
	"maps"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange/sim/okxserver"
	"hedgehog/node/api"
)

var (
	soakTime     = flag.Duration("soak", 0, "how long TestSoak runs; 0: it is skipped")
	soakNodes    = flag.Int("nodes", 3, "how many nodes TestSoak and TestLastingFaults have: 3 or 5, and for TestSoak also 1")
	soakCount    = flag.Int("symbols", 0, "how many symbols TestSoak trades, up to 20; 0: 3, 5 or 10, by the number of nodes")
	soakSeed     = flag.Uint64("seed", 1, "what the faults of TestSoak and TestLastingFaults are drawn from")
	soakProfile  = flag.String("profile", "local", "the profile of the nodes of TestSoak: local or lan")
	soakOKX      = flag.Bool("okx", false, "TestSoak trades in OKX's protocol, with its faults")
	soakDistance = flag.Duration("distance", 0, "the round trip between the nodes of TestSoak and the exchange")
)

// TestSoak runs a cluster under random faults, which a seed determines. Each machine is a network namespace.
// Each round has four parts: a storm of overlapping faults, the recovery of the cluster, a single kill
// -9, after which the failover is measured, and a node's loss of its data or of the exchange. Even the shortest
// run has each kind of loss. At the end the test checks the data that the exchange and the nodes have stored,
// that the replicas are equal, that the books match the account, and that every node exports the whole history.
// A single node has other faults; see runSingle.
func TestSoak(t *testing.T) {
	if *soakTime == 0 {
		t.Skip("make soak and make faults run it")
	}
	if *soakNodes != 1 {
		checkNodesFlag(t)
	}
	if *soakProfile != "local" && *soakProfile != "lan" {
		t.Fatalf("-profile %s: want local or lan", *soakProfile)
	}
	if *soakCount < 0 || *soakCount > len(twentySymbols) {
		t.Fatalf("-symbols %d: want 1 to %d", *soakCount, len(twentySymbols))
	}
	count := *soakCount
	if count == 0 {
		count = map[int]int{1: 3, 3: 5, 5: 10}[*soakNodes]
	}
	needNamespaces(t)
	defer func() {
		if t.Failed() {
			t.Logf("the same faults again: make soak MINUTES=%d NODES=%d SYMBOLS=%d SEED=%d OKX=%t PROFILE=%s DISTANCE=%s",
				int((*soakTime+time.Minute-1)/time.Minute), *soakNodes, count, *soakSeed, *soakOKX, *soakProfile, *soakDistance)
		}
	}()
	s := newSoak(t, *soakNodes, twentySymbols[:count], *soakSeed)
	s.distance = *soakDistance
	if *soakNodes == 1 {
		s.runSingle(*soakTime)
		return
	}
	smallDisk(s.t, filepath.Join(s.c.dir, s.names[*soakNodes-1]), systemName("disk"), smallDiskBytes)
	s.startAll()
	s.setLimits()
	s.c.trade()
	s.collecting = time.Now()
	s.operator = newOperator(s)
	s.takeSamples()
	stopWatching := s.c.watchReplicas()
	until := time.Now().Add(*soakTime)
	for time.Now().Before(until) || len(s.followers) == 0 {
		s.runStorm(s.planner.storm())
		s.recoveries = append(s.recoveries, s.awaitRecovery())
		s.takeSamples()
		s.failover()
		s.runLoss(s.planner.loss())
	}
	for slices.ContainsFunc(lossKinds, func(kind faultKind) bool { return s.faults[kind] == 0 }) {
		s.runLoss(s.planner.loss())
	}
	s.finish(stopWatching)
}

func checkNodesFlag(t *testing.T) {
	t.Helper()
	if *soakNodes != 3 && *soakNodes != 5 {
		t.Fatalf("-nodes %d: want 3 or 5, or 1 for TestSoak", *soakNodes)
	}
}

// soak is a run of the soak test.
type soak struct {
	t          testing.TB
	c          *cluster
	lan        *lan
	names      []string // node names, by node number
	seed       uint64
	planner    *planner
	operator   *operator
	market     environment   // of the exchange
	args       []string      // of the exchange
	prices     []string      // the exchange's flags for prices; nil for a random walk
	rate       float64       // trades a second, of all symbols together
	distance   time.Duration // the round trip to the exchange
	realLimits bool          // the exchange has the rate limits of the real one
	began      time.Time
	opened     time.Time // when the exchange last began to listen
	collecting time.Time // since when all symbols are collected
	copy       dataCopy  // for the next rollback
	report
}

const (
	// calmWithin is the longest time until all symbols are trading after a storm.
	calmWithin      = 15 * time.Second
	exchangeMachine = "exchange"
	// lanBase is the prefix of the machines' addresses.
	lanBase              = "10.87.0."
	gossipPort, peerPort = 7946, 7947
	// smallDiskBytes is enough for what a node stores in an hour.
	smallDiskBytes = 768 << 20
)

// twentySymbols include three symbols whose quote asset is the base asset of others.
var twentySymbols = append(slices.Concat(simulatedSymbols, tenSymbols[:5]),
	"ETHBTC", "BNBBTC", "LTCETH", "AVAXUSDT", "LINKUSDT", "UNIUSDT", "ATOMUSDT", "XLMUSDT", "NEARUSDT", "FILUSDT")

// newSoak creates the network. It starts no processes.
func newSoak(t testing.TB, nodes int, symbols []string, seed uint64) *soak {
	t.Helper()
	dir, err := os.MkdirTemp("", "hedgehog-soak-")
	if err != nil {
		t.Fatal(err)
	}
	t = logFailures(t, dir)
	s := &soak{
		t: t, lan: newLAN(t, seed), seed: seed, planner: newPlanner(seed, nodes), rate: 50, began: time.Now(),
		report: report{faults: make(map[faultKind]int), samples: make(map[string][]sample)},
		c: &cluster{
			t: t, dir: dir, journal: filepath.Join(dir, "journal.jsonl"), symbols: symbols, profile: *soakProfile, okx: *soakOKX,
			members: make(map[string]*member),
			naive:   "--stop-loss 2% --pause 10s",
			more: []string{
				"trade start --strategy dca --set deviation=0.002 --set profit_target=0.002 --max-age 5m --stop-loss 3% --pause 10s",
				"trade start --strategy grid --set width=0.01 --stop-price 10% --pause 10s",
				"trade start --strategy reversion --set minutes=1 --set period=3 --take-profit 0.3% --trailing-stop 1% --stop-loss 2% --pause 10s",
				"trade start --strategy trend --set minutes=1 --set fast=2 --set slow=4 --stop-loss 1%",
			},
		},
	}
	for n := range nodes {
		s.names = append(s.names, fmt.Sprint("n", n+1))
	}
	s.c.placeNode = s.placeNode
	return s
}

// placeNode creates a machine for the node.
func (s *soak) placeNode(m *member) {
	s.t.Helper()
	address := lanBase + strings.TrimPrefix(m.name, "n")
	namespace := s.lan.addMachine(m.name, netip.MustParseAddr(address))
	m.bind, m.http = fmt.Sprint(address, ":", gossipPort), "127.0.0.1:8080"
	m.proxyURL = "http://" + s.lan.proxy(namespace, m.http)
	m.at = environment{start: startIn(namespace), log: s.logFile(m.name)}
}

// logFile creates the log file for the processes of a machine.
func (s *soak) logFile(name string) io.Writer {
	s.t.Helper()
	f, err := os.Create(filepath.Join(s.c.dir, name+".log"))
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = f.Close() })
	return f
}

// startAll starts the exchange and the nodes.
func (s *soak) startAll() {
	s.t.Helper()
	const at = lanBase + "100"
	namespace := s.lan.addMachine(exchangeMachine, netip.MustParseAddr(at))
	s.market = environment{start: startIn(namespace), log: s.logFile(exchangeMachine)}
	if s.prices == nil {
		rate := s.rate / float64(len(s.c.symbols))
		s.prices = []string{"--seed", fmt.Sprint(s.seed), "--rate", fmt.Sprint(rate), "--symbols", strings.Join(s.c.symbols, ",")}
	}
	s.args = []string{"exchange", "--listen", at + ":9090", "--journal", s.c.journal, "--data-dir", filepath.Join(s.c.dir, exchangeMachine),
		"--commission", commission, "--balance", "BNB=1000000", "--distance", s.distance.String()}
	if !s.realLimits { // five strategies send far more orders than these allow
		s.args = append(s.args, "--order-limit", "1000", "--weight-limit", "60000")
	}
	s.args = append(s.args, s.prices...)
	faults := []string{"bnb-fees=20s"}
	if s.c.okx {
		faults = []string{"late-cancels=" + cancelDelay.String(), "repeated-frames=10s", "upgrades=20s"}
	}
	for _, fault := range faults {
		s.args = append(s.args, "--fault", fault)
	}
	s.openExchange()
	s.c.exchange = s.c.market.url
	s.c.newVerifier("http://" + s.lan.proxy(namespace, at+":9090"))
	if s.c.okx {
		s.c.exchange, s.c.symbols = "okx+"+s.c.exchange, nil
		for _, symbol := range s.c.verifier.symbols {
			s.c.symbols = append(s.c.symbols, okxserver.Instrument(symbol).Name)
		}
	}
	must(s.t, "cluster", "keygen", "--out", s.c.secret())
	s.c.startCluster(s.names...)
}

func (s *soak) openExchange() {
	s.t.Helper()
	d := launchAt(s.t, s.market, s.args...)
	s.c.market = exchangeProcess{d, d.await("simulated exchange listening")["url"].(string)}
	s.opened = time.Now()
}

// awaitRecovery waits until the cluster has recovered from faults. It returns how long it took until all symbols were traded.
func (s *soak) awaitRecovery() time.Duration {
	s.t.Helper()
	since := time.Now()
	s.c.awaitMembers(len(s.names))
	joined, hindrance := time.Since(since), "none"
	s.operator.undo()
	s.c.awaitTrading(s.c.symbols...)
	eventuallyEvery(s.t, 50*time.Millisecond, "traders that are not hindered", func() bool {
		status, err := s.c.any().client.Status(s.t.Context())
		if err != nil {
			return false
		}
		i := slices.IndexFunc(status.Symbols, func(s api.SymbolStatus) bool { return s.TradingError() != "" && !limited(s) })
		if i >= 0 {
			hindrance = status.Symbols[i].TradingError()
		}
		return i < 0
	})
	took := time.Since(since)
	if took > calmWithin {
		s.t.Errorf("it took %s until all symbols were traded after the faults, want at most %s; all nodes answered after %s; last hindrance: %s",
			took, calmWithin, joined, hindrance)
	}
	for _, symbol := range s.c.symbols {
		s.c.awaitAdoption(symbol)
	}
	// A drain or pin that was not acknowledged can still take effect, because a node that was paused
	// continues with its requests.
	eventuallyEvery(s.t, 200*time.Millisecond, "all nodes to have their share", func() bool {
		if s.isShared(s.c.owners()) {
			return true
		}
		s.operator.undo()
		return false
	})
	return took
}

// awaitShares waits until all nodes have their share of the symbols, and returns the owners.
func (s *soak) awaitShares() (owners map[string]string) {
	s.t.Helper()
	eventuallyEvery(s.t, 100*time.Millisecond, "all nodes to have their share", func() bool {
		owners = s.c.owners()
		return s.isShared(owners)
	})
	return owners
}

// isShared reports whether the symbols are distributed evenly, and none is moving. A node that has stalled or failed
// repeatedly is held back for up to ten minutes, and need not have a share while it says so.
func (s *soak) isShared(owners map[string]string) bool {
	if balanced(owners, len(s.names)) {
		return true
	}
	others, nodes := maps.Clone(owners), len(s.names)
	for _, m := range s.c.running() {
		overview, err := m.client.Overview(s.t.Context())
		if err == nil && slices.ContainsFunc(overview.Issues, func(i api.Issue) bool { return i.Kind == "unstable node" && i.Node == m.name }) {
			maps.DeleteFunc(others, func(_, owner string) bool { return owner == m.name })
			nodes--
		}
	}
	return nodes == 0 && len(others) == 0 || balanced(others, nodes)
}

// failover kills a node of the healthy cluster, alternately the leader and a follower, and measures how long
// its symbols have no trader.
func (s *soak) failover() {
	s.t.Helper()
	c := s.c
	name, took := s.leader(), &s.leaders
	if len(s.leaders) > len(s.followers) {
		took = &s.followers
		others := without(s.names[1:], name)
		name = others[len(s.followers)%len(others)]
	}
	theirs := symbolsOf(s.awaitShares(), name)
	c.awaitTrading(c.symbols...)
	since := time.Now()
	c.kill(name)
	if len(theirs) > 0 { // a node that is held back has none
		*took = append(*took, c.awaitTraders(theirs, since))
	}
	s.faults[killed]++
	s.keepCopy(name)
	c.start(name)
	since = time.Now()
	c.awaitMembers(len(s.names))
	s.awaitShares()
	c.awaitTrading(c.symbols...)
	s.returns = append(s.returns, time.Since(since))
}

// leader returns the leader. If it is the first node, which is never killed, it first transfers
// the leadership.
func (s *soak) leader() string {
	s.t.Helper()
	var name string
	eventuallyEvery(s.t, 200*time.Millisecond, "a leader that may be killed", func() bool {
		if name = s.c.leader(); name != s.names[0] {
			return true
		}
		// Ignore errors: the leader may have changed in the meantime, which the next attempt detects.
		_, _ = s.c.any().client.ChangeNode(s.t.Context(), "transfer-leader", api.NodeRequest{Node: s.names[1]})
		return false
	})
	return name
}

// finish stops all processes, checks what they have stored, and prints the report.
func (s *soak) finish(stopWatching func()) {
	s.t.Helper()
	s.awaitRecovery()
	s.takeSamples()
	s.c.checkOrders()
	s.reconcile()
	s.checkHistory(s.collecting)
	index, rows := s.c.compareReplicas()
	s.t.Logf("compared %d rows of each replica at index %d", rows, index)
	stopWatching()
	s.c.finish()
	s.operator.checkHistory()
	s.checkResources()
	s.checkFailovers()
	s.print()
}
