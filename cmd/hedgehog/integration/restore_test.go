package integration_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
	"hedgehog/node/member/backup"
)

// start starts a node and returns its URL.
func start(t *testing.T, args ...string) (*programtest.Process, string) {
	t.Helper()
	n := programtest.Start(t, append([]string{"node", "--http", "127.0.0.1:0", "--sim-symbols", "XRPUSDT"}, args...)...)
	url := n.Await("node started")["http"].(string)
	programtest.MustRun(t, "status", "--wait", "20s", "--node", url)
	return n, url
}

func stop(t *testing.T, n *programtest.Process) {
	t.Helper()
	if code := n.Stop(); code != program.ExitOK {
		t.Fatalf("exit code %d", code)
	}
}

func TestRestoreANodeFromItsBackups(t *testing.T) {
	old, backups := t.TempDir(), t.TempDir()
	n, url := start(t, "--name", "n1", "--data-dir", old, "--backup-dir", "off")
	awaitPrice(t, "--node", url)
	mustStart(t, "trade", "start", "XRPUSDT", "--budget", "123", "--node", url)
	stop(t, n)
	n, _ = start(t, "--name", "n1", "--data-dir", old, "--backup-dir", backups)
	for range time.Tick(5 * time.Millisecond) { // the node writes one when it starts
		if files, err := backup.List(backups); err != nil || len(files) > 0 {
			break
		}
	}
	stop(t, n)
	if _, err := os.Stat(filepath.Join(old, "backups")); !os.IsNotExist(err) {
		t.Errorf("a directory for backups that are written elsewhere: %v", err)
	}

	files, err := backup.List(backups)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files { // as a browser names a second download
		if err := os.Rename(f.Path, strings.Replace(f.Path, ".backup.gz", " (1).backup.gz", 1)); err != nil {
			t.Fatal(err)
		}
	}
	dir := filepath.Join(t.TempDir(), "new")
	above := programtest.Run(t.Context(), "restore", filepath.Dir(backups), "--data-dir", dir)
	programtest.CheckFailureContains(t, above, program.ExitFailure, "name one of its folders: "+backups+"\n")
	args := []string{"restore", backups, "--data-dir", dir, "--name", "n2"}
	said := programtest.MustRun(t, args...)
	for _, want := range []string{"by node n1\n", "strategies on   1\n", "Nothing changed yet.", "Stop all nodes", "--yes", "after the backup are lost", "until you resume"} {
		if !strings.Contains(said, want) {
			t.Errorf("it says %q, want %q in it", said, want)
		}
	}
	var done struct {
		Restored       bool
		WrittenBy      string `json:"written_by"`
		Node, Exchange string
		Trading        int
	}
	commandtest.MustDecode(t, programtest.MustRun(t, append(args, "--yes", "--json")...), &done)
	if !done.Restored || done.WrittenBy != "n1" || done.Node != "n2" || done.Trading != 1 || done.Exchange != "sim" {
		t.Errorf("restored %+v", done)
	}
	programtest.CheckFailureContains(t, programtest.Run(t.Context(), args...), program.ExitFailure, "has a cluster already")

	if !strings.Contains(said, "the node fetches what the exchange still lists") {
		t.Errorf("it says %q, want that it has found no orders", said)
	}
	checkTax := func(fetching bool, args ...string) {
		t.Helper()
		r := programtest.Run(t.Context(), append([]string{"data", "export", "fills", "--format", "koinly", "--output", "-"}, args...)...)
		named := strings.Contains(r.Stderr, "still fetching them from the exchange")
		if named != fetching || (r.Code == program.ExitFailure) != fetching || !strings.HasPrefix(r.Stdout, "Date,") {
			t.Errorf("export with %q: %+v; want a gap and a failure: %t", args, r, fetching)
		}
	}
	checkTax(true, "--data-dir", dir)

	_, url = start(t, "--data-dir", dir) // as n2
	checkTax(true, "--node", url)
	checkTax(false, "--node", url, "--to", "2020-01-01")
	if settings := programtest.MustRun(t, "trade", "list", "--node", url); !strings.Contains(settings, "123") {
		t.Errorf("the restored settings are %q, want the budget 123", settings)
	}
	if status := programtest.Run(t.Context(), "status", "--node", url).Stdout; !strings.Contains(status, "halted by the restore") {
		t.Errorf("the status is %q, want a halt", status)
	}
}

func TestRestoreWithoutABackup(t *testing.T) {
	dir := t.TempDir()
	r := programtest.Run(t.Context(), "restore", "--data-dir", dir)
	programtest.CheckFailureContains(t, r, program.ExitFailure, "no backup to restore: stat "+filepath.Join(dir, "backups"))
	r = programtest.Run(t.Context(), "restore", "a", "b")
	programtest.CheckFailureContains(t, r, program.ExitUsage, "one backup")
	r = programtest.Run(t.Context(), "restore", "--halt")
	programtest.CheckFailureContains(t, r, program.ExitUsage, "always halted")
}
