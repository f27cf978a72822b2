package e2e_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"hedgehog/exchange/exchangetest"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
)

// simulatedSymbols are the symbols of most tests with a cluster.
var simulatedSymbols = []string{"BTCUSDT", "ETHUSDT", "BNBUSDT", "SOLUSDT", "LTCUSDT"}

// TestOtherNodesTakeOver stops the leader, and then kills the next one.
func TestOtherNodesTakeOver(t *testing.T) {
	c := openMarket(t, simulatedSymbols)
	c.startCluster("n1", "n2", "n3")
	c.trade()
	c.replace("stopped", "leader", c.leader())
	c.replace("killed", "leader", c.leader())
	c.finish()
}

// TestKilledAndPausedNodesLoseNothing replays a day of trades while nodes are killed and paused. Each time,
// other nodes must take over their symbols. At the end, the exchange's journal and the nodes' databases must
// show that only owners have traded and that no data is missing.
func TestKilledAndPausedNodesLoseNothing(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts about a minute")
	}
	// All replays have the same speed, so the other symbols cannot zigzag. The replayed day fills the orders that finish waits for.
	c := openRandomMarket(t, simulatedSymbols, "--replay", exchangetest.FirstDay.File(t), "--speed", "2400")
	c.symbols = append([]string{symbol}, simulatedSymbols...)
	c.startCluster("n1", "n2", "n3")
	c.trade()
	awaitCollecting(t, c.any().database())

	c.replace("killed", "owner of the replayed symbol", c.owners()[symbol])
	c.replace("killed", "leader", c.leader())

	owners := c.awaitBalance(3)
	paused := owners[symbol]
	theirs, since := symbolsOf(owners, paused), time.Now()
	c.pause(paused)
	t.Logf("paused %s: its symbols were restored after %s", paused, c.awaitTraders(theirs, since))
	c.awaitTrading(theirs...)
	eventuallyEvery(t, 50*time.Millisecond, "the pause to be long", func() bool { return time.Since(since) > 10*time.Second })
	c.resume(paused)
	c.awaitMembers(3)

	follower := c.others(c.leader())[0]
	c.replace("killed", "follower", follower)
	c.replace("killed", "leader", c.leader())

	eventually(t, "the last replayed trade", func() bool {
		status, err := c.any().client.Status(t.Context())
		return err == nil && slices.ContainsFunc(status.Symbols, c.replayEnded)
	})
	c.awaitAdoption(symbol)
	c.finish()
}

// replace stops or kills a node that owns symbols, waits until others trade them, and starts it again.
func (c *cluster) replace(how, what, name string) {
	c.t.Helper()
	theirs := symbolsOf(c.awaitBalance(len(c.members)), name)
	c.awaitTrading(c.symbols...)
	since := time.Now()
	if how == "killed" {
		c.kill(name)
	} else {
		c.stop(name)
	}
	c.t.Logf("%s %s, the %s: its %d symbols were restored after %s", how, name, what, len(theirs), c.awaitTraders(theirs, since))
	c.awaitTrading(c.symbols...)
	c.collectOwnership()
	c.start(name)
	c.awaitMembers(len(c.members))
}

// awaitAdoption waits until every open order of the symbol at the exchange belongs to an open position. It
// ignores orders that are placed or completed while it checks.
func (c *cluster) awaitAdoption(symbol string) {
	c.t.Helper()
	eventuallyEvery(c.t, 50*time.Millisecond, "all resting orders of "+symbol+" to be in positions", func() bool {
		resting := c.openOrders(symbol)
		positions, err := c.any().client.Positions(c.t.Context(), symbol, false)
		if err != nil {
			return false
		}
		for _, p := range positions {
			for _, o := range p.Orders {
				delete(resting, o.ClientID)
			}
		}
		now := c.openOrders(symbol)
		maps.DeleteFunc(resting, func(clientID string, _ bool) bool { return !now[clientID] })
		return len(resting) == 0
	})
}

// openOrders returns the client order ids of the symbol's open orders, according to the journal.
func (c *cluster) openOrders(symbol string) map[string]bool {
	c.t.Helper()
	open := make(map[string]bool)
	for _, e := range c.entries() {
		switch {
		case e.Symbol != symbol || e.Event == sim.JournalReject:
		case e.Status.Done():
			delete(open, e.ClientOrderID)
		default:
			open[e.ClientOrderID] = true
		}
	}
	return open
}

func TestNewNodesGetTheirShareAndNothingElseMoves(t *testing.T) {
	if testing.Short() {
		t.Skip("lasts half a minute")
	}
	t.Parallel() // it mostly waits, and has no tight time limits
	c := openMarket(t, tenSymbols)
	c.profile = "wan" // nodes must not be declared dead only because the machine is busy
	c.startCluster("n1", "n2", "n3")
	c.trade()
	for i, newcomer := range []string{"n4", "n5"} {
		nodes := 4 + i
		before := c.awaitBalance(nodes - 1)
		c.start(newcomer)
		c.awaitMembers(nodes)
		after := c.awaitBalance(nodes)
		moved := 0
		for symbol, owner := range after {
			if owner != before[symbol] {
				moved++
			}
			if owner != before[symbol] && owner != newcomer {
				t.Errorf("%s joined, and %s moved from %s to %s", newcomer, symbol, before[symbol], owner)
			}
		}
		fair := (len(c.symbols) + nodes - 1) / nodes
		if moved > fair {
			t.Errorf("%s joined, and %d symbols moved, its fair share is %d", newcomer, moved, fair)
		}
		t.Logf("%s joined: %d of %d symbols moved", newcomer, moved, len(after))
	}
	c.awaitTrading(c.symbols...)
	c.finish()
}

// tenSymbols are more symbols than nodes.
var tenSymbols = append([]string{"XRPUSDT", "DOGEUSDT", "ADAUSDT", "DOTUSDT", "TRXUSDT"}, simulatedSymbols...)

func TestTwoOfFiveNodesCanFail(t *testing.T) {
	if testing.Short() {
		t.Skip("keeps the machine busy with five nodes")
	}
	c := openMarket(t, tenSymbols)
	c.startCluster("n1", "n2", "n3", "n4", "n5")
	c.trade()
	owners, leader := c.awaitBalance(5), c.leader()
	other := c.others(leader)[0]
	theirs, since := append(symbolsOf(owners, leader), symbolsOf(owners, other)...), time.Now()
	c.kill(leader)
	c.kill(other)
	t.Logf("killed %s and %s of five: their %d symbols were restored after %s", leader, other, len(theirs), c.awaitTraders(theirs, since))
	c.awaitTrading(c.symbols...)
	eventuallyEvery(t, 50*time.Millisecond, "a quorum of three", func() bool { return clusterStatus(t, c.any()).Quorum })
	c.finish()
}

// awaitBalance waits until the symbols are distributed evenly among the given number of nodes and none is
// moving. It returns the owner of each symbol.
func (c *cluster) awaitBalance(nodes int) map[string]string {
	c.t.Helper()
	var owners map[string]string
	eventuallyEvery(c.t, 50*time.Millisecond, fmt.Sprintf("%d nodes to have their share", nodes), func() bool {
		owners = c.owners()
		return balanced(owners, nodes)
	})
	return owners
}

// balanced reports whether the symbols are distributed evenly among the given number of nodes and none is
// moving.
func balanced(owners map[string]string, nodes int) bool {
	load := make(map[string]int)
	for _, owner := range owners {
		load[owner]++
	}
	loads := slices.Collect(maps.Values(load))
	return load[""] == 0 && len(load) == nodes && slices.Max(loads)-slices.Min(loads) <= 1
}

// TestNodeWithoutQuorumDoesNotTrade checks that a node without a quorum places no orders, but continues to
// collect trades and to answer queries.
func TestNodeWithoutQuorumDoesNotTrade(t *testing.T) {
	if testing.Short() {
		t.Skip("kills and waits for a quarter of a minute")
	}
	t.Parallel() // it mostly waits
	c := openMarket(t, simulatedSymbols)
	c.startCluster("n1", "n2", "n3")
	c.trade()
	last := c.leader()
	mine := symbolsOf(c.awaitBalance(3), last)
	others := c.others(last)
	for _, name := range others {
		c.kill(name)
	}
	killed := time.Now()
	left := c.members[last]
	eventuallyEvery(t, 50*time.Millisecond, last+" to miss its quorum", func() bool { return !clusterStatus(t, left).Quorum })

	// The node still stores trades that are made well after its lease has expired, and answers queries.
	const lease = 1200 * time.Millisecond // of the profile local
	for _, symbol := range mine {
		eventuallyEvery(t, 100*time.Millisecond, "trades of "+symbol+" to be stored without a quorum", func() bool {
			trades, err := left.client.Trades(t.Context(), symbol, 1)
			return err == nil && len(trades) == 1 && trades[0].TradeTime.Time().After(killed.Add(lease+2*time.Second))
		})
	}
	if positions, err := left.client.Positions(t.Context(), "", false); err != nil || len(positions) == 0 {
		t.Errorf("positions without a quorum: %d, %v", len(positions), err)
	}
	if o := run(t, "trade", "settings", mine[0], "--budget", "10", "--node", left.url); o.code != 1 {
		t.Errorf("a change without a quorum ended with code %d, %q", o.code, o.stdout)
	}
	if late := c.ordersOf(last, killed.Add(lease)); len(late) > 0 {
		t.Errorf("%d orders were accepted without a quorum, the first: %+v", len(late), late[0])
	}

	c.start(others[0])
	c.awaitTrading(c.symbols...)
	eventuallyEvery(t, 50*time.Millisecond, "a quorum of two", func() bool { return clusterStatus(t, left).Quorum })
	c.finish()
}

func TestRestartOfAllNodesKeepsTheState(t *testing.T) {
	if testing.Short() {
		t.Skip("starts six nodes")
	}
	c := openMarket(t, simulatedSymbols)
	c.startCluster("n1", "n2", "n3")
	c.trade()
	owners := c.awaitBalance(3)
	for symbol, owner := range owners { // otherwise a node that starts late gets other symbols than before
		c.command("cluster", "pin", symbol, "--node", owner, "--wait")
	}
	settings, positions := c.settings(), c.positions(false)
	for _, name := range []string{"n1", "n2", "n3"} {
		c.kill(name)
	}
	killed := time.Now()
	for _, name := range []string{"n1", "n2", "n3"} {
		c.start(name)
	}
	c.awaitMembers(3)
	c.awaitTraders(c.symbols, killed)
	c.awaitTrading(c.symbols...)
	eventuallyEvery(t, 50*time.Millisecond, "the owners of before", func() bool { return maps.Equal(c.owners(), owners) })
	if now := c.settings(); now != settings {
		t.Errorf("settings are %s, were %s", now, settings)
	}
	c.checkContinued(positions)
	c.finish()
}

// checkContinued checks that the cluster still has the positions, open or ended.
func (c *cluster) checkContinued(positions []*api.Position) {
	c.t.Helper()
	all := c.positions(true)
	for _, old := range positions {
		if !slices.ContainsFunc(all, func(p *api.Position) bool { return continues(p, old) }) {
			c.t.Errorf("position %+v has not continued", old)
		}
	}
}

// settings returns the settings of the active symbols as JSON.
func (c *cluster) settings() string {
	c.t.Helper()
	return c.command("trade", "list", "--json") + c.command("stream", "list", "--json") + c.command("collect", "list", "--json") +
		c.command("aggregate", "list", "--json")
}

func (c *cluster) positions(all bool) []*api.Position {
	c.t.Helper()
	positions, err := c.any().client.Positions(c.t.Context(), "", all)
	if err != nil || len(positions) == 0 {
		c.t.Fatalf("%d positions, %v", len(positions), err)
	}
	return positions
}
