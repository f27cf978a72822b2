package program

import (
	"os"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"hedgehog/cmd/hedgehog/command"
)

// plainValues passes the values of flags in an arranged command line through command.PlainValue, and
// those in the environment too. The flag parser reads both by itself, and has no hook for that.
func plainValues(app *cli.App, args []string) ([]string, error) {
	plainVariables(app.Commands)
	chosen, path, rest := findCommand(app, args)
	if chosen == nil || slices.Contains(rest, "--help") {
		return args, nil
	}
	c := &cli.Context{Command: &cli.Command{HelpName: app.Name + " " + strings.Join(path, " ")}}
	for _, f := range chosen.Flags {
		for _, variable := range f.(cli.DocGenerationFlag).GetEnvVars() {
			text := os.Getenv(variable)
			if _, err := command.PlainValue(f, text); err != nil && text != "" {
				return nil, command.UsageErrorf(c, "%s %.50q: %v", variable, text, err)
			}
		}
	}
	rest = slices.Clone(rest)
	for i := 0; i < len(rest) && strings.HasPrefix(rest[i], "-") && rest[i] != "--"; i++ {
		name, text, joined := strings.Cut(rest[i], "=")
		f, before := findFlag(chosen, name), name+"="
		switch {
		case f == nil:
			continue // the parser reports it
		case joined:
		case takesNext(chosen, name) && i+1 < len(rest):
			i++
			text, before = rest[i], ""
		default:
			continue
		}
		value, err := command.PlainValue(f, text)
		if err != nil {
			return nil, command.UsageErrorf(c, "--%s %.50q: %v", f.Names()[0], text, err)
		}
		rest[i] = before + value
	}
	return append(path, rest...), nil
}

// plainVariables converts the valid environment variables of all commands, because "hedgehog config check"
// reads those of another command.
func plainVariables(commands []*cli.Command) {
	for _, c := range commands {
		for _, f := range c.Flags {
			for _, variable := range f.(cli.DocGenerationFlag).GetEnvVars() {
				text := os.Getenv(variable)
				if value, err := command.PlainValue(f, text); err == nil && value != text {
					_ = os.Setenv(variable, value) // fails only for invalid names
				}
			}
		}
		plainVariables(c.Subcommands)
	}
}
