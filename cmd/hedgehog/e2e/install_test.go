package e2e_test

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// The test uses the latest commit, not the files of the working directory.
func TestCloneInstallsAndTradesFromAnotherDirectory(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program")
	}
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(root, ".git")); err != nil {
		t.Skip("the sources are not a git repository")
	}
	t.Parallel()
	clone, prefix, elsewhere := t.TempDir(), t.TempDir(), t.TempDir()
	command := func(name string, args ...string) *exec.Cmd {
		c := exec.CommandContext(t.Context(), name, args...)
		c.Dir, c.Env = elsewhere, append(os.Environ(), "MAKEFLAGS=") // not those of make test
		return c
	}
	output := func(name string, args ...string) string {
		t.Helper()
		text, err := command(name, args...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s %q: %v\n%s", name, args, err, text)
		}
		return string(text)
	}
	output("git", "clone", "--quiet", "--depth", "1", (&url.URL{Scheme: "file", Path: root}).String(), clone)
	output("make", "-C", clone, "install", "PREFIX="+prefix)
	if err := os.RemoveAll(clone); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(prefix, "share/man/man1/hedgehog.1")); err != nil {
		t.Error(err)
	}

	hedgehog := filepath.Join(prefix, "bin/hedgehog")
	node := launchCommand(t, environment{}, command(hedgehog, "node", "--http", "127.0.0.1:0")).await("node started")["http"].(string)
	output(hedgehog, "status", "--wait", timeout.String(), "--node", node)
	output(hedgehog, "trade", "start", "XRPUSDT", "--budget", "100", "--node", node)
	eventuallyEvery(t, 200*time.Millisecond, "an order is stored", func() bool {
		return strings.Contains(output(hedgehog, "orders", "XRPUSDT", "--node", node), "BUY")
	})
	script := regexp.MustCompile(`assets/[\w-]+\.js`).FindString(pageFile(t, node+"/"))
	if script == "" || pageFile(t, node+"/"+script) == "" {
		t.Errorf("the page has no script, or %q is empty", script)
	}
}

// pageFile returns the body of a successful response.
func pageFile(t *testing.T, address string) string {
	t.Helper()
	response, err := http.Get(address)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		t.Fatalf("%s: status %d, %v", address, response.StatusCode, err)
	}
	return string(body)
}
