package e2e_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// restingOrders describes the open limit orders in the exchange's journal, sorted.
func (c *cluster) restingOrders() []string {
	open := make(map[string]string)
	for _, e := range c.entries() {
		switch {
		case e.Event == sim.JournalReject || e.Type == exchange.Market:
		case e.Status.Done():
			delete(open, e.ClientOrderID)
		case e.Event == sim.JournalOrder:
			open[e.ClientOrderID] = fmt.Sprint(e.Symbol, " ", e.Side, " ", e.Quantity, " at ", e.Price)
		}
	}
	return slices.Sorted(maps.Values(open))
}

// dealPlans describes the plan of each open deal, by symbol.
func (c *cluster) dealPlans() map[string]string {
	plans := make(map[string]string)
	for _, p := range c.positions(false) {
		if p.Deal != nil {
			plans[p.Symbol] = fmt.Sprintf("%+v", *p.Deal)
		}
	}
	return plans
}

// awaitNewVersion waits until the leader has raised the cluster's version to that of this release.
func (c *cluster) awaitNewVersion() {
	c.t.Helper()
	eventually(c.t, "the new cluster version", func() bool {
		return slices.ContainsFunc(c.running(), func(m *member) bool {
			return len(m.logged("the cluster has been upgraded", time.Time{})) > 0
		})
	})
}

// The orders are far from the price, so none of them fills. Both strategies have lost before the upgrade, by the high fees of one sale.
func TestReleasedDealsAndGridsKeepTheirOrdersThroughAnUpgrade(t *testing.T) {
	if *releasedProgram == "" {
		t.Skip("make upgrade-check runs it, with the program of a release")
	}
	symbols := simulatedSymbols[:3]
	c := newCluster(t, symbols, append(zigzag(t, symbols...), "--commission", "2%"))
	c.placeNode = func(m *member) {
		m.bind, m.http = commandtest.NodeAddress(t), commandtest.NodeAddress(t)
		m.at = runs(*releasedProgram)
	}
	c.startCluster("n1", "n2", "n3")
	stopWatching := c.watchReplicas()
	defer stopWatching()
	run := func(line string) { c.command(append(strings.Fields(line), c.symbols...)...) }
	for _, book := range []string{"dca", "grid"} {
		run("trade start --strategy dca --budget 400 --set safety_orders=1 --set deviation=5% --set profit_target=10% --pause 0s --book " + book)
		eventually(t, "the purchases", func() bool { return len(c.restingOrders()) == 2*len(symbols) })
		run("trade stop --sell --book " + book)
		eventually(t, "the sales", func() bool {
			return !slices.ContainsFunc(c.positions(true), func(p *api.Position) bool { return p.End == 0 })
		})
	}
	run("trade start --book dca --strategy dca --budget 400 --set safety_orders=2 --set deviation=5% --set profit_target=10%")
	run("trade start --book grid --strategy grid --budget 400 --set levels=5 --set width=0.25")
	eventually(t, "all orders", func() bool { return len(c.restingOrders()) == 6*len(c.symbols) })
	want := c.restingOrders()

	plans := c.dealPlans()
	if len(plans) != len(symbols) {
		t.Fatalf("deals %q, want one in each symbol", plans)
	}
	wantSame := func(when string) {
		t.Helper()
		now := time.Now()
		c.awaitTrading(c.symbols...)
		c.awaitNewTrades(now)
		if got := c.restingOrders(); !slices.Equal(got, want) {
			t.Fatalf("%s, the orders are %q, want %q", when, got, want)
		}
		if got := c.dealPlans(); !maps.Equal(got, plans) {
			t.Fatalf("%s, the deals are %q, want %q", when, got, plans)
		}
	}
	for _, name := range []string{"n1", "n2", "n3"} {
		c.stop(name)
		c.members[name].at = environment{}
		c.start(name)
		c.awaitMembers(3)
		c.ask(c.members[name], append([]string{"cluster", "pin", "--node", name, "--wait"}, c.symbols...)...)
		wantSame("after the upgrade of " + name)
	}
	c.awaitNewVersion()
	c.command("trade", "settings", c.symbols[0], "--book", "dca", "--budget", "900", "--set", "deviation=7%")
	run("trade finish --book dca")
	wantSame("after new settings")
}
