package e2e_test

import (
	"bufio"
	"bytes"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/node/process/release"
)

// build builds the program with the given version and returns its path.
func build(t testing.TB, version string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "hedgehog")
	c := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-o", path,
		"-ldflags", "-w -X hedgehog/cmd/hedgehog/program.release="+version, "hedgehog/cmd/hedgehog")
	if out, err := c.CombinedOutput(); err != nil {
		t.Fatalf("build: %v: %s", err, out)
	}
	return path
}

// runs returns an environment in which processes run the program at the path instead of the test binary.
func runs(path string) environment {
	return environment{start: func(c *exec.Cmd) error {
		c.Path, c.Args[0] = path, path
		return c.Start()
	}}
}

// TestClusterIsUpgradedWhileItTrades checks that "hedgehog cluster upgrade" guides an administrator through
// an upgrade, and that trading continues in the meantime. Both versions are built from the same source.
func TestClusterIsUpgradedWhileItTrades(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program twice")
	}
	upgradeFromEachNode(t, build(t, "1.0.0"), runs(build(t, "1.1.0")), "1.1.0")
}

func TestReleasedClusterIsUpgradedWhileItTrades(t *testing.T) {
	if *releasedProgram == "" {
		t.Skip("make upgrade-check runs it, with the program of a release")
	}
	upgradeFromEachNode(t, *releasedProgram, environment{}, ownVersion)
}

// upgradeFromEachNode upgrades three clusters of the program at the path: through the leader, and through each follower.
func upgradeFromEachNode(t *testing.T, path string, after environment, version string) {
	for _, through := range []string{"n1", "n2", "n3"} {
		t.Run(through, func(t *testing.T) { tradeWith(t, path).upgrade(through, after, version) })
	}
}

// ownVersion is the version of the test binary, which does not know its commit.
var ownVersion = release.Version("")

// tradeWith starts three nodes of the program at the path, and waits until they trade.
func tradeWith(t *testing.T, path string) *cluster {
	t.Helper()
	c := openMarket(t, simulatedSymbols)
	c.placeNode = func(m *member) { // fixed addresses, so that a restarted node keeps that of its API
		m.bind, m.http, m.at = commandtest.NodeAddress(t), commandtest.NodeAddress(t), runs(path)
	}
	c.startCluster("n1", "n2", "n3")
	c.trade()
	return c
}

// upgrade follows the instructions of "hedgehog cluster upgrade" on the named node, and checks the result.
func (c *cluster) upgrade(through string, after environment, version string) {
	t := c.t
	leader := c.leader()
	var processes []*daemon
	for _, m := range c.running() {
		processes = append(processes, m.daemon)
	}

	var order []string
	c.followUpgrade(through, after, version, func(m *member) {
		order = append(order, m.name)
		processes = append(processes, m.daemon)
	})
	if len(order) != 3 || order[2] != leader {
		t.Errorf("upgraded %v, want all nodes and the leader %s last", order, leader)
	}
	for _, n := range clusterStatus(t, c.any()).Nodes {
		if n.Version != version || n.Draining || n.State != "alive" {
			t.Errorf("%+v after the upgrade", n)
		}
	}
	for _, action := range []string{"drain", "undrain"} {
		url := c.members[through].url
		if out, err := program(t.Context(), t, "cluster", action, "n2", "--wait", "--node", url).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", action, err, out)
		}
		if n2 := clusterStatus(t, c.members[through]).Nodes[1]; (n2.ActiveSymbols == 0) != (action == "drain") {
			t.Errorf("%+v after %s --wait", n2, action)
		}
	}
	c.awaitTrading(c.symbols...)
	pauses := pausesOfTrading(processes)
	if len(pauses) == 0 {
		t.Fatal("no symbol has moved")
	}
	slices.Sort(pauses)
	t.Logf("%d hand-overs: median %s, at most %s", len(pauses), pauses[len(pauses)/2], pauses[len(pauses)-1])
	c.finish()
}

// followUpgrade runs "hedgehog cluster upgrade" on the named node. It restarts each node that the command names in the new
// environment, and then calls installed.
func (c *cluster) followUpgrade(through string, after environment, version string, installed func(*member)) {
	t := c.t
	upgrade := program(t.Context(), t, "cluster", "upgrade", "--to", version, "--yes", "--json", "--node", c.members[through].url)
	var stderr bytes.Buffer
	upgrade.Stderr = &stderr
	output, err := upgrade.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := upgrade.Start(); err != nil {
		t.Fatal(err)
	}
	for lines := bufio.NewScanner(output); lines.Scan(); {
		var event struct{ Event, Node string }
		if err := json.Unmarshal(lines.Bytes(), &event); err != nil {
			t.Fatalf("%v: %s", err, lines.Text())
		}
		if event.Event != "install" {
			continue
		}
		c.stop(event.Node)
		c.members[event.Node].at = after
		c.start(event.Node)
		installed(c.members[event.Node])
	}
	if err := upgrade.Wait(); err != nil {
		t.Fatalf("%v: %s", err, &stderr)
	}
}

// pausesOfTrading returns how long symbols had no trader while they moved between nodes, according to the
// logs.
func pausesOfTrading(processes []*daemon) (pauses []time.Duration) {
	type change struct {
		logLine
		stopped bool
	}
	var changes []change
	for _, d := range processes {
		for _, line := range d.logged("part stopped", time.Time{}) {
			if strings.HasPrefix(line.Part, "trade") {
				changes = append(changes, change{line, true})
			}
		}
		for _, line := range d.logged("trader started", time.Time{}) {
			changes = append(changes, change{line, false})
		}
	}
	slices.SortFunc(changes, func(a, b change) int { return a.Time.Compare(b.Time) })
	stopped := make(map[string]time.Time)
	for _, ch := range changes {
		since, was := stopped[ch.Symbol]
		switch {
		case ch.stopped:
			stopped[ch.Symbol] = ch.Time
		case was:
			pauses = append(pauses, ch.Time.Sub(since))
			delete(stopped, ch.Symbol)
		}
	}
	return pauses
}
