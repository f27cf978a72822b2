package integration_test

import (
	"database/sql"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hedgehog/cluster/peer"
	"hedgehog/node"
	"hedgehog/storage"
	"hedgehog/storage/releasedtest"
	"hedgehog/storage/replicated"
)

// dirB596399 returns the data directory of a node in a cluster of that release with the nodes n1 and n2, without tokens.
func dirB596399(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(releasedtest.Unpack(t, "b596399"), "data")
	db, err := sql.Open("sqlite", filepath.Join(dir, "hedgehog.db"))
	if err != nil {
		t.Fatal(err)
	}
	_, err = db.ExecContext(t.Context(), `DELETE FROM tokens; INSERT INTO members (name, zone, weight, draining, address, joined_time) VALUES ('n2', '', 1, 0, '127.0.0.1:1', 1)`)
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "raft", "log", "any"), "cannot be read")
	return dir
}

func TestNodesOfReleaseB596399JoinAgainAndKeepTheirTrades(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		secret, err := peer.NewSecret()
		if err != nil {
			t.Fatal(err)
		}
		c := &testCluster{
			t: t, exchange: newActiveExchange(t, "BTCUSDT", "XRPUSDT"), secret: secret, env: environment(t), nodes: make(map[string]*testNode),
			dirs: map[string]string{"n1": dirB596399(t), "n2": dirB596399(t)},
		}
		config := node.DefaultConfig()
		config.Name, config.DataDir, config.HTTP, config.Exchange = "n1", c.dirs["n1"], "127.0.0.1:0", c.exchange.url
		undecided, err := node.New(environment(t), config, discardLog())
		if err != nil {
			t.Fatal(err)
		}
		// Each node would begin a cluster of its own, and trade the same symbols.
		if err := undecided.Run(t.Context()); err == nil || !strings.Contains(err.Error(), "hedgehog cluster recover") {
			t.Errorf("start without a decision: %v, want an error with the command", err)
		}
		state, err := node.Recover(t.Context(), c.dirs["n1"], "n1")
		if err != nil || !state.Converted || !slices.Equal(state.Others, []string{"n2"}) {
			t.Fatalf("recover: %+v, %v", state, err)
		}
		c.start("n1")
		c.start("n2")
		c.waitForNodes(2)
		for range 2 { // also after a restart
			db, err := storage.OpenReadOnly(t.Context(), filepath.Join(c.dirs["n2"], "hedgehog.db"))
			if err != nil {
				t.Fatal(err)
			}
			waitFor(t, "n2 to have the state of n1", func() (replicated.ClusterState, bool) {
				s, err := db.Replicated.ClusterState(t.Context())
				return s, err == nil && len(s.Members) == 2 && s.Generation > 1
			})
			settings, err := db.Replicated.Settings(t.Context(), "BTCUSDT")
			if book, exists := settings.Book("naive"); err != nil || !exists || book.Params["profit_target"].String() != "0.003" {
				t.Errorf("settings %+v, %v, want those of the former cluster", settings, err)
			}
			if stats, err := db.Market.TradeStats(t.Context(), "BTCUSDT"); err != nil || stats.Count < 2500 {
				t.Errorf("trades on n2: %+v, %v", stats, err)
			}
			if err := db.Close(); err != nil {
				t.Fatal(err)
			}
			c.stop("n2")
			c.start("n2")
			c.waitForNodes(2)
		}
	})
}
