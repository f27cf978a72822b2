package integration_test

import (
	"database/sql"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/node/member/backup"
)

// tamper stops a node, changes its database with SQL, and starts it again.
func (c *testCluster) tamper(name string, statements ...string) {
	c.t.Helper()
	c.stop(name)
	c.editDatabase(name, statements...)
	c.start(name)
}

// editDatabase changes the database of a node with SQL.
func (c *testCluster) editDatabase(name string, statements ...string) {
	c.t.Helper()
	db, err := sql.Open("sqlite", filepath.Join(c.dirs[name], "hedgehog.db"))
	if err != nil {
		c.t.Fatal(err)
	}
	for _, statement := range statements {
		result, err := db.ExecContext(c.t.Context(), statement)
		for end := time.Now().Add(5 * time.Second); err != nil && strings.Contains(err.Error(), "SQLITE_BUSY") && time.Now().Before(end); {
			time.Sleep(time.Millisecond) // SQLite's own timeout would let no virtual time pass
			result, err = db.ExecContext(c.t.Context(), statement)
		}
		if err != nil {
			c.t.Fatal(err)
		}
		if changed, err := result.RowsAffected(); err != nil || changed == 0 {
			c.t.Fatalf("%s has changed nothing: %v", statement, err)
		}
	}
	if err := db.Close(); err != nil {
		c.t.Fatal(err)
	}
}

// otherBudget returns SQL that changes the budgets of all books.
func otherBudget(budget string) string {
	return `UPDATE books SET settings = json_set(settings, '$.budget', '` + budget + `')`
}

func TestNodeThatDiffersFromTheMajorityGivesUpSymbolsLeadershipAndVote(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		symbols := sixSymbols[:3]
		c := startCluster(t, newActiveExchange(t, symbols...), "n1", "n2", "n3")
		c.startTrading(symbols...)
		c.useUpRebuilds("n3")
		c.tamper("n3", otherBudget("777"))
		c.waitForVoters("n1", "n2", "n3")
		if _, err := c.any().ChangeNode(t.Context(), "transfer-leader", api.NodeRequest{Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		time.Sleep(20 * time.Second)
		for name, r := range c.nodes {
			problems := r.problems(t, "replica")
			wantTexts(t, problems, "Node n3 differs", "settings", "hedgehog cluster reset")
			s := r.clusterStatus(t)
			if strings.Count(problems, "Node") != 1 || !s.Quorum || s.Nodes[2].Role != api.RoleNonVoter || !s.Nodes[2].Excluded {
				t.Errorf("%s: %+v, %q; want only n3 excluded, without a vote", name, s, problems)
			}
		}
		c.stop("n3")
		c.start("n3") // a restart does not help
		time.Sleep(12 * time.Second)
		if owners := c.owners(); slices.Contains(slices.Collect(maps.Values(owners)), "n3") {
			t.Errorf("owners %v", owners)
		}
		wantTexts(t, c.nodes["n3"].log.String(), "hedgehog cluster reset", "replica not rebuilt")
		if status, body := c.nodes["n3"].fetch(t, "/readyz", ""); status != http.StatusServiceUnavailable || !strings.Contains(body, "differs") {
			t.Errorf("/readyz: %d %s", status, body)
		}
		c.waitForTrading(symbols...)

		c.stop("n3")
		c.reset("n3")
		if err := os.RemoveAll(filepath.Join(c.dirs["n3"], "differed")); err != nil {
			t.Fatal(err)
		}
		c.start("n3")
		c.waitForVoters("n1", "n2", "n3")
		time.Sleep(25 * time.Second)
		if problems, owners := c.any().problems(t, "replica"), c.owners(); problems != "" || !slices.Contains(slices.Collect(maps.Values(owners)), "n3") {
			t.Errorf("after the reset: problems %q, owners %v", problems, owners)
		}
	})
}

func TestNodeThatStartsWithAWrongStateSendsNoOrder(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, "XRPUSDT") // c.env is that of n3
		if _, err := c.nodes["n1"].Pin(t.Context(), api.PinRequest{Symbols: []string{"XRPUSDT"}, Node: "n3"}); err != nil {
			t.Fatal(err)
		}
		c.tradeFor(3*time.Second, "0.5") // for the move
		c.buyWithTrailingStop()
		c.tradeFor(5*time.Second, "0.49") // 2 % below the high
		c.useUpRebuilds("n3")
		c.tamper("n3", `UPDATE books SET settings = json_set(settings, '$.trailing_stop', '0.01')`)
		c.tradeFor(25*time.Second, "0.49")
		if sales := c.accepted(exchange.Sell); len(sales) > 0 {
			t.Fatalf("sales %+v above the stop of 5 %%", sales)
		}
		c.tradeFor(2*time.Second, "0.41")
		if sales := c.accepted(exchange.Sell); len(sales) != 1 || sales[0].UserAgent == "n3" {
			t.Errorf("sales %+v, want one from another node", sales)
		}
	})
}

// Its backups would be the latest for a restore, and its checks would replace those of the other nodes.
func TestNodeThatDiffersWritesNoBackupsAndChecksNoBooks(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c, backups := startFaultyCluster(t, "XRPUSDT"), t.TempDir() // c.env is that of n3
		c.buyWithTrailingStop()
		c.change = func(config *node.Config) {
			config.Profile, config.BackupDir, config.BackupEvery = "lan", backups, 5*time.Second
		}
		c.useUpRebuilds("n3")
		c.tamper("n3", otherBudget("777"))
		c.tradeFor(25*time.Second, "0.5")
		wantTexts(t, c.nodes["n1"].problems(t, "replica"), "Node n3 differs")
		excluded := time.Now()
		for _, f := range c.faults {
			f.route.lists.Store(0)
		}
		c.tradeFor(40*time.Second, "0.5")
		if files, err := backup.List(backups); err != nil || len(files) == 0 || files[0].Time.After(excluded) {
			t.Errorf("backups %v, %v; want only some from before %s", files, err, excluded)
		}
		for name, f := range c.faults {
			if lists := f.route.lists.Load(); (lists == 0) != (name == "n3") {
				t.Errorf("%s has read the open orders %d times", name, lists)
			}
		}
		if _, err := c.nodes["n1"].Assign(t.Context(), api.AssignRequest{Symbols: []string{"XRPUSDT"}, Node: "n3"}); !hasStatus(err, http.StatusConflict) {
			t.Errorf("assign to the excluded node: %v, want a refusal", err)
		}
	})
}

func TestReplicasWithoutAMajorityRaiseAProblemAndKeepTheirSymbols(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		symbols := sixSymbols[:3]
		c := startCluster(t, newActiveExchange(t, symbols...), "n1", "n2", "n3")
		c.startTrading(symbols...)
		c.stop("n3")
		c.tamper("n2", otherBudget("777"))
		time.Sleep(25 * time.Second)
		c.waitForVoters("n1", "n2")
		wantTexts(t, c.any().problems(t, "replica"), "n1, n2 do not have the same state")
		c.waitForTrading(symbols...)
		if owners := slices.Collect(maps.Values(c.owners())); !slices.Contains(owners, "n1") || !slices.Contains(owners, "n2") {
			t.Errorf("owners %v, want both nodes", owners)
		}
		if kept := append(c.discarded("n1"), c.discarded("n2")...); len(kept) > 0 {
			t.Errorf("set aside without a majority: %v", kept)
		}

		c.start("n3") // it decides
		time.Sleep(25 * time.Second)
		if problems := c.any().problems(t, "replica") + c.any().problems(t, "rebuilt"); !strings.HasPrefix(problems, "Node n2 has been rebuilt") || strings.Contains(problems, "\n") {
			t.Errorf("problems %q, want only that n2 has been rebuilt", problems)
		}
	})
}
