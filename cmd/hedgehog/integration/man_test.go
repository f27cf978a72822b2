package integration_test

import (
	"io"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

func TestManualPage(t *testing.T) {
	version := strings.ReplaceAll(program.NewApp(io.Discard, io.Discard).Version, "-", `\-`)
	for _, command := range []string{"trade", "version"} { // with and without subcommands
		page := programtest.MustRun(t, "man", command)
		commandtest.CheckGolden(t, "man/man_"+command, strings.Replace(page, `"hedgehog `+version+`"`, `"hedgehog VERSION"`, 1))
	}
}

func TestManualPagesAreWellFormed(t *testing.T) {
	mandoc, err := exec.LookPath("mandoc")
	if err != nil {
		t.Skip("mandoc is not installed")
	}
	dir := t.TempDir()
	programtest.MustRun(t, "man", "--dir", dir)
	pages, err := filepath.Glob(filepath.Join(dir, "*.1"))
	if err != nil || len(pages) < 15 {
		t.Fatalf("pages %v, %v", pages, err)
	}
	// The exit code is always an error because of the warning about the missing date.
	out, _ := exec.CommandContext(t.Context(), mandoc, append([]string{"-T", "lint", "-W", "warning"}, pages...)...).CombinedOutput()
	dates := 0
	for line := range strings.Lines(string(out)) {
		if strings.Contains(line, "missing date") {
			dates++
			continue
		}
		t.Error(strings.TrimSpace(line))
	}
	if dates != len(pages) {
		t.Errorf("mandoc has looked at %d of %d pages", dates, len(pages))
	}
}

func TestManErrors(t *testing.T) {
	programtest.CheckFailure(t, programtest.Run(t.Context(), "man", "tarde"), program.ExitUsage, `unknown command "tarde": did you mean trade?; see hedgehog man --help`)
	programtest.CheckFailure(t, programtest.Run(t.Context(), "man", "trade", "data"), program.ExitUsage, "want one command, not 2; see hedgehog man --help")
	programtest.CheckFailure(t, programtest.Run(t.Context(), "man", "--dir", ""), program.ExitFailure, `--dir "": want a directory`)
}
