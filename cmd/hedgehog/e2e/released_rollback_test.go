package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/exchange"
	"hedgehog/exchange/decimal"
	"hedgehog/exchange/sim"
	"hedgehog/node/api"
	"hedgehog/strategy/trader"
)

// TestReleasedNodeGoesBackAfterAnUpgrade upgrades a single node with open positions, lets it trade for a minute, and goes back with
// the manual's commands. The checker finds doubled orders in the journal: ids that are used twice, sales of more coins than a
// book has, and purchases beyond its budget.
func TestReleasedNodeGoesBackAfterAnUpgrade(t *testing.T) {
	if *releasedProgram == "" {
		t.Skip("make upgrade-check runs it, with the program of a release")
	}
	const later = "LTCUSDT" // the backup does not know it
	c := openMarket(t, []string{"BTCUSDT", "ETHUSDT", later})
	c.symbols = c.symbols[:2]
	c.profile = "lan"
	c.naive = "--set chunks=3 --stop-loss 13%" // within the exchange's price band, and beyond the swings of the price
	c.placeNode = func(m *member) {
		m.bind = commandtest.NodeAddress(t)
		m.at = runs(*releasedProgram)
	}
	c.startCluster("n1")
	c.trade()
	n1 := c.members["n1"]
	c.ask(n1, "buy", "BTCUSDT", "--spend", "100")
	c.ask(n1, "trade", "settings", "BTCUSDT", "--book", "manual", "--stop-loss", "13%")
	eventuallyEvery(t, 100*time.Millisecond, "a stop for each position", func() bool { return len(c.withoutStop()) == 0 })

	c.stop("n1")
	c.startNew("n1")
	n1.await("the cluster has been upgraded")
	upgraded := time.Now()
	c.awaitOrdersAfter(upgraded)
	c.ask(n1, "buy", "BTCUSDT", "--spend", "100")
	c.ask(n1, "buy", later, "--spend", "100")
	time.Sleep(time.Until(upgraded.Add(time.Minute)))
	c.stop("n1")
	lost := len(c.ordersOf("n1", upgraded))

	c.goBack(n1)
	restored := time.Now()
	n1.at = runs(*releasedProgram)
	c.start("n1")
	eventuallyWithin(t, 3*time.Minute, time.Second, "an alert about the coins that the backup lacks", func() bool {
		overview, err := n1.client.Overview(t.Context())
		return err == nil && slices.ContainsFunc(overview.Issues, func(i api.Issue) bool {
			return i.Kind == "coins differ" && i.Symbol == later && i.Severity != api.Notice
		})
	})
	c.ask(n1, "resume", "--yes")
	eventuallyWithin(t, 2*time.Minute, time.Second, "a purchase and a sale of each symbol", func() bool {
		sides := make(map[string]bool)
		for _, e := range c.ordersOf("n1", restored) {
			sides[fmt.Sprint(e.Symbol, e.Side)] = true
		}
		return len(sides) == 2*len(c.symbols)
	})
	eventuallyEvery(t, 100*time.Millisecond, "a stop for each other position", func() bool {
		return slices.Equal(c.withoutStop(), []string{later})
	})
	c.stop("n1")
	c.checkBalances()
	checkCounts(t, c.verifier.Counts())
	t.Logf("%d orders were newer than the backup", lost)
}

// goBack runs the manual's commands that restore the backup from before an upgrade, with the released program.
func (c *cluster) goBack(m *member) {
	c.t.Helper()
	manual, err := os.ReadFile("../../../docs/operations/upgrades.md")
	check(c.t, err)
	steps := regexp.MustCompile(`(?m)^ +cd /var/lib/hedgehog\n((?: +\S.*\n)+)`).FindSubmatch(manual)
	if steps == nil {
		c.t.Fatal("the manual has no commands to go back")
	}
	script := exec.CommandContext(c.t.Context(), "sh", "-ec", `hedgehog() { "$RELEASED" "$@"; }`+"\n"+string(steps[1]))
	script.Dir = m.dir
	script.Env = append(os.Environ(), "RELEASED="+*releasedProgram, "HEDGEHOG_DATA_DIR="+m.dir)
	if output, err := script.CombinedOutput(); err != nil {
		c.t.Fatalf("%s: %v: %s", steps[1], err, output)
	}
}

// withoutStop returns the symbol of each book that holds more coins than its open stop orders sell, according to the journal.
func (c *cluster) withoutStop() (symbols []string) {
	c.t.Helper()
	type book struct{ symbol, hash string }
	uncovered := make(map[book]decimal.Decimal)
	isOpenStop := make(map[string]bool) // by client order id
	for _, e := range c.entries() {
		id, err := trader.ParseOrderID(e.ClientOrderID)
		check(c.t, err)
		b := book{e.Symbol, id.Prefix[strings.LastIndexByte(id.Prefix, '-'):]} // a restore changes the rest of the prefix
		switch {
		case e.Event == sim.JournalFill && e.Side == exchange.Buy:
			uncovered[b] = uncovered[b].Add(e.Quantity)
		case e.Event == sim.JournalFill && !isOpenStop[e.ClientOrderID]:
			uncovered[b] = uncovered[b].Sub(e.Quantity)
		case e.Event == sim.JournalOrder && e.Type.HasStopPrice():
			isOpenStop[e.ClientOrderID] = true
			uncovered[b] = uncovered[b].Sub(e.Quantity)
		case isOpenStop[e.ClientOrderID] && (e.Event == sim.JournalCancel || e.Event == sim.JournalExpire):
			delete(isOpenStop, e.ClientOrderID)
			uncovered[b] = uncovered[b].Add(e.Quantity)
		}
	}
	remainders := decimal.New(2, -1) // commissions and rounding leave far less, and the smallest position has 2 coins
	for b, coins := range uncovered {
		if coins.GreaterThan(remainders) {
			symbols = append(symbols, b.symbol)
		}
	}
	return symbols
}
