package integration_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestOnlyNodesWithTheSecretCanJoin(t *testing.T) {
	secret := t.TempDir() + "/secret"
	programtest.MustRun(t, "cluster", "keygen", "--out", secret)
	bind := commandtest.NodeAddress(t)
	first := programtest.Start(t, "node", "--name", "n1", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--bind", bind, "--secret-file", secret, "--profile", "local", "--zone", "east")
	at := first.Await("node started")["http"].(string)
	programtest.Start(t, "node", "--name", "n2", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--join", bind, "--secret-file", secret, "--profile", "local")
	if joined := first.Await("member joined"); joined["address"] == bind {
		t.Fatalf("the next to join is %v", joined)
	}
	stranger := programtest.Run(t.Context(), "node", "--name", "n3", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0", "--join", bind, "--profile", "local")
	if stranger.Code != program.ExitFailure || !strings.HasSuffix(stranger.Stderr, "the other node has a different cluster secret: run 'hedgehog cluster invite' there and 'hedgehog join' here\n") {
		t.Errorf("a node without the secret: exit code %d, tells %q", stranger.Code, stranger.Stderr)
	}
	nodes := programtest.MustRun(t, "cluster", "nodes", "--node", at)
	if !strings.Contains(nodes, "n1") || !strings.Contains(nodes, "n2") || strings.Contains(nodes, "n3") || !strings.Contains(nodes, "east") {
		t.Errorf("the cluster's nodes:\n%s", nodes)
	}
}

// The others do not look for a node that has left.
func TestFirstNodeFindsTheOthersAfterARestart(t *testing.T) {
	secret, bind := t.TempDir()+"/secret", commandtest.NodeAddress(t)
	programtest.MustRun(t, "cluster", "keygen", "--out", secret)
	start := func(dir, name string, args ...string) *programtest.Process {
		return programtest.Start(t, append([]string{"node", "--name", name, "--data-dir", dir, "--http", "127.0.0.1:0", "--secret-file", secret, "--profile", "local"}, args...)...)
	}
	awaitOthers := func(n *programtest.Process) {
		t.Helper()
		missing := map[any]bool{"n2": true, "n3": true}
		for len(missing) > 0 {
			delete(missing, n.Await("member joined")["peer"])
		}
	}
	dir := t.TempDir()
	first := start(dir, "n1", "--bind", bind)
	first.Await("node started")
	for _, name := range []string{"n2", "n3"} {
		start(t.TempDir(), name, "--join", bind).Await("node started")
	}
	awaitOthers(first)
	first.Stop()
	awaitOthers(start(dir, "n1", "--bind", bind))
}

func TestBadSecretIsRejectedAndNotPrinted(t *testing.T) {
	open := commandtest.WriteFile(t, "open", strings.Repeat("5ec4e7", 12)+"\n")
	if err := os.Chmod(open, 0o644); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		name, variable string
		args           []string
		want           string
	}{
		{"of the environment", "5ec4e75ec4e7", nil, "hedgehog: HEDGEHOG_SECRET: bad secret: it has 12 characters, not 72\n"},
		{"in a file that others can read", "", []string{"--secret-file", open}, "hedgehog: secret file is open to others: " + open + " has mode 0644, not 0600\n"},
		{"given twice", "5ec4e7", []string{"--secret-file", open}, "hedgehog: --secret-file (or HEDGEHOG_SECRET_FILE) and HEDGEHOG_SECRET are both set: use one\n"},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Setenv("HEDGEHOG_SECRET", test.variable)
			r := programtest.Run(t.Context(), append([]string{"node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0"}, test.args...)...)
			if r.Code != program.ExitFailure || r.Stderr != test.want {
				t.Errorf("exit code %d, tells\n got %q\nwant %q", r.Code, r.Stderr, test.want)
			}
		})
	}
}

func TestInvalidSecretFileOfTheUserIsRejected(t *testing.T) {
	good := programtest.Run(t.Context(), "cluster", "keygen").Stdout
	for name, test := range map[string]struct {
		content string
		mode    fs.FileMode
		want    string
	}{
		"others can read it": {good, 0o644, "mode 0644"},
		"it is empty":        {"", 0o600, "0 characters"},
	} {
		t.Run(name, func(t *testing.T) {
			config := t.TempDir()
			t.Setenv("XDG_CONFIG_HOME", config)
			path := filepath.Join(config, "hedgehog", "cluster-secret")
			if err := errors.Join(os.Mkdir(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(test.content), test.mode)); err != nil {
				t.Fatal(err)
			}
			r := programtest.Run(t.Context(), "node", "--data-dir", t.TempDir(), "--http", "127.0.0.1:0")
			if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, path) || !strings.Contains(r.Stderr, test.want) || !strings.Contains(r.Stderr, "remove the file") {
				t.Errorf("exit code %d, errors %q", r.Code, r.Stderr)
			}
		})
	}
}

func TestNodeWithoutASecretCannotBindToOtherAddresses(t *testing.T) {
	r := programtest.Run(t.Context(), "node", "--data-dir", t.TempDir(), "--bind", "192.0.2.1:7946")
	if r.Code != program.ExitUsage || !strings.Contains(r.Stderr, "hedgehog cluster init") || !strings.Contains(r.Stderr, "192.0.2.1:7946") {
		t.Errorf("exit code %d, errors %q", r.Code, r.Stderr)
	}
}
