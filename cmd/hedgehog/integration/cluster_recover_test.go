package integration_test

import (
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestRecoverNeedsAConfirmation(t *testing.T) {
	dir := t.TempDir()
	n := programtest.Start(t, "node", "--name", "n1", "--data-dir", dir, "--http", "127.0.0.1:0", "--sim-symbols", "XRPUSDT")
	at := n.Await("node started")["http"].(string)
	programtest.MustRun(t, "status", "--wait", "20s", "--node", at)
	if r := programtest.Run(t.Context(), "cluster", "assign", "xrp*", "--wait", "--node", at); r.Code != program.ExitOK {
		t.Fatalf("assign: %s", r.Stderr)
	}
	r := programtest.Run(t.Context(), "cluster", "recover", "--data-dir", dir, "--name", "n1", "--yes")
	if r.Code != program.ExitFailure || !strings.Contains(r.Stderr, "database is in use") {
		t.Errorf("recover while the node runs: exit code %d, tells %q", r.Code, r.Stderr)
	}
	if code := n.Stop(); code != program.ExitOK {
		t.Fatalf("exit code %d", code)
	}

	said := programtest.MustRun(t, "cluster", "recover", "--data-dir", dir, "--name", "n1")
	for _, want := range []string{"node           n1\n", "other members  none\n", "symbols        1 assigned\n", "Nothing changed yet.", "--yes"} {
		if !strings.Contains(said, want) {
			t.Errorf("says %q, want %q in it", said, want)
		}
	}
	var done struct {
		Recovered      bool
		Node           string
		Symbols, Index int
	}
	commandtest.MustDecode(t, programtest.MustRun(t, "cluster", "recover", "--data-dir", dir, "--name", "n1", "--yes", "--json"), &done)
	if !done.Recovered || done.Node != "n1" || done.Symbols != 1 || done.Index == 0 {
		t.Errorf("recovered %+v", done)
	}
}

func TestRecoverRejectsADirectoryWithoutACluster(t *testing.T) {
	dir := t.TempDir()
	r := programtest.Run(t.Context(), "cluster", "recover", "--data-dir", dir, "--name", "n1", "--yes")
	if want := "hedgehog: recover from " + dir + ": no cluster can be rebuilt from this data directory: "; r.Code != program.ExitFailure || !strings.HasPrefix(r.Stderr, want) {
		t.Errorf("exit code %d, tells %q, want %q", r.Code, r.Stderr, want)
	}
}

func TestResetDiscardsTheClusterOnlyAfterAConfirmation(t *testing.T) {
	dir := t.TempDir()
	n := programtest.Start(t, "node", "--name", "n1", "--data-dir", dir, "--http", "127.0.0.1:0", "--sim-symbols", "XRPUSDT")
	at := n.Await("node started")["http"].(string)
	programtest.MustRun(t, "status", "--wait", "20s", "--node", at)
	programtest.MustRun(t, "cluster", "assign", "XRPUSDT", "--node", at)
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "cluster", "reset", "--data-dir", dir, "--yes"), program.ExitFailure, "database is in use")
	if code := n.Stop(); code != program.ExitOK {
		t.Fatalf("exit code %d", code)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), "cluster", "reset", "--data-dir", dir), program.ExitUsage, "needs a confirmation: use --yes")
	for _, want := range []int{1, 0} {
		var discarded struct {
			Members []string
			Symbols int
		}
		commandtest.MustDecode(t, programtest.MustRun(t, "cluster", "reset", "--data-dir", dir, "--yes", "--json"), &discarded)
		if len(discarded.Members) != want || discarded.Symbols != want {
			t.Errorf("discarded %+v, want %d members and symbols", discarded, want)
		}
	}
}
