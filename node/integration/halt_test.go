package integration_test

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

// haltCluster has three nodes with a strategy that orders a purchase with each trade, unless it is halted.
type haltCluster struct {
	*testCluster
	orders *acceptedOrders
}

func startHaltCluster(t *testing.T) haltCluster {
	t.Helper()
	m, orders := newJournaledExchange(t, "XRPUSDT")
	c := haltCluster{startClusterWith(t, m, atFixedAddress, "n1", "n2", "n3"), orders}
	c.env.RecoverAfter = time.Second
	c.waitForVoters("n1", "n2", "n3")
	c.tradeOneChunk()
	c.awaitPurchase()
	return c
}

// halt sets the level through a node, and waits until the buy order has been cancelled or placed.
func (c haltCluster) halt(name string, level strategy.HaltLevel) {
	c.t.Helper()
	if _, err := c.nodes[name].Halt(c.t.Context(), api.Halt{Level: level, Reason: "news"}); err != nil {
		c.t.Fatal(err)
	}
	if level == strategy.NotHalted {
		c.awaitPurchase()
	} else {
		c.awaitOpenOrders(0)
	}
}

func (c haltCluster) awaitPurchase() { c.t.Helper(); c.awaitOpenOrders(1) }

func (c haltCluster) awaitOpenOrders(count int) {
	c.t.Helper()
	waitFor(c.t, "the buy order to be placed or cancelled", func() ([]exchange.Order, bool) {
		c.tradeFor(time.Second / 2)
		open := c.exchange.openOrders(c.t)
		return open, len(open) == count
	})
}

// tradeFor makes two trades a second, at a price that fills no order.
func (c haltCluster) tradeFor(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); time.Sleep(time.Second / 2) {
		c.exchange.trade(c.t, nextTradeID(c.exchange), "0.5")
	}
}

// wantHalted checks that the exchange has got no order since a time, that all nodes say why, and that a resume ends this.
func (c haltCluster) wantHalted(since time.Time, texts ...string) {
	c.t.Helper()
	if sent := c.orders.since(since); len(sent) > 0 {
		c.t.Fatalf("orders during the halt: %+v", sent)
	}
	for _, r := range c.nodes {
		wantTexts(c.t, r.problems(c.t, "halted"), append(texts, "news", "'hedgehog resume'")...)
	}
	c.halt("n3", strategy.NotHalted)
	c.wantTrading()
}

// wantTrading checks that the buy order outlasts a comparison of the replicas.
func (c haltCluster) wantTrading() {
	c.t.Helper()
	c.awaitPurchase()
	c.tradeFor(12 * time.Second)
	for name, r := range c.nodes {
		if open, halt := c.exchange.openOrders(c.t), r.problems(c.t, "halted"); len(open) != 1 || halt != "" {
			c.t.Fatalf("open orders %+v, and %s reports %q; want a buy order and no halt", open, name, halt)
		}
	}
}

// copyOf restarts a node, and returns a copy of its data directory.
func (c haltCluster) copyOf(name string) string {
	c.t.Helper()
	c.stop(name)
	dir := filepath.Join(c.t.TempDir(), "copy")
	if err := os.CopyFS(dir, os.DirFS(c.dirs[name])); err != nil {
		c.t.Fatal(err)
	}
	c.start(name)
	c.waitForVoters("n1", "n2", "n3")
	return dir
}

func (c haltCluster) stopAllNodes() {
	c.stopAll()
	clear(c.nodes)
}

// The halt is committed by n1 and n2. Then n2 forgets it, and forms a majority with n3.
func TestHaltOutlivesAVoterWithAnOldCopy(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startHaltCluster(t)
		old := c.copyOf("n2")
		c.stop("n3")
		c.halt("n1", strategy.HaltBuying)
		for range 100 { // the log of n1 stays longer than the cluster's
			if _, err := c.nodes["n1"].SetLimits(t.Context(), strategy.Limits{}); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Millisecond)
		}
		c.stopAllNodes()
		c.dirs["n2"] = old
		c.open("n2", "n3")
		c.open("n3", "n2")
		c.waitForVoters("n2", "n3")

		returned := time.Now()
		c.open("n1", "n2", "n3")
		c.tradeFor(20 * time.Second)
		c.waitForVoters("n1", "n2", "n3")
		wantTexts(t, c.nodes["n2"].problems(t, "rebuilt"), "Node n1 has been rebuilt")
		c.wantHalted(returned, "restored", "n1")
	})
}

func TestHaltOutlivesReplicasThatLackIt(t *testing.T) {
	for name, tt := range map[string]struct{ lacking, running []string }{
		"the majority": {[]string{"n2", "n3"}, []string{"n2", "n3", "n1"}},
		"one of two":   {[]string{"n3"}, []string{"n3", "n1"}},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startHaltCluster(t)
				c.halt("n1", strategy.HaltBuying)
				halted := time.Now()
				c.stopAllNodes()
				for _, name := range tt.lacking {
					c.editDatabase(name, `DELETE FROM documents WHERE name = 'halt'`)
					if err := os.RemoveAll(filepath.Join(c.dirs[name], "halt.json")); err != nil {
						t.Fatal(err)
					}
				}
				for _, name := range tt.running {
					c.open(name, tt.running...)
				}
				c.tradeFor(15 * time.Second)
				c.wantHalted(halted, "restored", "n1")
			})
		})
	}
}

func TestHaltOutlivesItsLossOnRunningNodes(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startHaltCluster(t)
		c.halt("n1", strategy.HaltBuying)
		halted := time.Now()
		for _, name := range []string{"n2", "n3"} {
			c.editDatabase(name, `DELETE FROM documents WHERE name = 'halt'`)
		}
		c.tradeFor(15 * time.Second)
		c.wantHalted(halted, "restored")
	})
}

// The node that knows the halt must be reset before it can join.
func TestHaltOutlivesARecoveryFromANodeThatLacksIt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startHaltCluster(t)
		c.stop("n3")
		c.halt("n1", strategy.HaltSell)
		c.stopAllNodes()
		if _, err := node.Recover(t.Context(), c.dirs["n3"], "n3"); err != nil {
			t.Fatal(err)
		}
		c.open("n3")
		c.waitForVoters("n3")
		c.awaitPurchase()
		c.buy()

		wantTexts(t, startError(t, c.configOf("n1", "n3")).Error(), "hedgehog cluster reset", "has a halt")
		if err := os.RemoveAll(filepath.Join(c.dirs["n1"], "halt.json")); err != nil { // as with release 0.9
			t.Fatal(err)
		}
		c.reset("n1")
		returned := time.Now()
		c.open("n1", "n3")
		c.tradeFor(2 * time.Second)
		wantTexts(t, c.nodes["n3"].problems(t, "halted"), "restored", "n1", "without its sale")
		c.sell("0.6", 1)
		c.tradeFor(5 * time.Second)
		c.wantHalted(returned) // a sale at the market price would be an order too
	})
}

func TestResumedHaltDoesNotReturnWithAnOldNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startHaltCluster(t)
		c.halt("n1", strategy.HaltBuying)
		old := c.copyOf("n2")
		c.halt("n1", strategy.NotHalted)
		c.stop("n2")
		c.dirs["n2"] = old
		c.start("n2")
		c.waitForVoters("n1", "n2", "n3")
		// The log corrects n2, but not a replica that has missed the resume.
		c.tamper("n3", `UPDATE documents SET document = json_set(document, '$.level', 'halt', '$.time', document ->> 'time' - 1) WHERE name = 'halt'`)
		c.wantTrading()
	})
}

func TestHaltStaysInItsCluster(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, serveExchange(t, sim.DefaultConfig(exchangetest.RealMarket(t, "XRPUSDT"))), "n1")
		if _, err := c.any().Halt(t.Context(), api.Halt{Level: strategy.HaltBuying}); err != nil {
			t.Fatal(err)
		}
		c.stop("n1")
		c.reset("n1")
		c.start("n1")
		c.waitForNodes(1)
		c.tradeOneChunk()
		c.buy()
	})
}
