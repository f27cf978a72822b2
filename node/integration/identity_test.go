package integration_test

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/peer"
	"hedgehog/exchange"
	"hedgehog/node"
	"hedgehog/node/api"
	"hedgehog/storage/sqlite"
	"hedgehog/strategy"
)

// bindOf returns the fixed gossip address of a node with a name such as n1.
func bindOf(name string) string {
	number, _ := strconv.Atoi(name[1:])
	return "127.0.0.1:" + strconv.Itoa(500+2*number)
}

// atFixedAddress gives a node the same ports at each start, as on a server.
func atFixedAddress(c *node.Config) { c.Bind = bindOf(c.Name) }

// configOf returns the change that configures a node of the cluster, which joins the named ones.
func (c *testCluster) configOf(name string, join ...string) func(*node.Config) {
	return func(config *node.Config) {
		config.Name, config.DataDir, config.Exchange, config.Secret = name, c.dirs[name], c.exchange.url, c.secret
		for _, other := range join {
			config.Join = append(config.Join, bindOf(other))
		}
		c.change(config)
	}
}

// open starts a node that joins the named ones, and waits only until it listens.
func (c *testCluster) open(name string, join ...string) {
	c.t.Helper()
	c.nodes[name] = openNode(c.t, "", c.env, c.configOf(name, join...))
}

// reset discards the replicated state of a stopped node.
func (c *testCluster) reset(name string) {
	c.t.Helper()
	if err := node.Reset(c.t.Context(), c.dirs[name], func(node.ResetState) error { return nil }); err != nil {
		c.t.Fatal(err)
	}
}

// waitForVoters waits until the named nodes are the living voters, as seen by all running nodes.
func (c *testCluster) waitForVoters(want ...string) {
	c.t.Helper()
	for name, r := range c.nodes {
		waitFor(c.t, name+" to see the voters "+strings.Join(want, ", "), func() (api.ClusterStatus, bool) {
			s, err := r.Cluster(c.t.Context())
			return s, err == nil && s.Quorum && slices.Equal(votersOf(s), want)
		})
	}
}

func votersOf(s api.ClusterStatus) (names []string) {
	for _, n := range s.Nodes {
		if n.State == api.StateAlive && !n.Excluded && (n.Role == api.RoleLeader || n.Role == api.RoleVoter) {
			names = append(names, n.Name)
		}
	}
	return names
}

// problems returns the texts of the issues of a kind.
func (r *testNode) problems(t *testing.T, kind string) string {
	t.Helper()
	overview, err := r.Overview(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	var texts []string
	for _, i := range overview.Issues {
		if i.Kind == kind {
			texts = append(texts, i.Text)
		}
	}
	return strings.Join(texts, "\n")
}

func wantTexts(t *testing.T, got string, want ...string) {
	t.Helper()
	for _, text := range want {
		if !strings.Contains(got, text) {
			t.Errorf("%q lacks %q", got, text)
		}
	}
}

func TestVoterWithAnEmptyDiskElectsNoOutdatedNode(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		c.stop("n3")
		if _, err := c.nodes["n1"].Halt(t.Context(), api.Halt{Level: strategy.HaltBuying}); err != nil {
			t.Fatal(err)
		}
		c.stop("n2")
		c.stop("n1")
		c.dirs["n2"] = t.TempDir()
		c.open("n3", "n1", "n2")
		c.open("n2", "n1", "n3")
		time.Sleep(time.Minute)
		status, err := c.nodes["n3"].Cluster(t.Context())
		if err != nil || status.Quorum || !slices.Equal(votersOf(status), []string{"n3"}) {
			t.Fatalf("status %+v, %v; want no quorum, and only the vote of n3", status, err)
		}
		wantTexts(t, c.nodes["n3"].problems(t, "no leader"), "cluster recover")
		wantTexts(t, c.nodes["n3"].problems(t, "node refused"), "n2 has a new data directory")
		if _, err := c.nodes["n2"].Cluster(t.Context()); err == nil || !strings.Contains(err.Error(), "cluster recover") {
			t.Errorf("the empty node answers %v, want the advice to recover", err)
		}

		c.open("n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		c.stop("n1") // the new vote counts
		c.waitForVoters("n2", "n3")
		for name, r := range c.nodes {
			if a, err := r.Account(t.Context()); err != nil || a.Halt.Level != strategy.HaltBuying {
				t.Errorf("%s has the halt %+v, %v", name, a.Halt, err)
			}
		}
	})
}

func TestFirstNodeThatReturnsEmptyStopsAndSaysHowToJoin(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newActiveExchange(t, sixSymbols...), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		c.startTrading(sixSymbols...)
		c.stop("n1")
		c.dirs["n1"] = t.TempDir()
		for range 2 { // systemd starts it again
			wantTexts(t, startError(t, c.configOf("n1")).Error(), "hedgehog cluster reset --data-dir "+c.dirs["n1"], "--join 127.0.0.1:50")
		}
		wantTexts(t, startError(t, c.configOf("n1", "n2")).Error(), "hedgehog cluster reset")
		c.waitForTrading(sixSymbols...)
		c.reset("n1")
		c.open("n1", "n2")
		c.waitForVoters("n1", "n2", "n3")
	})
}

func TestClusterThatTradesIsNotStoppedByAFormerOne(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newActiveExchange(t, "XRPUSDT"), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		for _, name := range []string{"n3", "n2", "n1"} {
			c.stop(name)
		}
		c.dirs["n1"] = t.TempDir()
		c.start("n1")
		c.startTrading("XRPUSDT")
		c.open("n2", "n1")
		time.Sleep(time.Minute)
		for name, quorum := range map[string]bool{"n1": true, "n2": false} {
			if s, err := c.nodes[name].Cluster(t.Context()); err != nil || s.Quorum != quorum || !slices.Equal(votersOf(s), []string{name}) {
				t.Errorf("%s: %+v, %v; want its own vote only, and the quorum %v", name, s, err, quorum)
			}
		}
	})
}

func TestNodesFromBeforeARecoveryStopUntilTheyAreReset(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newActiveExchange(t, "XRPUSDT"), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		c.startTrading("XRPUSDT")
		for _, name := range []string{"n3", "n2", "n1"} {
			c.stop(name)
		}
		if _, err := node.Recover(t.Context(), c.dirs["n3"], "n3"); err != nil {
			t.Fatal(err)
		}
		c.open("n3")
		c.waitForVoters("n3")
		advice := []string{"recovered or restored", "hedgehog cluster reset", "--join " + bindOf("n3")}
		wantTexts(t, startError(t, c.configOf("n1", "n2", "n3")).Error(), advice...)
		wantTexts(t, startError(t, c.configOf("n2")).Error(), advice...) // only Raft knows n3
		c.waitForVoters("n3")

		c.stop("n3")
		wantTexts(t, startError(t, c.configOf("n1", "n2", "n3")).Error(), advice...)
		c.open("n3")
		for _, name := range []string{"n1", "n2"} {
			c.reset(name)
			c.open(name, "n3")
		}
		c.waitForVoters("n1", "n2", "n3")
		c.waitForTrading("XRPUSDT")
	})
}

func TestQuietBookWaitsOnlyOnceAfterARecovery(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startFaultyCluster(t, "XRPUSDT")
		c.buyWithTrailingStop()
		for _, name := range []string{"n3", "n2", "n1"} {
			c.stop(name)
		}
		if _, err := node.Recover(t.Context(), c.dirs["n1"], "n1"); err != nil {
			t.Fatal(err)
		}
		c.start("n1")
		c.tradeFor(70*time.Second, "0.5")
		c.stop("n1")
		c.start("n1")
		c.tradeFor(10*time.Second, "0.41")
		if sales := c.accepted(exchange.Sell); len(sales) != 1 {
			t.Errorf("sales %+v, want one within 10 s of the second start", sales)
		}
	})
}

func TestNodeFromBeforeARestoreStops(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		backups := t.TempDir()
		c := startClusterWith(t, newExchange(t), func(config *node.Config) {
			atFixedAddress(config)
			if config.Name == "n1" {
				config.BackupDir = backups
			}
		}, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		time.Sleep(2 * time.Minute)
		for _, name := range []string{"n3", "n2", "n1"} {
			c.stop(name)
		}
		c.dirs["n1"] = t.TempDir()
		if _, err := node.Restore(t.Context(), node.RestoreConfig{Source: backups, DataDir: c.dirs["n1"], Name: "n1"}); err != nil {
			t.Fatal(err)
		}
		c.open("n1")
		wantTexts(t, startError(t, c.configOf("n2")).Error(), "recovered or restored", "--join "+bindOf("n1"))
		c.waitForVoters("n1")
	})
}

func TestCloneOfARunningNodeIsRefused(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		c.stop("n3")
		clone := filepath.Join(t.TempDir(), "clone")
		if err := os.CopyFS(clone, os.DirFS(c.dirs["n3"])); err != nil {
			t.Fatal(err)
		}
		c.open("n3", "n1")
		c.waitForVoters("n1", "n2", "n3")
		for _, dir := range []string{clone, t.TempDir()} {
			err := startError(t, func(config *node.Config) {
				c.configOf("n3", "n1")(config)
				config.DataDir, config.Bind = dir, bindOf("n4")
			})
			wantTexts(t, err.Error(), "another node has this name", "--name")
		}
		c.waitForVoters("n1", "n2", "n3")
	})
}

func TestUpgradedClusterRefusesConnectionsWithoutClaims(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1")
		time.Sleep(time.Second)
		id, err := peer.NewIdentity(c.secret, "n2", time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if answer, err := c.postAs(id, "/dismiss", "{}"); err == nil {
			t.Errorf("the call was answered with status %d", answer)
		}
		wantTexts(t, c.nodes["n1"].log.String(), "n2 runs an earlier release")
	})
}

func TestResetNeedsAStoppedNodeAndAConfirmation(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newActiveExchange(t, "XRPUSDT"), "n1")
		c.startTrading("XRPUSDT")
		time.Sleep(5 * time.Second)
		trades, err := c.any().Trades(t.Context(), "XRPUSDT", 1000)
		if err != nil || len(trades) == 0 {
			t.Fatalf("%d trades, %v", len(trades), err)
		}
		refused := errors.New("not confirmed")
		refuse := func(s node.ResetState) error {
			if !slices.Equal(s.Members, []string{"n1"}) || s.Symbols != 1 {
				t.Errorf("the state to discard is %+v", s)
			}
			return refused
		}
		if err := node.Reset(t.Context(), c.dirs["n1"], refuse); !errors.Is(err, sqlite.ErrLocked) {
			t.Errorf("running node: %v", err)
		}
		if err := node.Reset(t.Context(), t.TempDir(), refuse); !errors.Is(err, node.ErrNoCluster) {
			t.Errorf("empty directory: %v", err)
		}
		c.stop("n1")
		for range 2 {
			if err := node.Reset(t.Context(), c.dirs["n1"], refuse); !errors.Is(err, refused) {
				t.Errorf("without a confirmation: %v", err)
			}
		}
		c.reset("n1")
		c.start("n1")
		c.waitForNodes(1)
		kept, err := c.any().Trades(t.Context(), "XRPUSDT", 1000)
		if owners := c.owners(); err != nil || len(owners) > 0 || len(kept) < len(trades) {
			t.Errorf("owners %v, and %d of %d trades, %v; want no symbols and all trades", owners, len(kept), len(trades), err)
		}
	})
}

// expectThree configures a node to found a cluster with two others.
func expectThree(c *node.Config) {
	atFixedAddress(c)
	c.BootstrapExpect = 3
}

// newCluster returns a cluster whose nodes have data directories, but do not run yet.
func newCluster(t *testing.T, change func(*node.Config), names ...string) *testCluster {
	t.Helper()
	c := startClusterWith(t, newExchange(t), change)
	for _, name := range names {
		c.dirs[name] = t.TempDir()
	}
	return c
}

// waitForError waits until a node answers queries with an error that has the text.
func (r *testNode) waitForError(t *testing.T, text string) {
	t.Helper()
	waitFor(t, "the error "+text, func() (any, bool) {
		_, err := r.Cluster(t.Context())
		return err, err != nil && strings.Contains(err.Error(), text)
	})
}

func TestNodesWithTheSameConfigurationFoundOneCluster(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		names := []string{"n1", "n2", "n3"}
		c := newCluster(t, expectThree, names...)
		c.open("n3", names...)
		c.open("n1", names...)
		time.Sleep(time.Minute)
		c.nodes["n1"].waitForError(t, "waits for 3 nodes with --bootstrap-expect 3, and has met n1, n3")
		c.open("n2", names...)
		c.waitForVoters(names...)
		id := c.nodes["n1"].clusterStatus(t).ClusterID

		c.stop("n1")
		c.dirs["n1"] = t.TempDir()
		c.open("n1", names...)
		c.waitForVoters(names...)
		for name, r := range c.nodes {
			if got := r.clusterStatus(t).ClusterID; got != id || id == "" {
				t.Errorf("%s is in the cluster %q, want %q", name, got, id)
			}
		}
	})
}

func TestNewNodesFoundNothingBesideAPeerWithACluster(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		names := []string{"n1", "n2", "n3", "n4"}
		c := newCluster(t, atFixedAddress, names...)
		c.change = expectThree
		c.open("n1", names...)
		c.open("n2", names...)
		time.Sleep(time.Second) // they have met, and stop trying other addresses
		c.change = atFixedAddress
		c.open("n4")
		c.waitForClusterOf("n4", "n4")
		c.change = expectThree
		c.open("n3", "n1")
		c.waitForClusterOf("n4", names...)
	})
}

// waitForClusterOf waits until the named nodes have the id of the founder's cluster.
func (c *testCluster) waitForClusterOf(founder string, names ...string) {
	c.t.Helper()
	for _, name := range names {
		waitFor(c.t, name+" to join "+founder, func() ([]string, bool) {
			want, _ := c.nodes[founder].Cluster(c.t.Context())
			got, err := c.nodes[name].Cluster(c.t.Context())
			return []string{got.ClusterID, want.ClusterID}, err == nil && got.Quorum && got.ClusterID == want.ClusterID
		})
	}
}

func TestNewNodesThatWaitForEachOtherSayHowToFoundACluster(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		names := []string{"n1", "n2", "n3"}
		c := newCluster(t, atFixedAddress, names...)
		c.open("n1", names...)
		c.nodes["n1"].waitForError(t, "no node answers at")
		c.open("n2", names...)
		c.open("n3", names...)
		c.nodes["n1"].waitForError(t, "start one of them without --join, or all with --bootstrap-expect 3")
	})
}

func TestJoiningTheAPIPortSaysWhatJoinNeeds(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1")
		err := startError(t, func(config *node.Config) {
			config.Name, config.DataDir, config.Exchange, config.Secret = "n2", t.TempDir(), c.exchange.url, c.secret
			config.Join = []string{c.nodes["n1"].node.Address().String()}
		})
		wantTexts(t, err.Error(), "--join needs a node's gossip address")
	})
}
