package e2e_test

import (
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/api"
	"hedgehog/strategy"
)

var oldProgram = flag.String("old", "", "test upgrades from the program `FILE`, which is too old to share a cluster with new nodes")

// tradeWithOld is tradeWith for the old program.
func tradeWithOld(t *testing.T) *cluster {
	t.Helper()
	if *oldProgram == "" {
		t.Skip("make upgrade-check runs it, with the program of an old release")
	}
	return tradeWith(t, *oldProgram)
}

// TestOldClusterIsUpgradedWithAllNodesStopped first tries the ways that must be refused.
func TestOldClusterIsUpgradedWithAllNodesStopped(t *testing.T) {
	c := tradeWithOld(t)
	wantFailure := func(o outcome, texts ...string) {
		t.Helper()
		if o.code != 1 || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(o.stderr, text) }) {
			t.Errorf("exit code %d, errors %q; want 1 and %q", o.code, o.stderr, texts)
		}
	}
	wantFailure(run(t, "cluster", "upgrade", "--yes", "--node", c.any().url), "cannot share a cluster", "stop all nodes")
	wantFailure(run(t, "node", "--name", "n4", "--data-dir", t.TempDir(), "--exchange", c.exchange, "--http", "127.0.0.1:0",
		"--bind", commandtest.NodeAddress(t), "--secret-file", c.secret(), "--profile", c.profile, "--join", c.any().advertise),
		"cannot share a cluster", "upgrade that cluster first")
	for _, n := range clusterStatus(t, c.any()).Nodes {
		if n.Draining || n.Name == "n4" && n.Role == api.RoleVoter {
			t.Errorf("%+v after the refusals", n)
		}
	}

	positions := c.positions(false)
	c.stopAll()
	stopped := time.Now()
	c.startNew("n1", "n2", "n3")
	c.awaitMembers(3)
	c.awaitTraders(c.symbols, stopped)
	c.awaitOrdersAfter(stopped)
	c.checkContinued(positions)
	c.finish()
}

// TestOldNodeIsRefused upgrades one node after the other, as if there were a rolling upgrade.
func TestOldNodeIsRefused(t *testing.T) {
	c := tradeWithOld(t)
	c.stop("n1")
	c.startNew("n1")
	upgraded := time.Now()
	eventually(t, "the old majority to keep trading", func() bool { return len(c.ordersOf("n2", upgraded))+len(c.ordersOf("n3", upgraded)) > 0 })
	eventually(t, "the upgraded node to report only that it is left out", func() bool {
		o, err := c.members["n1"].client.Overview(t.Context())
		return err == nil && len(o.Issues) == 1 && strings.HasPrefix(o.Issues[0].Text, "Most voters (n2, n3) run an earlier release")
	})

	c.stop("n2")
	c.startNew("n2")
	eventually(t, "the new nodes to own all symbols", func() bool {
		owners := c.owners()
		return len(symbolsOf(owners, "n1"))+len(symbolsOf(owners, "n2")) == len(c.symbols)
	})
	takenOver := time.Now()
	old, current := c.members["n3"], c.members["n1"]
	eventually(t, "a problem that names the old node", func() bool {
		o, err := current.client.Overview(t.Context())
		return err == nil && slices.ContainsFunc(o.Issues, func(i api.Issue) bool {
			return i.Text == "Node n3 runs an earlier release that cannot share a cluster with this one: upgrade it."
		})
	})
	c.command("trade", "settings", c.symbols[0], "--book", "naive", "--budget", "777")
	c.awaitOrdersAfter(takenOver)

	// It has received no entry of the log, and its vote makes no quorum.
	hasBudget := func() bool {
		settings, err := old.client.Symbol(t.Context(), c.symbols[0])
		return err == nil && slices.ContainsFunc(settings.Books, func(b strategy.Settings) bool { return b.Budget.String() == "777" })
	}
	c.stop("n2")
	eventually(t, "n1 to lose its quorum", func() bool { return !clusterStatus(t, current).Quorum })
	for range 30 { // several elections
		if s := clusterStatus(t, old); s.Leader != "" || clusterStatus(t, current).Quorum || hasBudget() {
			t.Fatalf("the old node takes part in the cluster: %+v", s)
		}
		time.Sleep(100 * time.Millisecond)
	}
	if orders := c.ordersOf("n3", takenOver); len(orders) > 0 {
		t.Errorf("the old node has sent %d orders", len(orders))
	}

	c.stop("n3")
	c.startNew("n3", "n2")
	c.awaitMembers(3)
	eventually(t, "the upgraded node to catch up", hasBudget)
	c.awaitTrading(c.symbols...)
	c.finish()
}

// startNew starts stopped nodes with this program.
func (c *cluster) startNew(names ...string) {
	c.t.Helper()
	for _, name := range names {
		c.members[name].at = environment{}
		c.start(name)
	}
}

// awaitOrdersAfter waits until all symbols are traded, and the exchange has accepted an order after a time. A single
// symbol can be without new orders for minutes, while its price is below all of its sell orders.
func (c *cluster) awaitOrdersAfter(after time.Time) {
	c.t.Helper()
	c.awaitTrading(c.symbols...)
	eventuallyEvery(c.t, 100*time.Millisecond, "a new order", func() bool {
		return slices.ContainsFunc(c.running(), func(m *member) bool { return len(c.ordersOf(m.name, after)) > 0 })
	})
}
