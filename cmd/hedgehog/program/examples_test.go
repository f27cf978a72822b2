package program_test

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/program"
	"hedgehog/cmd/hedgehog/program/programtest"
)

// shellWords splits a command line into words as a shell does. It handles only what the
// examples use: quotes around a word, and pipes, redirections and comments, at which it
// stops.
func shellWords(t *testing.T, line string) []string {
	t.Helper()
	var words []string
	for _, word := range strings.Fields(line) {
		if slices.Contains([]string{"|", ">", "&&", "#"}, word) {
			break
		}
		words = append(words, strings.Trim(word, `'"`))
	}
	return words
}

func TestEveryCommandHasAnExample(t *testing.T) {
	programtest.EachCommand(program.NewApp(io.Discard, io.Discard).Commands, "hedgehog", func(name string, c *cli.Command) {
		if !slices.ContainsFunc(programtest.Examples(c.Description), func(line string) bool {
			return line == name || strings.HasPrefix(line, name+" ")
		}) {
			t.Errorf("%s --help has no example", name)
		}
	})
}

// The manual is not installed with the program.
func TestHelpDoesNotReferToFilesOfTheManual(t *testing.T) {
	var check func([]*cli.Command)
	check = func(commands []*cli.Command) {
		for _, c := range commands {
			if help := fmt.Sprint(c.Usage, c.Description, c.Flags); strings.Contains(help, "docs/") {
				t.Errorf("the help of %s refers to docs/", c.Name)
			}
			check(c.Subcommands)
		}
	}
	check(program.NewApp(io.Discard, io.Discard).Commands)
}

func TestEveryExampleIsAValidCommandLine(t *testing.T) {
	app := program.NewApp(io.Discard, io.Discard)
	lines := programtest.Examples(app.Description)
	var got string // the command that ran
	programtest.EachCommand(app.Commands, "hedgehog", func(name string, c *cli.Command) {
		lines = append(lines, programtest.Examples(c.Description)...)
		c.Action = func(*cli.Context) error {
			got = name
			return nil
		}
	})
	for _, c := range app.Commands {
		if len(c.Subcommands) > 0 && c.ArgsUsage == "" {
			lines = append(lines, programtest.Examples(c.Description)...)
		}
	}
	if len(lines) < 60 {
		t.Errorf("only %d examples found", len(lines))
	}
	for _, line := range lines {
		got = ""
		args := shellWords(t, line)[1:]
		if err := app.RunContext(t.Context(), append([]string{app.Name}, program.Arrange(app, args)...)); err != nil {
			t.Errorf("%s: %v", line, err)
		} else if !strings.HasPrefix(strings.Replace(line, "hedgehog portfolio ", "hedgehog basket ", 1)+" ", got+" ") || got == "" {
			t.Errorf("%s runs %q", line, got)
		}
	}
}
