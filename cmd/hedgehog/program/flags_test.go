package program_test

import (
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command/commandtest"
	"hedgehog/cmd/hedgehog/program"
)

// TestCommandsAndFlags lists all commands and flags, also hidden ones, so that a change of them shows in a diff.
func TestCommandsAndFlags(t *testing.T) {
	app := program.NewApp(io.Discard, io.Discard)
	lines := slices.Concat(flagLines(app.Name, app.Flags), commandLines(app.Name, app.Commands))
	slices.Sort(lines)
	commandtest.CheckGolden(t, "flags", strings.Join(lines, "\n")+"\n")
}

// commandLines returns a line for each command below parent, for each of its aliases, and for each of its flags.
func commandLines(parent string, commands []*cli.Command) (lines []string) {
	for _, c := range commands {
		name := parent + " " + c.Name
		lines = append(lines, name)
		for _, alias := range c.Aliases {
			lines = append(lines, parent+" "+alias+" = "+name)
		}
		lines = append(lines, flagLines(name, c.Flags)...)
		lines = append(lines, commandLines(name, c.Subcommands)...)
	}
	return lines
}

// flagLines returns a line for each flag of a command, with its names and whether it takes a value.
func flagLines(command string, flags []cli.Flag) (lines []string) {
	for _, f := range flags {
		kind := "value"
		if documented, ok := f.(cli.DocGenerationFlag); ok && !documented.TakesValue() {
			kind = "switch"
		}
		lines = append(lines, command+" --"+strings.Join(f.Names(), " --")+" "+kind)
	}
	return lines
}
