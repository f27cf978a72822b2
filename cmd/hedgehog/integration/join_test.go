package integration_test

import (
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/api"
	"hedgehog/node/member"
)

// startNode starts the node of a data directory and returns the URL of its API.
func startNode(t *testing.T, dir string, flags ...string) (*programtest.Process, string) {
	t.Helper()
	p := programtest.Start(t, append([]string{"node", "--data-dir", dir, "--http", "127.0.0.1:0"}, flags...)...)
	return p, p.Await("node started")["http"].(string)
}

// await waits until the node sees the named nodes alive, with roles.
func await(t *testing.T, url string, names ...string) {
	t.Helper()
	var seen string
	for end := time.Now().Add(20 * time.Second); time.Now().Before(end); time.Sleep(50 * time.Millisecond) {
		r := programtest.Run(t.Context(), "cluster", "status", "--json", "--node", url)
		if r.Code != program.ExitOK {
			continue
		}
		var status api.ClusterStatus
		commandtest.MustDecode(t, r.Stdout, &status)
		var alive []string
		for _, n := range status.Nodes {
			if n.State == api.StateAlive && n.Role != api.RoleNone {
				alive = append(alive, n.Name)
			}
		}
		if seen = strings.Join(alive, " "); seen == strings.Join(names, " ") && status.Quorum {
			return
		}
	}
	t.Fatalf("the nodes are %q, want %q", seen, names)
}

// pipe makes text the standard input until the test ends.
func pipe(t *testing.T, text string) {
	t.Helper()
	read, write, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := write.WriteString(text); err != nil {
		t.Fatal(err)
	}
	_ = write.Close()
	stdin := os.Stdin
	os.Stdin = read
	t.Cleanup(func() {
		os.Stdin = stdin
		_ = read.Close()
	})
}

func TestClusterOfTwoMachines(t *testing.T) {
	a, b := filepath.Join(t.TempDir(), "a"), filepath.Join(t.TempDir(), "b")
	var first api.Invitation
	commandtest.MustDecode(t, programtest.MustRun(t, "cluster", "init", "--data-dir", a, "--name", "a", "--address", commandtest.NodeAddress(t), "--uses", "1", "--json"), &first)
	nodeA, url := startNode(t, a, "--profile", "local", "--sim-symbols", "XRPUSDT")
	programtest.MustRun(t, "status", "--wait", "20s", "--node", url)

	pipe(t, first.Token+"\n")
	address := commandtest.NodeAddress(t)
	said := programtest.MustRun(t, "join", "--data-dir", b, "--name", "b", "--address", address)
	if !strings.Contains(said, "hedgehog node --data-dir "+b) {
		t.Errorf("join says %q", said)
	}
	if info, err := os.Stat(member.SavedPath(b)); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v; want mode 0600", info.Mode(), err)
	}
	saved, err := member.ReadSaved(b)
	if err != nil || saved.Settings["profile"] != "local" || saved.Settings["sim-symbols"] != "XRPUSDT" || saved.Settings["bind"] != address {
		t.Errorf("settings %v, %v", saved.Settings, err)
	}
	used := programtest.Run(t.Context(), "join", first.Token, "--data-dir", t.TempDir(), "--name", "c", "--address", commandtest.NodeAddress(t))
	programtest.CheckFailureContains(t, used, program.ExitFailure, "hedgehog cluster invite")
	if strings.Contains(used.Stderr, first.Token[:8]) {
		t.Error("the error contains the token")
	}

	_, _ = startNode(t, b)
	await(t, url, "a", "b")

	// The first node has no address to join, but remembers that of the other.
	if code := nodeA.Stop(); code != program.ExitOK {
		t.Errorf("exit code %d", code)
	}
	_, url = startNode(t, a, "--profile", "local")
	await(t, url, "a", "b")
	if r := programtest.Run(t.Context(), "cluster", "init", "--data-dir", a, "--name", "a"); r.Code == program.ExitOK || !strings.Contains(r.Stderr, "hedgehog cluster invite") {
		t.Errorf("init of a node with a cluster: %+v", r)
	}

	if said := programtest.MustRun(t, "cluster", "rotate-secret", "--yes", "--node", url); said != "new secret on a, b\n" {
		t.Errorf("rotate-secret says %q", said)
	}
	after, err := member.ReadSaved(b)
	if err != nil || len(after.Secrets) != 1 || after.Secrets[0] == saved.Secrets[0] {
		t.Errorf("b has %d secrets, or the old one, %v", len(after.Secrets), err)
	}
}

func TestNodeThatRanOnItsOwnBecomesTheFirstOfACluster(t *testing.T) {
	dir := t.TempDir()
	node, url := startNode(t, dir, "--name", "a")
	programtest.MustRun(t, "status", "--wait", "20s", "--node", url)
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "cluster", "invite", "--node", url), program.ExitFailure, "hedgehog cluster init")
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "cluster", "init", "--name", "a", "--data-dir", dir), program.ExitFailure, "stop the node first")
	node.Stop()
	programtest.MustRun(t, "cluster", "init", "--name", "a", "--data-dir", dir, "--address", commandtest.NodeAddress(t))
	_, url = startNode(t, dir)
	await(t, url, "a")
	if said := programtest.MustRun(t, "cluster", "invite", "--node", url); !strings.Contains(said, "hedgehog join ") {
		t.Errorf("invite says %q", said)
	}
}

func TestUsedPortsAreNamed(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	token := strings.Repeat("a", 26) + "@127.0.0.1:1"
	r := programtest.Run(t.Context(), "join", token, "--data-dir", t.TempDir(), "--name", "b", "--address", taken.Addr().String())
	programtest.CheckFailureContains(t, r, program.ExitFailure, "--address HOST:PORT")
}
