package integration_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestCronLineBoundsTheCopiesAndKeepsThemAfterALoss(t *testing.T) {
	if _, err := exec.LookPath("rsync"); err != nil {
		t.Skipf("needs rsync: %v", err)
	}
	line := regexp.MustCompile(`(?m)^ +\*/10 \* \* \* \* +(.*)$`).FindStringSubmatch(read(t, "docs/operations/single-node.md"))
	if line == nil || strings.Contains(line[1], "%") {
		t.Fatalf("the cron line is %q; cron would cut it at a %%", line)
	}
	dir, copies := filepath.Join(t.TempDir(), "data"), t.TempDir()
	job := regexp.MustCompile(`\S+@\S+:`).ReplaceAllLiteralString(strings.ReplaceAll(line[1], "/var/lib/hedgehog", dir), copies+"/")
	createCluster := func() {
		n, _ := start(t, "--data-dir", dir, "--backup-dir", "off")
		stop(t, n)
	}
	check := func(change string, want ...string) {
		t.Helper()
		c := exec.CommandContext(t.Context(), "sh", "-c", change+"; cd /; "+job)
		c.Dir = dir
		output, _ := c.CombinedOutput() // the job fails without backups
		got, _ := filepath.Glob(copies + "/*/*")
		for i, path := range got {
			got[i] = strings.TrimSuffix(filepath.Base(path), ".backup.gz")
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Fatalf("after %q, the copies are %q, want %q: %s", change, got, want, output)
		}
	}
	createCluster()
	check("mkdir backups; touch backups/1.backup.gz backups/2.backup.gz", "1", "2")
	check("rm backups/1.backup.gz; touch backups/3.backup.gz", "2", "3")
	check("rm backups/*", "2", "3")
	if err := os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	createCluster() // as the service does on an empty disk
	check("mkdir backups; touch backups/4.backup.gz", "2", "3", "4")
	check("mkdir -p backups/history/n1/since; touch backups/history/n1/since/index.gz", "2", "3", "4", "history")
	if got, _ := filepath.Glob(copies + "/*/history/n1/since/index.gz"); len(got) != 1 {
		t.Errorf("the copies of the history are %q, want one", got)
	}
}
