package integration_test

import (
	"compress/gzip"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/node"
	"hedgehog/node/api"
)

// discarded returns the paths of the states that rebuilds of a node have set aside.
func (c *testCluster) discarded(name string) []string {
	c.t.Helper()
	paths, err := filepath.Glob(filepath.Join(c.dirs[name], "differed", "*"))
	if err != nil {
		c.t.Fatal(err)
	}
	return paths
}

// useUpRebuilds makes a node look as if it had been rebuilt three times, so that it stays excluded when it differs.
func (c *testCluster) useUpRebuilds(name string) {
	c.t.Helper()
	for i := range 3 {
		writeFile(c.t, filepath.Join(c.dirs[name], "differed", fmt.Sprint(i)), "")
	}
}

func readGzip(t *testing.T, path string) string {
	t.Helper()
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = file.Close() }()
	r, err := gzip.NewReader(file)
	if err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(r)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestNodeThatDiffersIsRebuiltAndVotesAgain(t *testing.T) {
	for _, role := range []string{"follower", "leader"} {
		t.Run(role, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startHaltCluster(t)
				owner := c.owners()["XRPUSDT"] // it has stored the trades
				c.tradeFor(6 * time.Second)
				c.stop(owner)
				c.editDatabase(owner, otherBudget("777"))
				c.open(owner) // without --join, like a first node
				c.waitForVoters("n1", "n2", "n3")
				if role == "leader" {
					if _, err := c.nodes[owner].ChangeNode(t.Context(), "transfer-leader", api.NodeRequest{Node: owner}); err != nil {
						t.Fatal(err)
					}
				}
				others := slices.DeleteFunc([]string{"n1", "n2", "n3"}, func(name string) bool { return name == owner })
				var reduced time.Duration
				for range 60 {
					if time.Sleep(time.Second / 4); len(votersOf(c.nodes[others[0]].clusterStatus(t))) < 3 {
						reduced += time.Second / 4
					}
				}
				if reduced == 0 || reduced > 5*time.Second {
					t.Errorf("fewer than three voters for %s, want a few seconds", reduced)
				}
				kept := c.discarded(owner)
				if len(kept) != 1 || !strings.Contains(readGzip(t, kept[0]), `\"budget\":\"777\"`) {
					t.Fatalf("set aside: %v, want the state with the other budget", kept)
				}
				if _, err := node.Restore(t.Context(), node.RestoreConfig{Source: kept[0], DataDir: t.TempDir(), Name: "n1", DryRun: true}); err != nil {
					t.Error(err)
				}

				c.stop(others[0]) // the new vote counts
				c.waitForVoters(slices.Sorted(maps.Keys(c.nodes))...)
				c.buy()
				time.Sleep(12 * time.Second)
				problems := c.nodes[others[1]].problems(t, "replica") + c.nodes[others[1]].problems(t, "rebuilt")
				if !strings.HasPrefix(problems, "Node "+owner+" has been rebuilt") || strings.Contains(problems, "\n") {
					t.Errorf("problems %q, want only the warning of the rebuild", problems)
				}
				if err := os.RemoveAll(filepath.Dir(kept[0])); err != nil {
					t.Fatal(err)
				}
				if problems := c.nodes[others[1]].problems(t, "rebuilt"); problems != "" {
					t.Errorf("problems %q without the old state", problems)
				}

				c.stop(others[1])
				trades, err := c.nodes[owner].Trades(t.Context(), "XRPUSDT", 1000)
				if err != nil || len(trades) < 12 {
					t.Errorf("%d trades, %v; want those from before the rebuild", len(trades), err)
				}
			})
		})
	}
}

// The only voter is a majority of the voters, but either node can be the wrong one.
func TestOneOfTwoNodesIsNotRebuilt(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1", "n2")
		c.tradeOneChunk()
		time.Sleep(time.Second)
		c.tamper("n2", otherBudget("777"))
		time.Sleep(30 * time.Second)
		wantTexts(t, c.nodes["n1"].problems(t, "replica"), "Node n2 differs", "hedgehog cluster reset")
		if kept := c.discarded("n2"); len(kept) > 0 {
			t.Errorf("set aside: %v", kept)
		}
	})
}

func TestInterruptedRebuildContinuesAtTheNextStart(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newExchange(t), atFixedAddress, "n1", "n2", "n3")
		c.waitForVoters("n1", "n2", "n3")
		c.stop("n1")
		if err := os.Rename(filepath.Join(c.dirs["n1"], "raft"), filepath.Join(c.dirs["n1"], "raft.discarded")); err != nil {
			t.Fatal(err)
		}
		c.open("n1")
		c.waitForVoters("n1", "n2", "n3")
	})
}

func TestJoiningNodeDoesNotCopyADisputedState(t *testing.T) {
	for name, nodes := range map[string][]string{"one voter": {"n1", "n2"}, "a voter is down": {"n1", "n2", "n3"}} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startCluster(t, newExchange(t))
				copyOften(new(node.Config), &c.env)
				c.startAll(nodes...)
				c.tradeOneChunk()
				time.Sleep(5 * time.Second)
				if len(nodes) == 3 {
					c.stop("n3")
				}
				c.editDatabase("n1", otherBudget("777"))
				time.Sleep(2 * time.Minute) // a snapshot is due
				if leader := c.nodes["n2"].clusterStatus(t).Leader; leader != "n1" {
					t.Fatalf("%s leads", leader)
				}
				c.dirs["n3"] = t.TempDir()
				c.start("n3")
				time.Sleep(40 * time.Second)
				if kept := c.discarded("n2"); len(kept) > 0 {
					t.Errorf("the healthy node has discarded %v", kept)
				}
				if len(nodes) == 3 {
					wantTexts(t, c.nodes["n2"].problems(t, "rebuilt"), "Node n1 has been rebuilt")
				}
			})
		})
	}
}
