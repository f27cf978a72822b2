//go:build unix

package local_test

import (
	"context"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

// program stands in for hedgehog. The command in INTERRUPT presses Ctrl-C, and handles the signal as hedgehog does.
const program = `#!/usr/bin/env bash
echo "$*" >>"$CLUSTER_DIR/commands"
case "$*" in
node* | exchange*) mkdir -p "${!#}"; while [ -e "$0" ]; do sleep 0.1; done ;;
"$INTERRUPT"*) trap '' INT; kill -INT 0; exit 1 ;;
"cluster status"*) printf '"quorum": true\n%.0s' {1..8} ;;
esac
`

// interrupt runs cluster.sh until it calls a command, and returns all commands that it has called.
func interrupt(t *testing.T, dir, command string) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt) // a test in the background would pass on that it ignores the signal
	defer stop()
	path := filepath.Join(dir, "hedgehog")
	if err := os.WriteFile(path, []byte(program), 0o700); err != nil {
		t.Fatal(err)
	}
	script := exec.CommandContext(ctx, "./cluster.sh", "up")
	script.Env = append(os.Environ(), "HEDGEHOG="+path, "CLUSTER_DIR="+dir, "INTERRUPT="+command, "SYMBOLS=BTCUSDT XRPUSDT")
	script.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	ended, inherited, err := os.Pipe() // reads return EOF once all of the script's processes have exited
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ended.Close() }()
	script.ExtraFiles = []*os.File{inherited}
	output, err := script.CombinedOutput()
	_ = inherited.Close()
	if err != nil || !strings.Contains(string(output), "Stopped.") {
		t.Fatalf("Ctrl-C during %s: %v\n%s", command, err, output)
	}
	defer context.AfterFunc(ctx, func() { _ = ended.Close() })()
	if _, err := io.ReadAll(ended); err != nil {
		t.Errorf("processes are left after Ctrl-C during %s: %v", command, err)
	}
	called, err := os.ReadFile(filepath.Join(dir, "commands"))
	if err != nil {
		t.Fatal(err)
	}
	return string(called)
}

func TestCtrlCStopsTheClusterAtEachStep(t *testing.T) {
	for _, command := range []string{"status --wait", "cluster status", "trade start", "data download", "cluster symbols"} {
		if called := interrupt(t, t.TempDir(), command); strings.Count(called, command) != 1 {
			t.Errorf("the script went on after Ctrl-C during %s:\n%s", command, called)
		}
	}
}

func TestInterruptedFirstStartIsRepeatedOnce(t *testing.T) {
	dir := t.TempDir()
	interrupt(t, dir, "limits set")
	interrupt(t, dir, "cluster symbols")
	if called := interrupt(t, dir, "cluster symbols"); strings.Count(called, "trade start") != 2 {
		t.Errorf("want one start of each symbol:\n%s", called)
	}
}
