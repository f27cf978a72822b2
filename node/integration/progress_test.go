package integration_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

var (
	faultSeeds = flag.Int("fault-seeds", 3, "number of seeds of TestRandomFaults")
	firstSeed  = flag.Int("first-fault-seed", 1, "first seed of TestRandomFaults")
)

const (
	// recoveryTime is how long a cluster with the profile lan may take to get over a fault.
	recoveryTime = 20 * time.Second
	// orderTime is the longest time between two orders of a symbol that is traded.
	orderTime = 5 * time.Second
)

// The first node leads.
func TestLeaderThatHalfWorks(t *testing.T) {
	parallelIfThreads(t)
	for _, f := range []fault{{kind: diskHangs, node: "n1"}, {kind: peerPortClosed, node: "n1"}, {kind: linkCut, node: "n1", other: "n2"}} {
		t.Run(f.String(), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) { startTradingSite(t, 3).checkRules(rand.New(rand.NewPCG(1, 1)), f) })
		})
	}
}

// Each seed has one or two faults, and up to three with five nodes. Half of them hit the leader.
func TestRandomFaults(t *testing.T) {
	if testing.Short() {
		t.Skip("simulates a minute of a cluster for each seed")
	}
	parallelIfThreads(t)
	for seed := *firstSeed; seed < *firstSeed+*faultSeeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				random, nodes := rand.New(rand.NewPCG(uint64(seed), 0)), 3
				if seed%3 == 0 {
					nodes = 5
				}
				s := startTradingSite(t, nodes)
				var faults []fault
				for range 1 + random.IntN(1+nodes/2) {
					names := s.shuffled(random)
					faults = append(faults, fault{faultKinds[random.IntN(len(faultKinds))], names[0], names[1]})
				}
				s.checkRules(random, faults...)
			})
		})
	}
}

func TestFaultOfAllNodesCausesNoElection(t *testing.T) {
	parallelIfThreads(t)
	for _, kind := range []faultKind{diskIsSlow, gossipBlocked} {
		t.Run(string(kind), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				s := startTradingSite(t, 3)
				before := s.nodes["n1"].clusterStatus(t)
				for _, name := range s.names {
					s.inject(fault{kind: kind, node: name})
				}
				time.Sleep(recoveryTime + orderTime)
				if after := s.nodes["n1"].clusterStatus(t); after.Term != before.Term || !after.Quorum || after.FailureTolerance != 0 {
					t.Errorf("status %+v; want a quorum in term %d, and that no node may fail", after, before.Term)
				}
				said, _ := s.listen()
				if len(said) == 0 || slices.ContainsFunc(said, saysNodesTakeOver.MatchString) {
					t.Errorf("problems %q; want some, and none that promises a takeover", said)
				}
			})
		})
	}
}

func TestIsolatedFollowerSaysSo(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		s := startTradingSite(t, 3)
		s.inject(fault{kind: isolated, node: "n3"})
		time.Sleep(recoveryTime + orderTime)
		r := s.nodes["n3"]
		said := r.problems(t, "no leader")
		wantTexts(t, said, "Node n3 is isolated")
		if saysNothingTrades.MatchString(said) || strings.Contains(said, "recover") || r.problems(t, "orders differ") != "" || !r.clusterStatus(t).Isolated {
			t.Errorf("n3 says %q and %q, with the status %+v", said, r.problems(t, "orders differ"), r.clusterStatus(t))
		}
	})
}

// A new leader looks for problems at once, while the former one is still stopping.
func TestPlannedStopSendsNoAlert(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		r := startProblemRun(t, problemCase{nodes: 3, configure: func(_ *problemRun, c *node.Config) { c.Profile = "lan" }})
		for _, name := range []string{"n1", "n2", "n3"} {
			steps{nodeStops(name), nodeStarts(name)}.run(r)
			r.waitForVoters("n1", "n2", "n3")
		}
		if r.received("WARNING") || r.received("CRITICAL") {
			t.Errorf("alerts %q", r.inbox)
		}
	})
}

// startTradingSite returns a cluster that places orders in each symbol every few seconds.
func startTradingSite(t *testing.T, nodes int) *site {
	s := startSite(t, nodes, "lan")
	walk := sim.DefaultWalk(threeSymbols)
	walk.PerSecond = 2
	s.exchange.walkWith(t, walk)
	for _, symbol := range threeSymbols {
		s.nodes["n1"].mustChange(t, symbol, allPartsWith(`"max_age":"2s","buy_timeout":"2s","pause":"0s"`))
	}
	time.Sleep(2 * time.Second)
	s.wantTrading("at the start")
	return s
}

// checkRules injects the faults, and checks two rules by the faults themselves and the exchange's journal.
//
// Progress: if a majority of the voters have working disks and reach each other and the exchange, every symbol is traded
// after recoveryTime, elections have ended, and a halt through any of them takes effect.
//
// Truth: no node says that nothing trades while orders arrive, or that nodes take over when none can. Trading survives
// the loss of as many nodes as any node says may fail.
func (s *site) checkRules(random *rand.Rand, faults ...fault) {
	s.inject(faults...)
	time.Sleep(recoveryTime)
	began, working := time.Now(), s.workingMajorities()
	_, term := s.latestLeader()
	said, mayFail := s.listen()
	time.Sleep(orderTime - time.Since(began))
	idle := s.idleSince(began)
	if len(working) > 0 && len(idle) > 0 {
		s.t.Errorf("progress: %v are not traded, although %v work", idle, working)
	}
	for _, text := range said {
		if saysNothingTrades.MatchString(text) && len(idle) < len(threeSymbols) {
			s.t.Errorf("truth: orders arrive, but %s", text)
		}
		if saysNodesTakeOver.MatchString(text) && len(idle) == len(threeSymbols) {
			s.t.Errorf("truth: no orders arrive, but %s", text)
		}
	}
	if len(said) == 0 {
		s.t.Error("truth: no node reports a problem")
	}
	for _, name := range working {
		s.checkHalt(name)
	}
	if _, later := s.latestLeader(); later != term && len(working) > 0 {
		s.t.Errorf("progress: elections go on, from term %d to %d", term, later)
	}
	if mayFail == 0 || len(idle) == len(threeSymbols) {
		return
	}
	names := slices.DeleteFunc(s.shuffled(random), func(name string) bool { return s.has(name, powerLost) })
	for _, name := range names[:mayFail] {
		s.inject(fault{kind: powerLost, node: name})
	}
	time.Sleep(recoveryTime)
	s.wantTrading(fmt.Sprintf("truth: after the loss of the %d nodes that may fail", mayFail))
}

var (
	saysNothingTrades = regexp.MustCompile(`(?i)no node (can )?trade|nothing (is )?trade|no trading`)
	saysNodesTakeOver = regexp.MustCompile(`(?i)nodes take over`)
)

// workingMajorities returns the nodes that are in a majority whose members have working disks, and reach each other and
// the exchange.
func (s *site) workingMajorities() (members []string) {
	for set := range 1 << len(s.names) {
		var group []string
		for i, name := range s.names {
			if set>>i&1 == 1 {
				group = append(group, name)
			}
		}
		works := !slices.ContainsFunc(group, func(from string) bool {
			return s.has(from, diskHangs, diskIsSlow, exchangeLost) ||
				slices.ContainsFunc(group, func(to string) bool { return to != from && (s.blocks(from, to, false) || s.blocks(from, to, true)) })
		})
		if works && len(group) > len(s.names)/2 {
			members = append(members, group...)
		}
	}
	slices.Sort(members)
	return slices.Compact(members)
}

// listen returns the problems that the running nodes report, and the most nodes that one of them says may fail.
func (s *site) listen() (said []string, mayFail int) {
	var mu sync.Mutex
	var asking sync.WaitGroup
	for name, r := range s.nodes {
		if s.has(name, powerLost) {
			continue
		}
		asking.Go(func() {
			status, err := r.Cluster(s.t.Context())
			overview, errOverview := r.Overview(s.t.Context())
			if err != nil || errOverview != nil {
				s.t.Errorf("%s does not answer: %v, %v", name, err, errOverview)
			}
			mu.Lock()
			defer mu.Unlock()
			mayFail = max(mayFail, status.FailureTolerance)
			for _, i := range overview.Issues {
				if i.Severity != api.Notice {
					said = append(said, fmt.Sprintf("%s says %s: %s", name, i.Kind, i.Text))
					s.t.Log(said[len(said)-1])
				}
			}
		})
	}
	asking.Wait()
	return said, mayFail
}

// checkHalt halts trading through a node, and then resumes it.
func (s *site) checkHalt(through string) {
	if _, err := s.nodes[through].Halt(s.t.Context(), api.Halt{Level: strategy.HaltBuying}); err != nil {
		s.t.Errorf("progress: halt through %s: %v", through, err)
		return
	}
	time.Sleep(time.Second)
	halted := time.Now()
	time.Sleep(2 * time.Second)
	for _, o := range s.ordersSince(halted, exchange.Buy) {
		s.t.Errorf("progress: %s buys %s after a halt through %s", o.UserAgent, o.Symbol, through)
	}
	if _, err := s.nodes[s.leader()].Halt(s.t.Context(), api.Halt{}); err != nil {
		s.t.Fatalf("resume: %v", err)
	}
}

// latestLeader returns the leader of the latest term in which a node has a quorum, or "" and 0.
func (s *site) latestLeader() (name string, term uint64) {
	for _, r := range s.nodes {
		if status := r.clusterStatus(s.t); status.Quorum && status.Term > term {
			name, term = status.Leader, status.Term
		}
	}
	return name, term
}

func (s *site) leader() string {
	s.t.Helper()
	return waitFor(s.t, "a leader", func() (string, bool) {
		name, _ := s.latestLeader()
		return name, name != ""
	})
}

// shuffled returns the nodes in a random order, in which the leader is first half of the time.
func (s *site) shuffled(random *rand.Rand) []string {
	leader := s.leader()
	others := slices.DeleteFunc(slices.Clone(s.names), func(name string) bool { return name == leader })
	random.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
	return slices.Insert(others, random.IntN(2)*(1+random.IntN(len(others))), leader)
}

func (s *site) wantTrading(when string) {
	s.t.Helper()
	began := time.Now()
	for time.Since(began) < orderTime && len(s.idleSince(began)) > 0 {
		time.Sleep(time.Second)
	}
	if idle := s.idleSince(began); len(idle) > 0 {
		s.t.Errorf("%s, %v are not traded", when, idle)
	}
}

// idleSince returns the symbols in which the exchange has accepted no order.
func (s *site) idleSince(since time.Time) []string {
	orders := append(s.ordersSince(since, exchange.Buy), s.ordersSince(since, exchange.Sell)...)
	return slices.DeleteFunc(slices.Clone(threeSymbols), func(symbol string) bool {
		return slices.ContainsFunc(orders, func(o sim.JournalEntry) bool { return o.Symbol == symbol })
	})
}

func (s *site) ordersSince(since time.Time, side exchange.Side) []sim.JournalEntry {
	return slices.DeleteFunc(s.accepted(side), func(o sim.JournalEntry) bool { return o.Time < exchange.MicrosOf(since) })
}
