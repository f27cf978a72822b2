package integration_test

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// Files that git does not track belong to the user. Without git or a checkout, no file is tracked.
func TestRepositoryHasNoStrayFilesAtItsTopLevel(t *testing.T) {
	allowed := []string{
		"cluster", "cmd", "data", "deploy", "docs", "exchange", "node", "storage", "strategy",
		"CHANGELOG.md", "CONTRIBUTING.md", "LICENSE", "Makefile", "README.md", "go.mod", "go.sum",
	}
	entries, err := os.ReadDir("../../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		name := entry.Name()
		if strings.HasPrefix(name, ".") || slices.Contains(allowed, name) {
			continue
		}
		tracked := exec.CommandContext(t.Context(), "git", "-C", "../../..", "--literal-pathspecs", "ls-files", "--error-unmatch", "--", name)
		if tracked.Run() == nil {
			t.Errorf("git tracks %q at the top level of the repository: remove it, or allow it in this test", name)
		}
	}
}
