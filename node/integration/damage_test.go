package integration_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/cluster/consensus"
	"hedgehog/node"
)

// damageLog overwrites the first book that is named in a node's Raft log.
func (c *testCluster) damageLog(name string, with []byte) {
	c.t.Helper()
	const field = `"book":"`
	paths, err := filepath.Glob(filepath.Join(c.dirs[name], "raft", "log", "*.wal"))
	if err != nil || len(paths) != 1 {
		c.t.Fatalf("files %v, %v", paths, err)
	}
	content, err := os.ReadFile(paths[0])
	at := bytes.Index(content, []byte(field))
	if at < 0 {
		c.t.Fatalf("no book in the log: %v", err)
	}
	file, openErr := os.OpenFile(paths[0], os.O_WRONLY, 0)
	_, writeErr := file.WriteAt(with, int64(at+len(field)))
	if err := errors.Join(openErr, writeErr, file.Close()); err != nil {
		c.t.Fatal(err)
	}
}

func TestOnlyTheNodeWithADamagedLogIsNamedAndRebuilt(t *testing.T) {
	parallelIfThreads(t)
	for name, with := range map[string][]byte{"a byte": {'x'}, "a sector": make([]byte, 4096)} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				symbols := sixSymbols[:3]
				c := startClusterWith(t, newActiveExchange(t, symbols...), atFixedAddress, "n1", "n2", "n3")
				c.startTrading(symbols...)
				c.waitForVoters("n1", "n2", "n3")
				time.Sleep(12 * time.Second)
				if leader := c.nodes["n2"].clusterStatus(t).Leader; leader != "n1" {
					t.Fatalf("%s leads", leader)
				}
				c.damageLog("n1", with)
				c.stop("n3")
				c.reset("n3")
				c.start("n3") // it needs the whole log
				time.Sleep(30 * time.Second)
				c.waitForVoters("n1", "n2", "n3")
				const want = "Node n1 had a damaged Raft log"
				problems := c.nodes["n2"].problems(t, "replica") + c.nodes["n2"].problems(t, "rebuilt")
				if !strings.HasPrefix(problems, want) || strings.Count(problems, "Node n") != 1 {
					t.Errorf("problems %q, want only %q", problems, want)
				}
				c.waitForTrading(symbols...)
				c.stop("n1")
				c.open("n1")
				time.Sleep(10 * time.Second)
				c.waitForVoters("n1", "n2", "n3")
			})
		})
	}
}

func TestDamagedNodeDiscardsNothingWithoutAQuorumOfOthers(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startClusterWith(t, newActiveExchange(t, sixSymbols[0]), atFixedAddress, "n1", "n2", "n3")
		c.startTrading(sixSymbols[0])
		c.waitForVoters("n1", "n2", "n3")
		time.Sleep(time.Second)
		c.stop("n3")
		c.stop("n2")
		c.damageLog("n2", make([]byte, 4096))
		c.open("n2")
		time.Sleep(20 * time.Second)
		if err := c.nodes["n2"].stop(); !errors.Is(err, consensus.ErrCorrupt) || len(c.discarded("n2")) > 0 {
			t.Fatalf("n2 ends with %v, and has discarded %v", err, c.discarded("n2"))
		}
		c.open("n3")
		c.open("n2")
		time.Sleep(20 * time.Second)
		c.waitForVoters("n1", "n2", "n3")
		wantTexts(t, c.nodes["n1"].problems(t, "rebuilt"), "Node n2 has been rebuilt")
	})
}

func TestRecoverRebuildsTheLogOfASingleNodeFromItsDatabase(t *testing.T) {
	for name, damage := range map[string]func(*testCluster){
		"zeroed end": func(c *testCluster) { c.damageLog("n1", make([]byte, 1<<20)) },
		"unreadable index": func(c *testCluster) {
			writeFile(c.t, filepath.Join(c.dirs["n1"], "raft", "log", "wal-meta.db"), strings.Repeat("garbage ", 4096))
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				c := startClusterWith(t, newActiveExchange(t, sixSymbols[0]), atFixedAddress, "n1")
				c.startTrading(sixSymbols[0])
				c.stop("n1")
				damage(c)
				if _, err := node.Recover(t.Context(), c.dirs["n1"], "n1"); err != nil {
					t.Fatal(err)
				}
				c.start("n1")
				time.Sleep(time.Minute)
				c.waitForTrading(sixSymbols[0])
				wantTexts(t, c.nodes["n1"].problems(t, "rebuilt"), "Node n1 had a damaged Raft log")
			})
		})
	}
}
