// Package npmtest installs client libraries of exchanges with npm, for tests in which they use the simulated exchange.
package npmtest

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// CCXT installs ccxt, a client library for many exchanges, and returns the path of its module.
func CCXT(t *testing.T) string {
	t.Helper()
	return Install(t, "ccxt", "4.5.92", "js/ccxt.js")
}

// Install installs a package into the user's cache directory, unless it is there, and returns the path of one of
// its files. Without npm or a network it skips the test.
func Install(t *testing.T, name, version, file string) string {
	t.Helper()
	if testing.Short() {
		t.Skip("needs a package of npm")
	}
	for _, program := range []string{"node", "npm"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("%s is not installed", program)
		}
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		cache = t.TempDir()
	}
	dir := filepath.Join(cache, "hedgehog", filepath.Base(name)+"-"+version)
	library := filepath.Join("node_modules", name, file)
	if _, err := os.Stat(filepath.Join(dir, library)); err == nil {
		return filepath.Join(dir, library)
	}
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	// Installed elsewhere and renamed, so that the directory is complete if it exists.
	incomplete, err := os.MkdirTemp(filepath.Dir(dir), "install-")
	if err != nil {
		t.Fatal(err)
	}
	defer os.RemoveAll(incomplete)
	err = exec.CommandContext(t.Context(), "npm", "install", "--prefix", incomplete, "--ignore-scripts", "--no-audit", "--no-fund",
		"--fetch-retries=1", "--fetch-timeout=20000", "--loglevel=error", name+"@"+version).Run()
	if err != nil {
		t.Skipf("npm cannot install %s, which needs a network: %v", name, err)
	}
	if err := os.Rename(incomplete, dir); err != nil && !errors.Is(err, os.ErrExist) {
		t.Fatal(err)
	}
	return filepath.Join(dir, library)
}
