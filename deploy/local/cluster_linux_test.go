package local_test

import (
	"os"
	"path/filepath"
	"testing"
)

func TestClusterNeedsNoPs(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "ps"), []byte("#!/bin/sh\nexit 127\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+":"+os.Getenv("PATH"))
	interrupt(t, dir, "cluster symbols")
}
