// Package browsertest runs Chromium for tests. Tests are skipped if it is not installed.
package browsertest

import (
	"context"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
	"time"
)

// Chromium returns the path of Chromium and the flags to start it with. The flags stop the browser's own
// requests, so that every request comes from the page. It skips the test if Chromium is not installed.
func Chromium(tb testing.TB) (path string, flags []string) {
	tb.Helper()
	if testing.Short() {
		tb.Skip("starts a browser")
	}
	path, err := exec.LookPath("chromium-headless-shell") // has no windows of its own to draw, which halves the time
	if err != nil {
		path, err = exec.LookPath("chromium")
	}
	if err != nil {
		tb.Skip("chromium is not installed")
	}
	flags = []string{
		"--no-first-run", "--disable-gpu", "--disable-quic", "--disable-dev-shm-usage",
		"--disable-background-networking", "--disable-component-update", "--disable-sync",
		// The flags above do not stop the requests of the extension updater, the login, the search engine and
		// the clock.
		"--component-updater=url-source=http://127.0.0.1:1/", "--gaia-url=http://127.0.0.1:1/",
		"--google-base-url=http://127.0.0.1:1/",
		"--disable-features=NetworkTimeServiceQuerying,OptimizationHints,PreconnectToSearch",
	}
	if os.Geteuid() == 0 {
		flags = append(flags, "--no-sandbox") // Chromium does not start as root with its sandbox
	}
	return path, flags
}

// Script returns a command that runs a script of node/web/browser, which controls the page in Chromium.
// sources is the path of node/web. It skips the test if a program or the page's modules are missing.
func Script(ctx context.Context, tb testing.TB, sources, script string, args ...string) *exec.Cmd {
	tb.Helper()
	if _, err := os.Stat(filepath.Join(sources, "node_modules", "playwright-core")); err != nil {
		tb.Skip("the page's modules are not installed: make page-modules")
	}
	if _, err := os.ReadDir(filepath.Join(sources, "browser")); err != nil { // then go test repeats the test after a change of a script
		tb.Fatal(err)
	}
	node, err := exec.LookPath("node")
	if err != nil {
		tb.Skip("Node.js is not installed")
	}
	chromium, flags := Chromium(tb)
	list, err := json.Marshal(flags)
	if err != nil {
		tb.Fatal(err)
	}
	command := exec.CommandContext(ctx, node, append([]string{filepath.Join("browser", script)}, args...)...)
	command.Dir = sources
	command.Env = append(os.Environ(), "CHROMIUM="+chromium, "CHROMIUM_FLAGS="+string(list))
	command.Cancel = func() error { return command.Process.Signal(syscall.SIGTERM) } // lets the script close its browser
	command.WaitDelay = 10 * time.Second
	return command
}
