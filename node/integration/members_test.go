package integration_test

import (
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

func (r *testNode) clusterStatus(t *testing.T) api.ClusterStatus {
	t.Helper()
	s, err := r.Cluster(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func TestDeadVoterIsListedUntilItIsRemoved(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		if s := c.any().clusterStatus(t); s.FailureTolerance != 1 {
			t.Errorf("%d of three nodes may fail", s.FailureTolerance)
		}
		for _, name := range []string{"n3", "n2", "n1"} {
			c.stop(name)
		}
		c.open("n1")
		c.open("n2", "n1")
		c.waitForVoters("n1", "n2")
		time.Sleep(15 * time.Second)
		for name, r := range c.nodes {
			s := r.clusterStatus(t)
			if len(s.Nodes) != 3 || s.Nodes[2].State != api.StateFailed || s.Nodes[2].Role != api.RoleVoter || s.Nodes[2].Address != bindOf("n3") || s.FailureTolerance != 0 {
				t.Errorf("%s: %+v; want n3 as a failed voter", name, s)
			}
			wantTexts(t, r.problems(t, "node down"), "hedgehog cluster remove n3")
		}
		if _, err := c.any().ChangeNode(t.Context(), "remove", api.NodeRequest{Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		for name, r := range c.nodes {
			if s, problems := r.clusterStatus(t), r.problems(t, "node down"); len(s.Nodes) != 2 || problems != "" {
				t.Errorf("%s after the removal: %+v, %q", name, s, problems)
			}
		}
	})
}

// None of the nodes has an address to join, and gossip has not seen the others.
func TestMembersFindEachOtherAtTheirLastAddresses(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		for _, name := range []string{"n3", "n2", "n1"} {
			c.stop(name)
		}
		for _, name := range []string{"n1", "n2", "n3"} {
			c.open(name)
		}
		c.waitForVoters("n1", "n2", "n3")
	})
}

func TestDrainedNodeOfTwoHandsOverItsVote(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, sixSymbols...), "n1", "n2")
		c.startTrading(sixSymbols...)
		c.waitForVoters("n1")
		if _, err := c.any().ChangeNode(t.Context(), "drain", api.NodeRequest{Node: "n1"}); err != nil {
			t.Fatal(err)
		}
		c.waitForVoters("n2")
		c.stop("n1")
		c.waitForVoters("n2")
		c.waitForTrading(sixSymbols...)
	})
}

func TestClusterSurvivesTheLossOfTheZoneThatJoinedFirst(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		names := []string{"n1", "n2", "n3", "n4", "n5", "n6", "n7"}
		zones := strings.Split("aaabbcc", "")
		c := startClusterWith(t, newExchange(t), func(config *node.Config) { config.Zone = zones[slices.Index(names, config.Name)] }, names...)
		time.Sleep(3 * time.Second)
		votes := make(map[string]int)
		for _, name := range votersOf(c.any().clusterStatus(t)) {
			votes[zones[slices.Index(names, name)]]++
		}
		if votes["a"]+votes["b"]+votes["c"] != 5 || max(votes["a"], votes["b"], votes["c"]) > 2 {
			t.Errorf("votes by zone: %v; want five, and no majority in one zone", votes)
		}
	})
}

func TestManualOrderFollowsItsSymbolToTheNextOwner(t *testing.T) {
	parallelIfThreads(t)
	for _, asked := range []string{"n1", "n3"} {
		t.Run(asked, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startFaultyCluster(t, "XRPUSDT")
				moveTo := func(name string) {
					if _, err := c.nodes["n1"].Pin(t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: name}); err != nil {
						t.Error(err)
					}
					waitFor(t, "the move to "+name, func() (map[string]string, bool) { return c.owners(), c.owners()["XRPUSDT"] == name })
				}
				moveTo("n1")
				var buying sync.WaitGroup
				defer buying.Wait()
				buying.Go(func() { // it waits for a price
					order := api.ManualOrder{Symbol: "XRPUSDT", Side: exchange.Buy, Spend: decimal.New(100, 0), RequestID: "one"}
					if _, err := c.nodes[asked].PlaceOrder(t.Context(), order); err != nil {
						t.Error(err)
					}
				})
				time.Sleep(time.Second)
				moveTo("n2")
				c.tradeFor(15*time.Second, "0.5")
				if buys := c.accepted(exchange.Buy); len(buys) != 1 || buys[0].UserAgent != "n2" {
					t.Errorf("buy orders %+v, want one from n2", buys)
				}
			})
		})
	}
}

// slowReplica applies no further commands until resume is closed.
type slowReplica struct {
	consensus.StateMachine
	resume <-chan struct{}
}

func (r slowReplica) ApplyBatch(commands []consensus.Command) []any {
	answers := r.StateMachine.ApplyBatch(commands)
	if commands[len(commands)-1].Index > 20 { // it knows the cluster and its account by then
		<-r.resume
	}
	return answers
}

func TestNodeGetsNoSymbolsWhileItReplaysTheLog(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, threeSymbols...)
		c.stop("n3")
		for range 100 { // more than one batch
			c.nodes["n1"].mustChange(t, "XRPUSDT", api.Change{Streaming: ptr(true)})
			time.Sleep(20 * time.Millisecond)
		}
		before, resume, open := c.placement(), make(chan struct{}), c.env.OpenConsensus
		c.env.OpenConsensus = func(config consensus.Config, m consensus.StateMachine, l net.Listener, d consensus.Dial, log *slog.Logger) (member.Consensus, error) {
			return open(config, slowReplica{m, resume}, l, d, log)
		}
		c.dirs["n3"] = t.TempDir()
		c.nodes["n3"] = openNode(t, "", c.env, func(config *node.Config) {
			c.configOf("n3")(config)
			config.Join = []string{c.nodes["n1"].node.Gossip()}
		})
		time.Sleep(20 * time.Second)
		c.wantPlacement(before)
		close(resume)
		waitFor(t, "n3 to get its share", func() (map[string]string, bool) { return c.owners(), c.ownsAny("n3") })
	})
}
