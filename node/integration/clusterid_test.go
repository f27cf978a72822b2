package integration_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/node"
)

// readClusterID waits for the file with the cluster's id and returns its content.
func readClusterID(t *testing.T, dir string) string {
	t.Helper()
	return waitFor(t, "a cluster id in "+dir, func() (string, bool) {
		content, err := os.ReadFile(filepath.Join(dir, "cluster-id"))
		return strings.TrimSpace(string(content)), err == nil
	})
}

func TestEveryMemberStoresTheClusterID(t *testing.T) {
	inVirtualTime(t, func(t *testing.T) {
		c := startCluster(t, newExchange(t), "n1", "n2")
		id := readClusterID(t, c.dirs["n1"])
		if other := readClusterID(t, c.dirs["n2"]); other != id || id == "" {
			t.Errorf("ids %q and %q, want the same", id, other)
		}
		c.stop("n1")
		c.start("n1")
		if again := readClusterID(t, c.dirs["n1"]); again != id {
			t.Errorf("id %q after a restart, %q before", again, id)
		}
		for name, dir := range c.dirs {
			files, err := filepath.Glob(filepath.Join(dir, "cluster-id*"))
			if err != nil || len(files) != 1 {
				t.Errorf("%s has the files %v, %v; want one", name, files, err)
			}
			if info, err := os.Stat(filepath.Join(dir, "cluster-id")); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("%s: %v, %v; want mode 0600", name, info.Mode(), err)
			}
		}
	})
}

// startError runs a node that cannot start and returns its error.
func startError(t *testing.T, change func(*node.Config)) error {
	t.Helper()
	config := node.DefaultConfig()
	config.HTTP, config.Profile = "127.0.0.1:0", "local"
	change(&config)
	n, err := node.New(environment(t), config, discardLog())
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	err = n.Run(ctx)
	if err == nil {
		t.Fatal("the node started")
	}
	return err
}

func TestNodeCreatesItsClusterAfterAFailedStart(t *testing.T) {
	t.Parallel()
	taken, err := net.ListenPacket("udp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	dir := t.TempDir()
	err = startError(t, func(c *node.Config) {
		c.DataDir, c.Bind, c.Peer = dir, taken.LocalAddr().String(), "127.0.0.1:0"
	})
	if !strings.Contains(err.Error(), "--bind") {
		t.Errorf("error %v, want one with --bind", err)
	}
	checkStartsCluster(t, dir)
}

// The node can crash before it has bootstrapped Raft, or before it has recorded that in the file.
func TestNodeRecoversFromACrashWhileCreatingItsCluster(t *testing.T) {
	parallelIfThreads(t)
	for _, bootstrapped := range []bool{false, true} {
		t.Run(fmt.Sprintf("bootstrapped %v", bootstrapped), func(t *testing.T) {
			inVirtualTime(t, func(t *testing.T) {
				dir := t.TempDir()
				if bootstrapped {
					checkStartsCluster(t, dir)
				}
				if err := os.WriteFile(filepath.Join(dir, "cluster-id"), []byte("abcd founding\n"), 0o600); err != nil {
					t.Fatal(err)
				}
				checkStartsCluster(t, dir)
				if id := readClusterID(t, dir); id != "abcd" {
					t.Errorf("id %q, want the one in the file", id)
				}
			})
		})
	}
}

// checkStartsCluster checks that a node with this data directory starts a cluster of one.
func checkStartsCluster(t *testing.T, dir string) {
	t.Helper()
	c := &testCluster{t: t, nodes: make(map[string]*testNode)}
	c.nodes["n1"] = startNode(t, func(config *node.Config) { config.Exchange, config.DataDir = newExchange(t).url, dir })
	c.waitForNodes(1)
	c.stop("n1")
}
